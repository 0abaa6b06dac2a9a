package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.ManualReadBarrier;
import io.kvorum.replica.RecordingLeaseCallback;
import io.kvorum.replica.peer.InMemoryPeerNetwork;
import io.kvorum.replica.peer.ManualLocalLessor;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import io.kvorum.replica.read.ReadFailure;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Clients send lease requests to member 1 while members 2 and 3 lead in succession.
class ForwardingLessorTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId THREE = new MemberId(3);
  private static final LeaseId LEASE_7 = new LeaseId(7);
  private static final LeaseId LEASE_8 = new LeaseId(8);
  private static final Duration TICK = Duration.ofMillis(100);

  private final ManualClock clock = new ManualClock();
  private final ManualLoop loop = new ManualLoop();
  private final InMemoryPeerNetwork inMemoryPeerNetwork = new InMemoryPeerNetwork();
  private final RecordingLeaseCallback<KeepAliveResult> keepAliveResults =
      new RecordingLeaseCallback<>();
  private final RecordingLeaseCallback<TimeToLiveResult> ttlResults =
      new RecordingLeaseCallback<>();
  private final ManualReadBarrier confirmations = new ManualReadBarrier();
  private final Node one = new Node(ONE);
  private final Node two = new Node(TWO);
  private final Node three = new Node(THREE);
  private final ForwardingLessor lessor =
      new ForwardingLessor(
          one.member,
          one.calls,
          confirmations,
          one.status,
          new ForwardingLessor.Limits(Duration.ofSeconds(7), Duration.ofSeconds(2), 3),
          clock);

  /// The per-member components involved in a lease request.
  private final class Node {
    final FakeRaftStatus status;
    final ManualLocalLessor member = new ManualLocalLessor();
    final PeerRpc calls;

    Node(MemberId self) {
      status = new FakeRaftStatus(self);
      calls =
          new PeerRpc(
              self.value() << 32,
              inMemoryPeerNetwork.transportFor(self),
              PeerRpc.Limits.DEFAULT,
              clock);
      inMemoryPeerNetwork.join(self, calls);
      ForwardingLessor.serve(calls, member);
    }

    void respond(KeepAliveResult response) {
      member.keepAlives.remove().respond(response);
      settle();
    }

    void reject(LeaseFailure reason) {
      member.keepAlives.remove().fail(reason);
      settle();
    }
  }

  @BeforeEach
  void electMemberTwo() {
    one.status.becomeFollower(TWO, 3);
    two.status.becomeLeader(3);
    three.status.becomeFollower(TWO, 3);
  }

  @Test
  void keepAlive_onFollower_isForwardedToLeader() {
    keepAlive(LEASE_7);
    assertThat(two.member.keepAlives.element().lease()).isEqualTo(LEASE_7);

    two.respond(renewed(60));

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void keepAlive_onLeader_isHandledLocally() {
    one.status.becomeLeader(4);

    keepAlive(LEASE_7);
    one.respond(renewed(60));

    assertThat(keepAliveResults.all).containsExactly(renewed(60));
    assertThat(inMemoryPeerNetwork.all).isEmpty();
  }

  @Test
  void keepAliveForMissingLease_onFollower_isNotFound() {
    keepAlive(LEASE_7);
    two.respond(new KeepAliveResult.NotFound());

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void keepAlives_sameLoopIteration_areBatched() {
    lessor.keepAlive(LEASE_7, loop, keepAliveResults);
    lessor.keepAlive(LEASE_8, loop, keepAliveResults);
    settle();

    assertThat(inMemoryPeerNetwork.all).hasSize(1);
    assertThat(two.member.keepAlives).hasSize(2);
  }

  @Test
  void leaderDies_keepAliveIsRetriedOnNewLeader() {
    keepAlive(LEASE_7);
    inMemoryPeerNetwork.disconnect(TWO);
    one.calls.onConnectionLost(TWO);
    loop.runAll();

    for (int i = 0; i < 5; i++) {
      tick(TICK); // member 1 has not noticed yet
    }
    one.status.clearLeader(3);
    tick(TICK);
    one.status.becomeFollower(THREE, 4);
    three.status.becomeLeader(4);
    tick(TICK);
    three.respond(renewed(60));

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void leaderNeverResponds_successorElected_keepAliveIsRetriedImmediately() {
    keepAlive(LEASE_7);

    one.status.becomeFollower(THREE, 4);
    three.status.becomeLeader(4);
    tick(TICK);
    tick(TICK);

    assertThat(three.member.keepAlives).hasSize(1);
    three.respond(renewed(60));
    assertThat(keepAliveResults.all).containsExactly(renewed(60));
  }

  @Test
  void keepAliveStuckAtThisLeader_successorElected_isForwardedAndCompletesOnce() {
    one.status.becomeLeader(4);
    keepAlive(LEASE_7);

    one.status.becomeFollower(THREE, 5);
    three.status.becomeLeader(5);
    tick(TICK);
    three.respond(renewed(60));
    one.respond(renewed(30));

    assertThat(keepAliveResults.all).containsExactly(renewed(60));
  }

  @Test
  void targetNoLongerLeader_keepAliveIsRetriedOnNewLeader() {
    two.status.becomeFollower(THREE, 4);
    three.status.becomeLeader(4);
    keepAlive(LEASE_7);
    two.reject(LeaseFailure.NOT_PRIMARY);
    assertThat(keepAliveResults.all).isEmpty();

    one.status.becomeFollower(THREE, 4);
    tick(TICK);
    three.respond(renewed(60));

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void leaderRespondsFirst_keepAliveWaitsForTheConfirmation() {
    keepAliveUnconfirmed(LEASE_7);
    assertThat(confirmations.requirement()).isEqualTo(Requirement.CONFIRMED);

    two.respond(renewed(60));
    assertThat(keepAliveResults.all).isEmpty();
    confirm();

    assertThat(keepAliveResults.all).containsExactly(renewed(60));
  }

  /// The successor may have been elected long ago, and does not know about the renewal.
  @Test
  void deposedLeaderResponds_successorIsConfirmed_keepAliveIsRetriedThere() {
    keepAliveUnconfirmed(LEASE_7);
    two.respond(renewed(60));

    one.status.becomeFollower(THREE, 4);
    confirm();
    assertThat(keepAliveResults.all).isEmpty();
    three.respond(renewed(50));

    assertThat(keepAliveResults.all).containsExactly(renewed(50));
  }

  @Test
  void thisMemberIsADeposedLeader_itsOwnResponseIsDiscarded() {
    one.status.becomeLeader(4);
    keepAliveUnconfirmed(LEASE_7);

    one.status.becomeFollower(THREE, 5);
    confirm();
    one.respond(renewed(60));
    assertThat(keepAliveResults.all).isEmpty();
    three.respond(new KeepAliveResult.NotFound());

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void leaderResponds_noQuorumConfirmsIt_keepAliveFails() {
    keepAliveUnconfirmed(LEASE_7);
    two.respond(renewed(60));

    confirmations.fail(ReadFailure.TIMED_OUT);
    settle();

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void leaderUnresponsive_keepAliveIsRetriedOnlyAfterAttemptTimeout() {
    keepAlive(LEASE_7);
    inMemoryPeerNetwork.dropInFlight();
    tick(Duration.ofMillis(1_999));
    assertThat(inMemoryPeerNetwork.all).hasSize(1);

    tick(Duration.ofMillis(1));
    tick(TICK);

    assertThat(inMemoryPeerNetwork.all).hasSize(2);
  }

  @Test
  void localLeadershipLost_keepAliveIsRetriedOnNewLeader() {
    one.status.becomeLeader(4);
    keepAlive(LEASE_7);
    one.status.becomeFollower(TWO, 5);
    two.status.becomeLeader(5);
    one.member.keepAlives.remove().fail(LeaseFailure.NOT_PRIMARY);
    loop.runAll();

    tick(TICK);
    two.respond(renewed(60));

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void noLeaderForTheRequestTimeout_fails() {
    one.status.clearLeader(3);
    keepAlive(LEASE_7);

    tick(Duration.ofMillis(6_999));
    assertThat(keepAliveResults.all).isEmpty();
    tick(Duration.ofMillis(1));

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.NO_LEADER);
    tick(TICK);
    assertThat(keepAliveResults.all).hasSize(1);
  }

  @Test
  void leaderSilentForTheRequestTimeout_fails() {
    keepAlive(LEASE_7);
    inMemoryPeerNetwork.disconnect(TWO);

    tick(Duration.ofSeconds(7));

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void responseAfterRequestTimeout_isDropped() {
    one.status.becomeLeader(4);
    keepAlive(LEASE_7);
    tick(Duration.ofSeconds(7));

    one.respond(renewed(60));

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void eventLoopMissesTicks_keepAliveIsSentOnce() {
    one.status.clearLeader(3);
    keepAlive(LEASE_7);
    one.status.becomeFollower(TWO, 4);

    lessor.tick(clock.advance(TICK));
    lessor.tick(clock.advance(TICK));
    settle();

    assertThat(two.member.keepAlives).hasSize(1);
  }

  @Test
  void tooManyRequests_locallyOrOnLeader_nextFails() {
    keepAlive(LEASE_7);
    two.member.keepAlives.remove().fail(LeaseFailure.TOO_MANY_REQUESTS);
    settle();
    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.TOO_MANY_REQUESTS);
    keepAliveResults.all.clear();

    for (int i = 0; i < 4; i++) {
      keepAlive(LEASE_7);
    }

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.TOO_MANY_REQUESTS);
  }

  @Test
  void memberStops_pendingAndLaterRequestsFail() {
    keepAlive(LEASE_7);

    lessor.close();
    keepAlive(LEASE_8);

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.STOPPED, LeaseFailure.STOPPED);
  }

  @Test
  void timeToLive_onFollower_comesFromLeader() {
    lessor.timeToLive(LEASE_7, loop, ttlResults);
    confirm();
    two.member.ttlRequests.remove().respond(new TimeToLiveResult.Alive(59, 60));
    settle();

    assertThat(ttlResults.all).containsExactly(new TimeToLiveResult.Alive(59, 60));
  }

  @Test
  void timeToLiveForMissingLease_onFollower_isAbsent() {
    lessor.timeToLive(LEASE_7, loop, ttlResults);
    confirm();
    two.member.ttlRequests.remove().respond(new TimeToLiveResult.NotFound());
    settle();

    assertThat(ttlResults.all).containsExactly(new TimeToLiveResult.NotFound());
  }

  private static KeepAliveResult renewed(long ttlSeconds) {
    return new KeepAliveResult.Renewed(ttlSeconds);
  }

  private void keepAlive(LeaseId lease) {
    keepAliveUnconfirmed(lease);
    confirm();
  }

  private void keepAliveUnconfirmed(LeaseId lease) {
    lessor.keepAlive(lease, loop, keepAliveResults);
    settle();
  }

  private void confirm() {
    while (confirmations.pendingCount() > 0) {
      confirmations.confirm();
    }
    settle();
  }

  private void tick(Duration elapsed) {
    long nowNanos = clock.advance(elapsed);
    lessor.tick(nowNanos);
    one.calls.tick(nowNanos);
    settle();
  }

  private void settle() {
    loop.runAll();
    inMemoryPeerNetwork.deliver();
    loop.runAll();
  }
}
