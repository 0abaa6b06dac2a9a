package io.kvorum.server.service.kv;

import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.replica.kv.TxnCompareEvaluator;
import io.kvorum.replica.kv.TxnPath;
import io.kvorum.replica.kv.TxnPath.Step;
import io.kvorum.server.pipeline.GrpcErrors;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntConsumer;

/// A transaction that is served from a snapshot, and bypasses the Raft log (spec/api.md §3.2).
final class ReadOnlyTxn {
  private ReadOnlyTxn() {}

  /// Returns whether the transaction and all nested ones contain only ranges. Unlike etcd, this
  /// keeps nested reads out of the log, where a user without any write permission could occupy the
  /// applier with them.
  static boolean isReadOnly(TxnRequest request) {
    return !TxnPath.containsOperation(
        request, operation -> operation.hasRequestPut() || operation.hasRequestDeleteRange());
  }

  /// Returns whether all ranges in a read-only transaction are serializable, so that it can be
  /// served from local state. As in etcd, an empty transaction is serializable, and one with a
  /// nested transaction is not.
  static boolean isSerializable(TxnRequest request) {
    return request.getSuccessList().stream().allMatch(ReadOnlyTxn::isSerializable)
        && request.getFailureList().stream().allMatch(ReadOnlyTxn::isSerializable);
  }

  private static boolean isSerializable(RequestOp operation) {
    return operation.getRequestRange().getSerializable();
  }

  /// Evaluates the compares, and returns the response with the ranges that they select. The header
  /// of a range has only the revision, and that of a nested transaction is empty.
  ///
  /// @param rangeCounter receives the number of those ranges
  static KeyValueResponse plan(
      TxnRequest request,
      ReadTxn txn,
      ResponseHeader header,
      ReadScope scope,
      IntConsumer rangeCounter) {
    Runnable checkOpen = scope.checkOpen();
    TxnPath path = TxnPath.select(request, TxnCompareEvaluator.at(txn.at(0), request, checkOpen));
    ResponseOp emptyRange =
        ResponseOp.newBuilder()
            .setResponseRange(
                RangeResponse.newBuilder()
                    .setHeader(ResponseHeader.newBuilder().setRevision(header.getRevision())))
            .build();
    Map<Integer, RangeRows> ranges = new TreeMap<>();
    Deque<TxnResponse.Builder> open = new ArrayDeque<>();
    open.push(TxnResponse.newBuilder().setHeader(header).setSucceeded(path.succeeded()));
    for (Step step : path.steps()) {
      switch (step) {
        case Step.Execute(var operation) -> {
          ranges.put(ranges.size(), rowsOf(operation.getRequestRange(), txn, scope));
          open.element().addResponses(emptyRange);
        }
        case Step.Enter(var succeeded) ->
            open.push(
                TxnResponse.newBuilder()
                    .setHeader(ResponseHeader.getDefaultInstance())
                    .setSucceeded(succeeded));
        case Step.Exit() -> {
          TxnResponse.Builder nested = open.pop();
          open.element().addResponses(ResponseOp.newBuilder().setResponseTxn(nested));
        }
      }
    }
    rangeCounter.accept(ranges.size());
    return new KeyValueResponse(open.pop().build(), ranges, checkOpen);
  }

  /// Unlike a standalone range request, this rejects a negative revision below the compacted one.
  private static RangeRows rowsOf(RangeRequest request, ReadTxn txn, ReadScope scope) {
    long revision = request.getRevision();
    if (revision < 0 && revision < txn.compactedRevision()) {
      throw GrpcErrors.COMPACTED.asRuntimeException();
    }
    return RangeRows.of(txn.at(revision), RangeConverter.toQuery(request), scope);
  }
}
