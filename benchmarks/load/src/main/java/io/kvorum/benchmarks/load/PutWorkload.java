package io.kvorum.benchmarks.load;

import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import java.util.SplittableRandom;

/// Writes single keys in random order.
public record PutWorkload(BenchmarkKeys benchmarkKeys, ValueGenerator valueGenerator)
    implements Workload {
  private static final MethodDescriptor<PutRequest, byte[]> PUT =
      RawResponses.of(KVGrpc.getPutMethod());

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return callback ->
        connection.call(
            PUT, request(random), callback::onFailure, _ -> callback.onSuccess("put", 1));
  }

  private PutRequest request(SplittableRandom random) {
    return PutRequest.newBuilder()
        .setKey(benchmarkKeys.key(random.nextInt(benchmarkKeys.count())))
        .setValue(valueGenerator.next(random))
        .build();
  }
}
