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
/// @param readRatio the fraction of transactions that read, from 0 to 1
public record TxnMixedWorkload(
    BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator, double readRatio)
    implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawResponses.of(KVGrpc.getTxnMethod());

  public TxnMixedWorkload {
    if (!(readRatio >= 0 && readRatio <= 1)) {
      throw new IllegalArgumentException("read ratio must be between 0 and 1: " + readRatio);
    }
  }

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return callback -> {
      boolean isRead = random.nextDouble() < readRatio;
      ByteString key = benchmarkKeys.key(random.nextInt(benchmarkKeys.count()));
      RequestOp.Builder op = RequestOp.newBuilder();
      if (isRead) {
        op.setRequestRange(RangeRequest.newBuilder().setKey(key));
      } else {
        op.setRequestPut(PutRequest.newBuilder().setKey(key).setValue(valueGenerator.next(random)));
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
          TXN,
          txn,
          callback::onFailure,
          _ -> callback.onSuccess(isRead ? "txn-read" : "txn-write", 1));
    };
  }
}
