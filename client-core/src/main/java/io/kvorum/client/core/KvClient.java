package io.kvorum.client.core;

import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Reads and writes keys. Futures fail with [RpcException]. Canceling or completing a future, as
/// `orTimeout` does, cancels the call.
public final class KvClient {
  private final CallExecutor callExecutor;

  KvClient(CallExecutor callExecutor) {
    this.callExecutor = callExecutor;
  }

  /// Returns a view whose calls time out after `timeout`, including their retries.
  public KvClient withTimeout(Duration timeout) {
    return new KvClient(callExecutor.withTimeout(timeout));
  }

  public CompletableFuture<PutResponse> put(Put put) {
    return callExecutor.write(KVGrpc.getPutMethod(), put.request());
  }

  public CompletableFuture<PutResponse> put(String key, String value) {
    return put(Put.of(key, value));
  }

  public CompletableFuture<RangeResponse> get(Get get) {
    return get.request().getSerializable()
        ? callExecutor.readLocally(KVGrpc.getRangeMethod(), get.request())
        : callExecutor.read(KVGrpc.getRangeMethod(), get.request());
  }

  /// Like [#get(Get)], but the server streams the result in chunks, which keeps its memory use low
  /// for large ranges. Not retried.
  public CompletableFuture<RangeResponse> getStreamed(Get get) {
    RangeResponse.Builder merged = RangeResponse.newBuilder();
    return RpcFuture.map(
        callExecutor.readStream(
            KVGrpc.getRangeStreamMethod(),
            get.request(),
            chunk -> merged.mergeFrom(chunk.getRangeResponse())),
        last -> merged.build(),
        discarded -> {});
  }

  public CompletableFuture<RangeResponse> get(String key) {
    return get(Get.of(key));
  }

  public CompletableFuture<DeleteRangeResponse> delete(Delete delete) {
    return delete.request().getPrevKv()
        ? callExecutor.writeThenRead(KVGrpc.getDeleteRangeMethod(), delete.request())
        : callExecutor.write(KVGrpc.getDeleteRangeMethod(), delete.request());
  }

  public CompletableFuture<DeleteRangeResponse> delete(String key) {
    return delete(Delete.of(key));
  }

  public CompletableFuture<TxnResponse> txn(Txn txn) {
    if (txn.isReadOnly()) {
      return callExecutor.read(KVGrpc.getTxnMethod(), txn.request());
    }
    return txn.returnsKeyValues()
        ? callExecutor.writeThenRead(KVGrpc.getTxnMethod(), txn.request())
        : callExecutor.write(KVGrpc.getTxnMethod(), txn.request());
  }

  /// Compacts the history before `revision`.
  public CompletableFuture<CompactionResponse> compact(long revision) {
    return compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  /// Like [#compact(long)], but completes only after the member has physically deleted the history.
  public CompletableFuture<CompactionResponse> compactPhysically(long revision) {
    return compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  private CompletableFuture<CompactionResponse> compact(CompactionRequest request) {
    return callExecutor.write(KVGrpc.getCompactMethod(), request);
  }
}
