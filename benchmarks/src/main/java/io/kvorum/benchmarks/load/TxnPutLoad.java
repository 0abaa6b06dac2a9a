package io.kvorum.benchmarks.load;

import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.SplittableRandom;

/// Writes several keys in one unconditional transaction. The keys are consecutive from a random
/// start, because a transaction must not write a key twice.
public record TxnPutLoad(Keys keys, Values values, int puts) implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawAnswers.of(KVGrpc.getTxnMethod());

  public TxnPutLoad {
    if (puts < 1 || puts > keys.count()) {
      throw new IllegalArgumentException(
          "put count %d must be between 1 and the key count %d".formatted(puts, keys.count()));
    }
  }

  @Override
  public Caller caller(Connection connection, int index, SplittableRandom random) {
    return done ->
        connection.call(TXN, request(random), done::failed, _ -> done.succeeded("txn-put", puts));
  }

  private TxnRequest request(SplittableRandom random) {
    int first = random.nextInt(keys.count() - puts + 1);
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = first; i < first + puts; i++) {
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(
                  PutRequest.newBuilder().setKey(keys.key(i)).setValue(values.next(random))));
    }
    return txn.build();
  }
}
