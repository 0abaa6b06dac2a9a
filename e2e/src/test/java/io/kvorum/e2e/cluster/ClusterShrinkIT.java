package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.PutRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Once a removal is acknowledged, the cluster must work without the removed member, even if the
/// remaining members crash right away.
@Tag("full")
class ClusterShrinkIT {
  /// Allows reconfiguration without waiting for members to have been connected for five seconds.
  private static final String NO_STRICT_CHECK = "--strict-reconfig-check=false";

  @TempDir private Path directory;

  @Test
  void leaderOfTwoRemoved_survivorKilledRightAfterResponse_becomesLeaderAfterRestart()
      throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory).size(2).stableLeader().flags(NO_STRICT_CHECK).start()) {
      ClusterMember leader = cluster.leader();
      ClusterMember other = cluster.followers().getFirst();
      long removed = leader.id();

      var _ = other.cluster().memberRemove(MemberRemoveRequest.newBuilder().setID(removed).build());
      other.kill();
      leader.kill(); // the other member has no peer to learn from
      other.restart();

      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
      assertThat(other.kv().put(put).getHeader().getRevision()).isPositive();
      assertThat(other.isLeader()).isTrue();
    }
  }
}
