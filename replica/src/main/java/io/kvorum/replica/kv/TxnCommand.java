package io.kvorum.replica.kv;

import io.kvorum.mvcc.ApplyBatch;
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
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Execution;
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
  /// A put with `ignore_value` holds a copy of the stored value until its transaction completes.
  /// This caps the total size when there are several such puts. Must be identical on all members.
  private static final long MAX_KEPT_VALUE_BYTES = 16 << 20;

  private final KvCommands keys;

  public TxnCommand(KvCommands keys) {
    this.keys = keys;
  }

  public ApplyResult execute(TxnRequest request, Execution execution) {
    ApplyBatch batch = execution.batch();
    long headBefore = batch.head();
    WriteTxn txn = batch.write();
    TxnPath path =
        TxnPath.choose(request, new TxnCompares(request, txn::get, txn::cursor, batch::pause));
    Optional<Rejection> refused = check(path, batch, txn);
    if (refused.isPresent()) {
      txn.end();
      return new ApplyResult.Rejected(refused.get());
    }
    LateReads late = new LateReads(txn, execution.audience());
    TxnResponse response = new Run(txn, headBefore, late).along(path, batch::pause);
    return new ApplyResult.Applied(response, txn.end(), late.all());
  }

  /// Validates the selected operations, in order, against the state before the transaction.
  /// Operations in other branches are not validated.
  private Optional<Rejection> check(TxnPath path, ApplyBatch batch, WriteTxn before) {
    for (RequestOp operation : path.operations()) {
      batch.pause();
      Optional<Rejection> refused =
          switch (operation.getRequestCase()) {
            case REQUEST_PUT -> keys.check(operation.getRequestPut(), before);
            case REQUEST_RANGE -> checkRevision(operation.getRequestRange().getRevision(), batch);
            case REQUEST_DELETE_RANGE, REQUEST_TXN, REQUEST_NOT_SET -> Optional.empty();
          };
      if (refused.isPresent()) {
        return refused;
      }
    }
    return checkKeptValues(path, before);
  }

  private static Optional<Rejection> checkKeptValues(TxnPath path, WriteTxn before) {
    int count = 0;
    long bytes = 0;
    for (RequestOp operation : path.operations()) {
      PutRequest put = operation.getRequestPut();
      if (put.getIgnoreValue()) {
        count++;
        bytes += before.get(put.getKey()).orElseThrow().value().size();
        if (count > 1 && bytes > MAX_KEPT_VALUE_BYTES) {
          return Optional.of(new Rejection.KeptValuesTooLarge());
        }
      }
    }
    return Optional.empty();
  }

  /// Validates the revision of a range. Only 0 means the current revision; a negative revision gets
  /// no special treatment.
  private static Optional<Rejection> checkRevision(long revision, ApplyBatch batch) {
    if (revision > batch.head()) {
      return Optional.of(
          new Rejection.FutureRevision(new Rejection.RevisionBounds(revision, batch.head())));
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
  private final class Run {
    private final WriteTxn txn;
    private final long headBefore;
    private final LateReads late;
    private final Deque<TxnResponse.Builder> open = new ArrayDeque<>();

    Run(WriteTxn txn, long headBefore, LateReads late) {
      this.txn = txn;
      this.headBefore = headBefore;
      this.late = late;
    }

    TxnResponse along(TxnPath path, Runnable pause) {
      open.push(TxnResponse.newBuilder().setSucceeded(path.succeeded()));
      for (Step step : path.steps()) {
        pause.run();
        switch (step) {
          case Step.Operate(var operation) -> open.element().addResponses(run(operation));
          case Step.Enter(var succeeded) ->
              open.push(
                  TxnResponse.newBuilder()
                      .setHeader(ResponseHeader.getDefaultInstance())
                      .setSucceeded(succeeded));
          case Step.Leave() -> {
            TxnResponse nested = open.pop().build();
            open.element().addResponses(ResponseOp.newBuilder().setResponseTxn(nested));
          }
        }
      }
      return open.pop().build();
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
      PutResponse.Builder response = keys.put(request, txn, late);
      return response.setHeader(innerHeader()).build();
    }

    private DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
      DeleteRangeResponse.Builder response = keys.deleteRange(request, txn, late);
      return response.setHeader(innerHeader()).build();
    }

    private RangeResponse range(RangeRequest request) {
      RangeResponse.Builder response =
          late.read(ApiRanges.query(request), request.getRevision())
              .map(ApiRanges::answer)
              .orElseGet(RangeResponse::newBuilder);
      late.operationEnded();
      return response.setHeader(innerHeader()).build();
    }

    /// Returns a header containing only the revision after the operation, which is the new revision
    /// once the transaction has made a change.
    private ResponseHeader innerHeader() {
      return ResponseHeader.newBuilder()
          .setRevision(txn.hasChanges() ? txn.revision() : headBefore)
          .build();
    }
  }
}
