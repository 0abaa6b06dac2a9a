package io.kvorum.client;

import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.function.Function;

/// The writes of a store. Each one passes through the store's [Fence].
///
/// @param kv has the view's timeout
record StoreWriter<K, V>(ClientRuntime runtime, KvClient kv, Keyspace<K, V> keyspace, Fence fence) {
  Put encode(K key, V value) {
    return Put.of(keyspace.encodeKey(key), keyspace.encodeValue(value));
  }

  /// Returns a call that yields the revision of the write.
  StoreCall<?, Long> put(Put put) {
    if (fence.isEmpty()) {
      return StoreCall.write(
          runtime, () -> kv.put(put), response -> response.getHeader().getRevision());
    }
    return fenced(put, response -> response.getResponsePut().getHeader().getRevision());
  }

  StoreCall<?, Boolean> putIfAbsent(K key, V value) {
    Put put = encode(key, value);
    RequestRange range = RequestRange.key(put.request().getKey());
    return commit(Txn.when(Guard.createRevision(range, CompareResult.EQUAL, 0)).then(put));
  }

  StoreCall<?, Boolean> delete(K key) {
    return delete(keyspace.keyRange(key), response -> response.getDeleted() > 0);
  }

  StoreCall<?, Long> deletePrefix(K prefix) {
    return delete(keyspace.prefixRange(prefix), DeleteRangeResponse::getDeleted);
  }

  private <T> StoreCall<?, T> delete(RequestRange range, Function<DeleteRangeResponse, T> decode) {
    Delete delete = Delete.of(range);
    if (fence.isEmpty()) {
      return StoreCall.write(runtime, () -> kv.delete(delete), decode);
    }
    return fenced(delete, response -> decode.apply(response.getResponseDeleteRange()));
  }

  /// Returns a call that yields whether the guards of `txn` held.
  StoreCall<?, Boolean> commit(Txn txn) {
    return txn(txn, TxnResponse::getSucceeded);
  }

  <T> StoreCall<?, T> txn(Txn txn, Function<TxnResponse, T> decode) {
    if (fence.isEmpty()) {
      return StoreCall.write(runtime, () -> kv.txn(txn), decode);
    }
    // The header of a nested transaction is empty.
    return StoreCall.write(
        runtime,
        () -> kv.txn(fence.around(txn)),
        outer ->
            decode.apply(
                Fence.unwrap(outer).getResponseTxn().toBuilder()
                    .setHeader(outer.getHeader())
                    .build()));
  }

  private <T> StoreCall<?, T> fenced(Op write, Function<ResponseOp, T> decode) {
    return StoreCall.write(
        runtime,
        () -> kv.txn(fence.around(write)),
        response -> decode.apply(Fence.unwrap(response)));
  }
}
