package io.kvorum.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.health.MemberHealth.Role;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.storage.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A cluster is written as one word per member. n1 leads, and later members have more free space.
class NearlyFullDiskTest {
  private final DiskSpaceGuard guard = new DiskSpaceGuard(new AutomaticActions(() -> 0));
  private LeadershipPolicy policy = new LeadershipPolicy(1, true, 0);

  private static MemberResponse<HealthReport> member(int id, String state) {
    HealthReport.Builder report = HealthReport.newBuilder();
    report.getHealthBuilder().setRole(id == 1 ? Role.LEADER : Role.FOLLOWER);
    report.getHealthBuilder().getMemberBuilder().setId(id).setName("n" + id);
    report
        .getRaftBuilder()
        .setLeaderId(state.equals("leaderless") ? 0 : 1)
        .setCommitIndex(state.equals("behind") ? 799 : 900)
        .setEarlierCommitIndex(state.equals("behind") ? 799 : 800)
        .setAppliedIndex(state.equals("lagging") ? 799 : 900);
    HealthReport.Disk.Builder disk = report.getDiskBuilder();
    disk.setStalledMillis(state.equals("stalled") ? 3000 : 0);
    disk.getDataSpaceBuilder().setFreeBytes(id * 1000L).setNearlyFull(state.equals("full"));
    disk.getLogSpaceBuilder().setNearlyFull(state.equals("fullLog"));
    return new MemberResponse<>(
        Member.newBuilder().setId(id).setLearner(state.equals("learner")).build(),
        state.equals("down") ? Optional.empty() : Optional.of(report.build()));
  }

  /// Returns the name of the transferee, if there is one.
  private Optional<String> poll(int second, String cluster) {
    List<MemberResponse<HealthReport>> members = new ArrayList<>();
    for (String state : cluster.split(" ", -1)) {
      members.add(member(members.size() + 1, state));
    }
    long nowNanos = Duration.ofSeconds(second).toNanos();
    var reports = new ClusterReport("n1", members);
    guard.onReports(reports);
    return policy.next(Voters.of(reports), false, nowNanos).map(it -> it.target().getName());
  }

  @ParameterizedTest
  @CsvSource({
    "ok, false",
    "full, true",
    "ok full, true",
    "ok ok full, false",
    "ok ok down, false",
    "ok down down, false",
    "ok full fullLog, true",
    "ok full down, true",
    "ok full stalled, true",
    "ok full behind, true",
    "ok full full learner learner, true",
    "ok ok ok full full, false",
    "ok ok full full down, true",
  })
  void cluster_polled_rejectsGrowthUnlessAQuorumHasRoom(String cluster, boolean rejects) {
    poll(1, cluster);

    assertThat(guard.rejectsGrowth()).isEqualTo(rejects);
  }

  @Test
  void rejectingGrowth_peersStopResponding_continuesUntilAQuorumHasRoom() {
    poll(1, "ok full full");

    poll(2, "ok down down");
    assertThat(guard.rejectsGrowth()).isTrue();
    poll(3, "ok ok full");
    assertThat(guard.rejectsGrowth()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "full ok ok, n3",
    "fullLog ok ok, n3",
    "full ok full, n2",
    "full ok fullLog, n2",
    "full ok down, n2",
    "full ok stalled, n2",
    "full ok lagging, n2",
    "full ok leaderless, n2",
    "full ok learner, n2",
    "full full full,",
    "ok full ok,",
    "full,",
  })
  void leader_polled_transfersOnlyToAFitVoterWithRoom(String cluster, String transferee) {
    assertThat(poll(10, cluster)).isEqualTo(Optional.ofNullable(transferee));
  }

  @Test
  void follower_nearlyFullLikeItsLeader_transfersNothing() {
    policy = new LeadershipPolicy(2, true, 0);

    assertThat(poll(10, "full full ok")).isEmpty();
  }

  @Test
  void reserveTurnedOff_leaderIsNearlyFull_transfersNothing() {
    policy = new LeadershipPolicy(1, false, 0);

    assertThat(poll(10, "full ok ok")).isEmpty();
  }

  @Test
  void sharedDisk_leaderNoticesFirst_keepsLeadership() {
    poll(10, "ok ok ok");

    assertThat(poll(11, "full ok ok")).isEmpty();
    assertThat(poll(12, "full full full")).isEmpty();
  }

  @Test
  void transferAttempted_stillTheLeader_waitsEvenIfItsDiskFlaps() {
    assertThat(poll(10, "full ok ok")).isPresent();

    poll(11, "ok ok ok");

    assertThat(poll(39, "full ok ok")).isEmpty();
    assertThat(poll(40, "full ok ok")).isPresent();
  }
}
