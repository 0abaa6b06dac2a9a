package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.MemberListRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member must follow a leader that was added while it was down (raft-T3).
@Tag("full")
class UnknownLeaderIT {
  /// By default, two connected members cannot add a fourth voter.
  private static final String NO_STRICT_CHECK = "--strict-reconfig-check=false";

  @TempDir private Path directory;

  @Test
  void leaderAddedWhileMemberWasDown_memberStarts_catchesUp() throws Exception {
    try (Cluster cluster = Cluster.start(directory, NO_STRICT_CHECK)) {
      ClusterMember absent = cluster.followers().getFirst();
      absent.kill();
      ClusterMember added = addVoter(cluster);
      cluster.transferLeadership(added);
      long term = added.status().getRaftTerm();

      absent.restart();

      assertThat(countMembers(absent)).isEqualTo(4);
      assertThat(absent.status().getRaftTerm()).isEqualTo(term);
    }
  }

  private static ClusterMember addVoter(Cluster cluster) throws Exception {
    ClusterMember added = cluster.addMember("n4");
    added.start();
    added.awaitHealthy();
    return added;
  }

  private static int countMembers(ClusterMember member) {
    var request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return member.cluster().memberList(request).getMembersCount();
  }
}
