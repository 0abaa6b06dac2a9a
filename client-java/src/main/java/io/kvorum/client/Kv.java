package io.kvorum.client;

import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.concurrent.CompletableFuture;

/// Reads and writes keys. Futures fail with [ClientException]. Canceling a future cancels the call.
public final class Kv {
  private final Calls calls;

  Kv(Calls calls) {
    this.calls = calls;
  }

  public CompletableFuture<PutResponse> put(Put put) {
    return calls.write(KVGrpc.getPutMethod(), put.request());
  }

  public CompletableFuture<PutResponse> put(String key, String value) {
    return put(Put.of(key, value));
  }

  public CompletableFuture<RangeResponse> get(Get get) {
    return get.request().getSerializable()
        ? calls.readLocally(KVGrpc.getRangeMethod(), get.request())
        : calls.read(KVGrpc.getRangeMethod(), get.request());
  }

  /// Like [#get(Get)], but the server streams the result in chunks, which keeps its memory use low
  /// for large ranges. Not retried.
  public CompletableFuture<RangeResponse> getInPieces(Get get) {
    return calls
        .readAll(KVGrpc.getRangeStreamMethod(), get.request())
        .thenApply(
            pieces -> {
              RangeResponse.Builder whole = RangeResponse.newBuilder();
              pieces.forEach(piece -> whole.mergeFrom(piece.getRangeResponse()));
              return whole.build();
            });
  }

  public CompletableFuture<RangeResponse> get(String key) {
    return get(Get.of(key));
  }

  public CompletableFuture<DeleteRangeResponse> delete(Delete delete) {
    return delete.request().getPrevKv()
        ? calls.writeThenRead(KVGrpc.getDeleteRangeMethod(), delete.request())
        : calls.write(KVGrpc.getDeleteRangeMethod(), delete.request());
  }

  public CompletableFuture<DeleteRangeResponse> delete(String key) {
    return delete(Delete.of(key));
  }

  public CompletableFuture<TxnResponse> txn(Txn txn) {
    return txn.isRead()
        ? calls.read(KVGrpc.getTxnMethod(), txn.request())
        : calls.writeThenRead(KVGrpc.getTxnMethod(), txn.request());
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
    return calls.write(KVGrpc.getCompactMethod(), request);
  }
}
