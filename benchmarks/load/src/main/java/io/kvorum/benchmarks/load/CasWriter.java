package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.SplittableRandom;

/// Updates a worker's share of the keys as the Kubernetes API server does: with a transaction that
/// writes a key if its mod revision is unchanged, and reads it otherwise. Confined to its
/// connection's event loop.
public final class CasWriter {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawResponses.of(KVGrpc.getTxnMethod());
  private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
      RawResponses.of(KVGrpc.getRangeMethod());

  private final Connection connection;
  private final BenchmarkKeys keys;
  private final long firstKey;
  private final long[] modRevisions; // 0 for a key that does not exist
  private boolean isSynced;

  /// Creates the writer of the worker `index`, which owns one of `workers` equal shares.
  CasWriter(Connection connection, BenchmarkKeys keys, int index, int workers) {
    this.connection = connection;
    this.keys = keys;
    modRevisions = new long[Math.max(1, keys.count() / workers)];
    firstKey = (long) index * modRevisions.length;
  }

  /// Updates a random key. At first, and after a conflict, it instead reads the mod revisions of
  /// all keys, so that keys from an earlier run cause no conflicts.
  ///
  /// @param kind the operation type to report
  void update(
      String kind, ValueGenerator values, SplittableRandom random, OperationCallback callback) {
    if (!isSynced) {
      sync(callback);
      return;
    }
    int index = random.nextInt(modRevisions.length);
    connection.call(
        TXN,
        txn(keys.key(firstKey + index), values.next(random), modRevisions[index], 0),
        callback::onFailure,
        response -> {
          isSynced = RawResponses.readVarint(response, TxnResponse.SUCCEEDED_FIELD_NUMBER) == 1;
          modRevisions[index] = isSynced ? RawResponses.revision(response) : 0;
          callback.onSuccess(isSynced ? kind : "conflict", 0);
        });
  }

  private void sync(OperationCallback callback) {
    connection.call(
        RANGE,
        RangeRequest.newBuilder()
            .setKey(keys.key(firstKey))
            .setRangeEnd(keys.key(firstKey + modRevisions.length))
            .setKeysOnly(true)
            .build(),
        callback::onFailure,
        response -> {
          for (KeyValue keyValue : RawResponses.parseRange(response).getKvsList()) {
            int index = Math.toIntExact(keys.number(keyValue.getKey()) - firstKey);
            modRevisions[index] = keyValue.getModRevision();
          }
          isSynced = true;
          callback.onSuccess("sync", 0);
        });
  }

  /// Builds a compare-and-swap transaction.
  ///
  /// @param modRevision the expected mod revision, or 0 if the key must not exist
  /// @param lease the lease to attach, or 0 for none
  public static TxnRequest txn(ByteString key, ByteString value, long modRevision, long lease) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setModRevision(modRevision))
        .addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease)))
        .addFailure(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
        .build();
  }
}
