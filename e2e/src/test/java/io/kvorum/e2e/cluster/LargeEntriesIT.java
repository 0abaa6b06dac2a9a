package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A request accepted by one member must replicate to all members, even if it exceeds the peer
/// frame size and their own request size limit.
@Tag("full")
class LargeEntriesIT {
  /// Larger than the 16 MiB frame size.
  private static final int VALUE_BYTES = 17 << 20;

  @TempDir private Path directory;

  @Test
  void memberWithHigherRequestLimit_asLeaderOrFollower_replicatesLargeEntriesToAll()
      throws Exception {
    try (Cluster cluster = Cluster.builder(directory).stableLeader().build()) {
      ClusterMember highLimitMember = cluster.member(0);
      highLimitMember.addFlags("--max-request-bytes=33554432");
      cluster.start();

      put(highLimitMember, "first", VALUE_BYTES);
      cluster.transferLeadership(highLimitMember.isLeader() ? cluster.member(2) : highLimitMember);
      put(highLimitMember, "second", VALUE_BYTES + 1);

      for (ClusterMember member : cluster.members()) {
        put(member, "small", 10);
        assertThat(valueBytes(member, "first")).isEqualTo(VALUE_BYTES);
        assertThat(valueBytes(member, "second")).isEqualTo(VALUE_BYTES + 1);
      }
    }
  }

  private static void put(ClusterMember member, String key, int valueBytes) {
    var _ =
        member
            .kv()
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]))
                    .build());
  }

  private static int valueBytes(ClusterMember member, String key) {
    return member
        .kv()
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setSerializable(true)
                .build())
        .getKvs(0)
        .getValue()
        .size();
  }
}
