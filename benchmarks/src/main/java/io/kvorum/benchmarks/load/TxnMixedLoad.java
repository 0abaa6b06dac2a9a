package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.SplittableRandom;

/// Sends transactions that check whether a key exists and then read or write it.
///
/// @param readShare the fraction of transactions that read, from 0 to 1
public record TxnMixedLoad(Keys keys, Values values, double readShare) implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawAnswers.of(KVGrpc.getTxnMethod());

  public TxnMixedLoad {
    if (!(readShare >= 0 && readShare <= 1)) {
      throw new IllegalArgumentException("read share must be between 0 and 1: " + readShare);
    }
  }

  @Override
  public Caller caller(Connection connection, int index, SplittableRandom random) {
    return done -> {
      boolean reads = random.nextDouble() < readShare;
      ByteString key = keys.key(random.nextInt(keys.count()));
      RequestOp.Builder op = RequestOp.newBuilder();
      if (reads) {
        op.setRequestRange(RangeRequest.newBuilder().setKey(key));
      } else {
        op.setRequestPut(PutRequest.newBuilder().setKey(key).setValue(values.next(random)));
      }
      TxnRequest txn =
          TxnRequest.newBuilder()
              .addCompare(
                  Compare.newBuilder()
                      .setKey(key)
                      .setTarget(Compare.CompareTarget.CREATE)
                      .setResult(Compare.CompareResult.GREATER)
                      .setCreateRevision(0))
              .addSuccess(op)
              .addFailure(op)
              .build();
      connection.call(
          TXN, txn, done::failed, _ -> done.succeeded(reads ? "txn-read" : "txn-write", 1));
    };
  }
}
