package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.proto.peer.PeerVersionResponse;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.proto.storage.Membership;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests which cluster version a leader derives from the versions that the members support.
class ClusterVersionMonitorTest {
  private static final ClusterVersion CURRENT = clusterVersion("3.7.0", 1);

  private static ClusterVersion clusterVersion(String version, int level) {
    return ClusterVersion.newBuilder()
        .setVersion(1)
        .setClusterVersion(version)
        .setFeatureLevel(level)
        .build();
  }

  private static Optional<PeerVersionResponse> reports(String version, int level) {
    return Optional.of(
        PeerVersionResponse.newBuilder().setVersion(version).setFeatureLevel(level).build());
  }

  private static Membership needing(int... levels) {
    Membership.Builder membership = Membership.newBuilder();
    for (int level : levels) {
      membership
          .addMembersBuilder()
          .addSettingsBuilder()
          .setName(FeatureLevel.NEEDED)
          .setValue(Integer.toString(level));
    }
    return membership.build();
  }

  @Test
  void neededLevelIsNotSupportedYet_isNotRaisedPartOfTheWay() {
    assertThat(
            ClusterVersionMonitor.upgradeTarget(
                CURRENT, needing(3), List.of(reports("3.7.0", 3), reports("3.7.0", 2))))
        .isEmpty();
  }

  @Test
  void allMembersSupportMore_isRaisedToCommonMaximum() {
    assertThat(
            ClusterVersionMonitor.upgradeTarget(
                CURRENT,
                needing(2, 3, 4),
                List.of(reports("3.10.1", 3), reports("3.9.4", 2), reports("3.9.0", 4))))
        .contains(clusterVersion("3.9.0", 2));
  }

  @Test
  void allMembersSupportMoreThanIsNeeded_levelRisesOnlyThatFar() {
    var members = List.of(reports("3.7.0", 4), reports("3.7.0", 4));

    assertThat(ClusterVersionMonitor.upgradeTarget(CURRENT, needing(1), members)).isEmpty();
    assertThat(ClusterVersionMonitor.upgradeTarget(CURRENT, needing(3), members))
        .contains(clusterVersion("3.7.0", 3));
    assertThat(ClusterVersionMonitor.upgradeTarget(clusterVersion("3.7.0", 2), needing(1), members))
        .isEmpty();
  }

  @Test
  void oneMemberAtCurrentVersion_isNotRaised() {
    assertThat(
            ClusterVersionMonitor.upgradeTarget(
                CURRENT, needing(2, 3, 4), List.of(reports("3.8.0", 2), reports("3.7.9", 1))))
        .isEmpty();
  }

  @Test
  void oneMemberUnresponsive_isNotRaised() {
    assertThat(
            ClusterVersionMonitor.upgradeTarget(
                CURRENT, needing(2, 3, 4), List.of(reports("3.8.0", 2), Optional.empty())))
        .isEmpty();
    assertThat(
            ClusterVersionMonitor.upgradeTarget(
                CURRENT, needing(2, 3, 4), List.of(reports("3.8.0", 2), reports("newest", 2))))
        .isEmpty();
  }

  @Test
  void oneMemberSupportsLess_isNotLowered() {
    assertThat(
            ClusterVersionMonitor.upgradeTarget(
                CURRENT, needing(2, 3, 4), List.of(reports("3.8.0", 2), reports("3.6.0", 1))))
        .isEmpty();
    assertThat(
            ClusterVersionMonitor.upgradeTarget(
                CURRENT, needing(2, 3, 4), List.of(reports("3.8.0", 2), reports("3.6.0", 2))))
        .contains(clusterVersion("3.7.0", 2));
  }
}
