package io.kvorum.benchmarks.load;

import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.SplittableRandom;

/// Writes several keys in one unconditional transaction. The keys are consecutive, starting at a
/// random key, because a transaction must not write a key twice.
public record TxnPutWorkload(BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator, int puts)
    implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawResponses.of(KVGrpc.getTxnMethod());

  public TxnPutWorkload {
    if (puts < 1 || puts > benchmarkKeys.count()) {
      throw new IllegalArgumentException(
          "put count %d must be between 1 and the key count %d"
              .formatted(puts, benchmarkKeys.count()));
    }
  }

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return newWorker(connection, random, benchmarkKeys.count());
  }

  /// Returns a workload that ignores the key count and picks from so many keys that all are new.
  Workload withNewKeys() {
    return (connection, _, random) -> newWorker(connection, random, Long.MAX_VALUE);
  }

  private LoadWorker newWorker(Connection connection, SplittableRandom random, long keyCount) {
    return callback ->
        connection.call(
            TXN,
            request(random.nextLong(keyCount - puts + 1), random),
            callback::onFailure,
            _ -> callback.onSuccess("txn-put", puts));
  }

  private TxnRequest request(long first, SplittableRandom random) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (long i = first; i < first + puts; i++) {
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(
                  PutRequest.newBuilder()
                      .setKey(benchmarkKeys.key(i))
                      .setValue(valueGenerator.next(random))));
    }
    return txn.build();
  }
}
