package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.SplittableRandom;

/// Updates keys with compare-and-swap transactions. Each worker has its own keys, so only the first
/// update of a key sees an unexpected revision.
public record CompareAndPutLoad(Keys keys, Values values) implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawAnswers.of(KVGrpc.getTxnMethod());
  private static final int KEYS_PER_CALLER = 32;

  @Override
  public Caller caller(Connection connection, int index, SplittableRandom random) {
    long[] known = new long[KEYS_PER_CALLER];
    return done -> {
      int own = random.nextInt(KEYS_PER_CALLER);
      ByteString key = keys.key((index * (long) KEYS_PER_CALLER + own) % keys.count());
      connection.call(
          TXN,
          Guarded.put(key, values.next(random), known[own], 0),
          done::failed,
          answer -> {
            if (RawAnswers.number(answer, TxnResponse.SUCCEEDED_FIELD_NUMBER) == 1) {
              known[own] = RawAnswers.revision(answer);
              done.succeeded("compare-and-put", 1);
            } else {
              known[own] = Guarded.found(answer);
              done.succeeded("refused", 0);
            }
          });
    };
  }
}
