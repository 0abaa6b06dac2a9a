package io.kvorum.replica.membership;

import static io.kvorum.raft.peer.PeerListener.Direction.INCOMING;
import static io.kvorum.raft.peer.PeerListener.Direction.OUTGOING;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.peer.RecordingLeaderOperations;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Member 1 is the leader, and member 7 a healthy replacement that has just connected.
class LearnerPromoterTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId LEARNER = new MemberId(7);

  private final ManualClock clock = new ManualClock();
  private final FakeRaftStatus status = new FakeRaftStatus(SELF);
  private final RecordingLeaderOperations raft = new RecordingLeaderOperations(status);
  private final PeerConnectionTracker connections = new PeerConnectionTracker(clock);
  private final List<Long> proposed = new ArrayList<>();
  private final Member.Builder learner =
      Member.newBuilder()
          .setId(7)
          .setLearner(true)
          .setReplacement(true)
          .addClientUrls("http://a:1");
  private Alarms alarms = Alarms.NONE;
  private LearnerPromoter promoter;
  private boolean isDisputed;

  @BeforeEach
  void lead() {
    ProposalTracker proposals =
        new ProposalTracker(
            new ProposalId.Proposer(SELF, 1),
            ProposalLimits.of(Duration.ofSeconds(1)),
            (_, _, command) ->
                proposed.add(CommandCodec.decode(command).getMemberChange().getPromoted()),
            new ApplyBacklog(),
            clock,
            InstantSource.system());
    proposals.onLeaderChanged(Optional.of(SELF));
    promoter =
        new LearnerPromoter(
            raft,
            this::cluster,
            connections,
            proposals,
            new AutomaticActions(() -> 0),
            () -> isDisputed);
    status.becomeLeaderWithLog(3, 1_000);
    raft.matched.put(LEARNER, 1_000L);
    connections.onConnected(LEARNER, INCOMING);
    connections.onConnected(LEARNER, OUTGOING);
  }

  private ClusterState cluster() {
    return new ClusterState(
        alarms, Membership.newBuilder().addMembers(learner).build(), Optional.empty());
  }

  private void elapse(int seconds) {
    promoter.tick(clock.getAsLong());
    for (int second = 0; second < seconds; second++) {
      promoter.tick(clock.advance(Duration.ofSeconds(1)));
    }
  }

  private void assertPromotedAfterTenSeconds() {
    elapse(9);
    assertThat(proposed).isEmpty();
    elapse(1);
    assertThat(proposed).endsWith(7L);
  }

  @Test
  void promotion_notApplied_isProposedAgainAfterANewStabilizationPeriod() {
    assertPromotedAfterTenSeconds();
    proposed.clear();

    assertPromotedAfterTenSeconds();
  }

  @Test
  void stabilizationPeriod_leaderReelected_startsOver() {
    elapse(8);

    status.becomeLeaderWithLog(5, 1_000);

    assertPromotedAfterTenSeconds();
  }

  @Test
  void stabilizationPeriod_learnerReconnectsBetweenTicks_startsOver() {
    elapse(8);

    connections.onDisconnected(LEARNER, OUTGOING);
    connections.onConnected(LEARNER, OUTGOING);

    assertPromotedAfterTenSeconds();
  }

  @Test
  void learner_unpublishedStalledOrInACorruptCluster_isNotPromotedUntilHealthy() {
    learner.clearClientUrls();
    elapse(30);
    learner.addClientUrls("http://a:1");
    raft.stalled.add(LEARNER);
    elapse(30);
    raft.stalled.clear();
    alarms = alarms.with(new Alarms.Alarm(SELF, AlarmType.CORRUPT), OptionalLong.empty());
    elapse(30);
    alarms = Alarms.NONE;
    isDisputed = true;
    elapse(30);
    isDisputed = false;

    assertPromotedAfterTenSeconds();
  }

  @Test
  void plainLearner_healthy_isNotPromoted() {
    learner.setReplacement(false);

    elapse(30);

    assertThat(proposed).isEmpty();
  }
}
