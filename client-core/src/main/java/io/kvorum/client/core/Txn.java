package io.kvorum.client.core;

import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.stream.Stream;

/// A transaction that atomically executes one of two branches:
/// `when(...).then(...).otherwise(...)`.
///
/// The guards of nested transactions are evaluated together with the outer guards, before any
/// write.
public record Txn(TxnRequest request) implements Op {
  /// Starts a transaction. The `then` branch runs if all guards hold or there are none.
  public static Txn when(Guard... guards) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Guard guard : guards) {
      txn.addCompare(guard.compare());
    }
    return new Txn(txn.build());
  }

  /// Adds operations to the success branch.
  public Txn then(Op... operations) {
    TxnRequest.Builder txn = request.toBuilder();
    for (Op operation : operations) {
      txn.addSuccess(operation.toRequestOp());
    }
    return new Txn(txn.build());
  }

  /// Adds operations to the failure branch.
  public Txn otherwise(Op... operations) {
    TxnRequest.Builder txn = request.toBuilder();
    for (Op operation : operations) {
      txn.addFailure(operation.toRequestOp());
    }
    return new Txn(txn.build());
  }

  /// Whether both branches are read-only, which makes the transaction safe to retry.
  boolean isReadOnly() {
    return request.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
        && request.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
  }

  /// Whether the response can contain key-values.
  boolean returnsKeyValues() {
    return Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
        .anyMatch(op ->
            op.hasRequestRange()
                || op.getRequestPut().getPrevKv()
                || op.getRequestDeleteRange().getPrevKv()
                || (op.hasRequestTxn() && new Txn(op.getRequestTxn()).returnsKeyValues()));
  }

  @Override
  public RequestOp toRequestOp() {
    return RequestOp.newBuilder().setRequestTxn(request).build();
  }
}
