package io.kvorum.benchmarks.cluster;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.RangeRequest;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Maintenance operations used by the benchmarks.
public final class MaintenanceOps {
  private static final long TIMEOUT_SECONDS = 600;

  private MaintenanceOps() {}

  /// Compacts all history, as is done in production, and waits until it has been physically
  /// deleted.
  public static void compact(ClusterMember member) {
    try {
      var _ =
          withStub(
              member,
              kv ->
                  kv.compact(
                      CompactionRequest.newBuilder()
                          .setRevision(revision(kv))
                          .setPhysical(true)
                          .build()));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) { // already compacted
        throw e;
      }
    }
  }

  private static long revision(KVBlockingStub kv) {
    RangeRequest request =
        RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("nothing")).build();
    return kv.range(request).getHeader().getRevision();
  }

  private static <T> T withStub(ClusterMember member, Function<KVBlockingStub, T> operation) {
    ManagedChannel channel = member.process().newChannel();
    try {
      return operation.apply(
          KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    } finally {
      channel.shutdownNow();
    }
  }
}
