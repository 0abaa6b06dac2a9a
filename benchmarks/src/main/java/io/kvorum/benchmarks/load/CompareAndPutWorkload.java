package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.SplittableRandom;

/// Updates keys with compare-and-swap transactions. Each worker has its own keys, so only the first
/// update of a key sees an unexpected revision.
public record CompareAndPutWorkload(BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator)
    implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawResponses.of(KVGrpc.getTxnMethod());
  private static final int KEYS_PER_WORKER = 32;

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    long[] modRevisions = new long[KEYS_PER_WORKER];
    return callback -> {
      int keyIndex = random.nextInt(KEYS_PER_WORKER);
      ByteString key =
          benchmarkKeys.key((index * (long) KEYS_PER_WORKER + keyIndex) % benchmarkKeys.count());
      connection.call(
          TXN,
          CasTxns.put(key, valueGenerator.next(random), modRevisions[keyIndex], 0),
          callback::onFailure,
          response -> {
            if (RawResponses.readVarint(response, TxnResponse.SUCCEEDED_FIELD_NUMBER) == 1) {
              modRevisions[keyIndex] = RawResponses.revision(response);
              callback.onSuccess("compare-and-put", 1);
            } else {
              modRevisions[keyIndex] = CasTxns.currentModRevision(response);
              callback.onSuccess("conflict", 0);
            }
          });
    };
  }
}
