package io.kvorum.replica.membership;

import static io.kvorum.raft.peer.PeerListener.Direction.INCOMING;
import static io.kvorum.raft.peer.PeerListener.Direction.OUTGOING;
import static io.kvorum.replica.command.MembershipError.MEMBER_IS_UP;
import static io.kvorum.replica.command.MembershipError.UNHEALTHY;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests the leader's checks in raft-M16. Member 1 has led five connected voters for a minute, and
/// the election timeout is a second.
class ReplacementValidatorTest {
  private static final MemberId SELF = new MemberId(1);
  private static final MemberId TARGET = new MemberId(5);
  private static final List<MemberId> PEERS =
      LongStream.rangeClosed(2, 5).mapToObj(MemberId::new).toList();

  private final ManualClock clock = new ManualClock();
  private final FakeRaftStatus status = new FakeRaftStatus(SELF);
  private final PeerConnectionTracker connections = new PeerConnectionTracker(clock);
  private final ReplacementValidator validator =
      new ReplacementValidator(
          status, ReplacementValidatorTest::fiveVoters, connections, Duration.ofSeconds(1));

  private static ClusterState fiveVoters() {
    Membership.Builder membership = Membership.newBuilder();
    LongStream.rangeClosed(1, 5)
        .forEach(id -> membership.addMembers(Member.newBuilder().setId(id)));
    return new ClusterState(Alarms.NONE, membership.build(), Optional.empty());
  }

  @BeforeEach
  void lead() {
    connections.setExpectedPeers(Set.copyOf(PEERS));
    for (MemberId peer : PEERS) {
      connections.onConnected(peer, INCOMING);
      connections.onConnected(peer, OUTGOING);
    }
    status.becomeLeader(3);
    elapse(60_000);
  }

  private void elapse(long millis) {
    validator.tick(clock.getAsLong());
    validator.tick(clock.advance(Duration.ofMillis(millis)));
  }

  /// Leaves the incoming connection half-open, as when the peer's machine vanishes.
  private void lose(MemberId peer) {
    connections.onDisconnected(peer, OUTGOING);
  }

  @Test
  void target_connectedOrTheLeader_isUp() {
    assertThat(validator.validate(TARGET)).contains(MEMBER_IS_UP);
    assertThat(validator.validate(SELF)).contains(MEMBER_IS_UP);
  }

  @Test
  void target_disconnected_isDownAfterTwoElectionTimeouts() {
    lose(TARGET);

    elapse(1_999);
    assertThat(validator.validate(TARGET)).contains(MEMBER_IS_UP);
    elapse(1);
    assertThat(validator.validate(TARGET)).isEmpty();
  }

  @Test
  void targetLongDown_leaderReelected_waitsTwoElectionTimeoutsAgain() {
    lose(TARGET);
    elapse(60_000);

    status.becomeLeader(5);

    assertThat(validator.validate(TARGET)).as("before any tick").contains(MEMBER_IS_UP);
    elapse(1_999);
    assertThat(validator.validate(TARGET)).contains(MEMBER_IS_UP);
    elapse(1);
    assertThat(validator.validate(TARGET)).isEmpty();
  }

  @Test
  void targetDown_othersHaveJustDisconnected_needsThreeOfFive() {
    lose(TARGET);
    elapse(60_000);

    lose(new MemberId(4));
    assertThat(validator.validate(TARGET)).isEmpty();
    lose(new MemberId(3));
    assertThat(validator.validate(TARGET)).contains(UNHEALTHY);
  }
}
