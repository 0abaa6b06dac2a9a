package io.kvorum.replica.kv;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.kv.TxnPath.Step;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/// Executes a transaction in three phases (spec/api.md §3.2): select the operations to run,
/// validate them all, then run them. Nothing can fail after validation, so a transaction is never
/// partially applied.
///
/// Confined to the `apply` thread.
public final class TxnCommand {
  /// Caps the total size of the stored values that puts with `ignore_value` copy and hold until
  /// their transaction completes. Applies only if there is more than one such put. Must be
  /// identical on all members.
  public static final long MAX_RETAINED_VALUE_BYTES = 16 << 20;

  private final KvCommands kv;

  public TxnCommand(KvCommands kv) {
    this.kv = kv;
  }

  public ApplyResult execute(TxnRequest request, ApplyContext applyContext) {
    ApplyBatch batch = applyContext.batch();
    long startRevision = batch.currentRevision();
    WriteTxn txn = applyContext.beginWrite();
    TxnPath path =
        TxnPath.select(
            request, new TxnCompareEvaluator(request, txn::get, txn::cursor, batch::yieldNow));
    Optional<Rejection> rejection = check(path, batch, txn);
    if (rejection.isPresent()) {
      txn.end();
      return new ApplyResult.Rejected(rejection.get());
    }
    CommandReads reads = new CommandReads(txn, applyContext.responseMode());
    TxnResponse response = new Runner(txn, startRevision, reads).runAll(path, batch::yieldNow);
    return new ApplyResult.Applied(response, txn.end(), reads.deferredReads());
  }

  /// Validates the selected operations, in order, against the state before the transaction.
  /// Operations in other branches are not validated.
  private Optional<Rejection> check(TxnPath path, ApplyBatch batch, WriteTxn txn) {
    for (RequestOp operation : path.operations()) {
      batch.yieldNow();
      Optional<Rejection> rejection =
          switch (operation.getRequestCase()) {
            case REQUEST_PUT -> kv.check(operation.getRequestPut(), txn);
            case REQUEST_RANGE -> checkRevision(operation.getRequestRange().getRevision(), batch);
            case REQUEST_DELETE_RANGE, REQUEST_TXN, REQUEST_NOT_SET -> Optional.empty();
          };
      if (rejection.isPresent()) {
        return rejection;
      }
    }
    return checkRetainedValueSize(path, txn);
  }

  private static Optional<Rejection> checkRetainedValueSize(TxnPath path, WriteTxn txn) {
    int count = 0;
    long bytes = 0;
    for (RequestOp operation : path.operations()) {
      PutRequest put = operation.getRequestPut();
      if (put.getIgnoreValue()) {
        count++;
        bytes += txn.get(put.getKey(), Projection.FULL).orElseThrow().value().size();
        if (count > 1 && bytes > MAX_RETAINED_VALUE_BYTES) {
          return Optional.of(new Rejection.RetainedValuesTooLarge());
        }
      }
    }
    return Optional.empty();
  }

  /// Validates the revision of a range. Only 0 means the current revision; a negative revision gets
  /// no special treatment.
  private static Optional<Rejection> checkRevision(long revision, ApplyBatch batch) {
    if (revision > batch.currentRevision()) {
      return Optional.of(
          new Rejection.FutureRevision(
              new Rejection.RevisionBounds(revision, batch.currentRevision())));
    }
    if (revision != 0 && revision < batch.compactedRevision()) {
      return Optional.of(
          new Rejection.Compacted(
              new Rejection.RevisionBounds(revision, batch.compactedRevision())));
    }
    return Optional.empty();
  }

  /// Runs the operations and builds the responses. The stack holds one response builder per open
  /// transaction.
  private final class Runner {
    private final WriteTxn txn;
    private final long startRevision;
    private final CommandReads reads;
    private final Deque<TxnResponse.Builder> stack = new ArrayDeque<>();

    Runner(WriteTxn txn, long startRevision, CommandReads reads) {
      this.txn = txn;
      this.startRevision = startRevision;
      this.reads = reads;
    }

    TxnResponse runAll(TxnPath path, Runnable yieldHook) {
      stack.push(TxnResponse.newBuilder().setSucceeded(path.succeeded()));
      for (Step step : path.steps()) {
        yieldHook.run();
        switch (step) {
          case Step.Execute(var operation) -> stack.element().addResponses(run(operation));
          case Step.Enter(var succeeded) ->
              stack.push(
                  TxnResponse.newBuilder()
                      .setHeader(ResponseHeader.getDefaultInstance())
                      .setSucceeded(succeeded));
          case Step.Exit() -> {
            TxnResponse nested = stack.pop().build();
            stack.element().addResponses(ResponseOp.newBuilder().setResponseTxn(nested));
          }
        }
      }
      return stack.pop().build();
    }

    private ResponseOp run(RequestOp operation) {
      ResponseOp.Builder response = ResponseOp.newBuilder();
      switch (operation.getRequestCase()) {
        case REQUEST_PUT -> response.setResponsePut(put(operation.getRequestPut()));
        case REQUEST_DELETE_RANGE ->
            response.setResponseDeleteRange(deleteRange(operation.getRequestDeleteRange()));
        case REQUEST_RANGE -> response.setResponseRange(range(operation.getRequestRange()));
        case REQUEST_TXN, REQUEST_NOT_SET -> {}
      }
      return response.build();
    }

    private PutResponse put(PutRequest request) {
      PutResponse.Builder response = kv.put(request, txn, reads);
      return response.setHeader(innerHeader()).build();
    }

    private DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
      DeleteRangeResponse.Builder response = kv.deleteRange(request, txn, reads);
      return response.setHeader(innerHeader()).build();
    }

    private RangeResponse range(RangeRequest request) {
      RangeResponse.Builder response =
          reads
              .read(RangeConverter.toQuery(request), request.getRevision())
              .map(RangeConverter::toResponse)
              .orElseGet(RangeResponse::newBuilder);
      reads.nextOperation();
      return response.setHeader(innerHeader()).build();
    }

    /// Returns a header containing only the revision after the operation, which is the new revision
    /// once the transaction has made a change.
    private ResponseHeader innerHeader() {
      return ResponseHeader.newBuilder()
          .setRevision(txn.hasChanges() ? txn.revision() : startRevision)
          .build();
    }
  }
}
