package io.kvorum.client;

import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;

/// The writes of a store. Each one passes through the store's [Fence].
///
/// @param kv has the view's timeout
record StoreWriter<K, V>(
    ClientRuntime runtime, KvClient kv, Keyspace<K, V> keyspace, Fence fence, Duration timeout) {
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

  StoreCall<?, Long> put(K key, V value, Duration ttl) {
    return txn(
        List.of(),
        List.of(Operation.expiring(encode(key, value), ttl)),
        List.of(),
        response -> response.getHeader().getRevision());
  }

  StoreCall<?, Boolean> putIfAbsent(K key, V value) {
    return commit(unchanged(key, 0), List.of(Operation.of(encode(key, value))));
  }

  StoreCall<?, Boolean> putIfAbsent(K key, V value, Duration ttl) {
    return commit(unchanged(key, 0), List.of(Operation.expiring(encode(key, value), ttl)));
  }

  StoreCall<?, OptionalLong> updateIfUnchanged(K key, V value, long modRevision) {
    Put put = encode(key, value);
    return txn(
        unchanged(key, modRevision),
        List.of(Operation.of(modRevision == 0 ? put : put.keepLease())),
        List.of(),
        response ->
            response.getSucceeded()
                ? OptionalLong.of(response.getHeader().getRevision())
                : OptionalLong.empty());
  }

  StoreCall<?, Boolean> deleteIfUnchanged(K key, long modRevision) {
    return commit(
        unchanged(key, modRevision), List.of(Operation.of(Delete.of(keyspace.keyRange(key)))));
  }

  private List<Guard> unchanged(K key, long modRevision) {
    return List.of(Guard.modRevision(keyspace.keyRange(key), CompareResult.EQUAL, modRevision));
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

  /// Returns a call that yields whether the guards held.
  StoreCall<?, Boolean> commit(List<Guard> guards, List<Operation> writes) {
    return txn(guards, writes, List.of(), TxnResponse::getSucceeded);
  }

  <T> StoreCall<?, T> txn(
      List<Guard> guards,
      List<Operation> success,
      List<Operation> failure,
      Function<TxnResponse, T> decode) {
    Commit commit = new Commit(this, guards, success, failure);
    if (fence.isEmpty()) {
      return StoreCall.write(runtime, commit::start, decode);
    }
    // The header of a nested transaction is empty.
    return StoreCall.write(
        runtime,
        commit::start,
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
