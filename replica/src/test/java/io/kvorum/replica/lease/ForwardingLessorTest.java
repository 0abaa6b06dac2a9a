package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.CallAnswers;
import io.kvorum.replica.LeaseOutcomes;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.ManualLoop;
import io.kvorum.replica.Statuses;
import io.kvorum.replica.membership.LeaderChanges;
import io.kvorum.replica.peer.FixedFacts;
import io.kvorum.replica.peer.HeldRequests;
import io.kvorum.replica.peer.Network;
import io.kvorum.replica.peer.PeerCalls;
import io.kvorum.replica.peer.TakenChanges;
import java.time.Duration;
import java.util.List;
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
  private final Network network = new Network();
  private final LeaseOutcomes<KeepAliveResult> keptAlive = new LeaseOutcomes<>();
  private final LeaseOutcomes<TimeToLiveResult> timeLeft = new LeaseOutcomes<>();
  private final Side one = new Side(ONE);
  private final Side two = new Side(TWO);
  private final Side three = new Side(THREE);
  private final ForwardingLessor lessor =
      new ForwardingLessor(
          one.member,
          one.calls,
          one.status,
          new ForwardingLessor.Limits(Duration.ofSeconds(7), Duration.ofSeconds(2), 3),
          clock);

  /// The per-member components involved in a lease request.
  private final class Side {
    final Statuses status;
    final HeldRequests member = new HeldRequests();
    final PeerCalls calls;

    Side(MemberId self) {
      status = new Statuses(self);
      calls = new PeerCalls(self.value() << 32, network.of(self), PeerCalls.Limits.STANDARD, clock);
      network.join(
          self,
          calls,
          new CallAnswers(
              member,
              new LeaderChanges(new TakenChanges(status)),
              new FixedFacts()::hash,
              FixedFacts.VERSION));
    }

    void answer(KeepAliveResult answer) {
      member.keepAlives.remove().answer(answer);
      settle();
    }

    void refuse(LeaseFailure why) {
      member.keepAlives.remove().fail(why);
      settle();
    }
  }

  @BeforeEach
  void twoLeads() {
    one.status.follow(TWO, 3);
    two.status.lead(3);
    three.status.follow(TWO, 3);
  }

  @Test
  void keepAlive_atAFollower_isAnsweredByTheLeader() {
    keepAlive(LEASE_7);
    assertThat(two.member.keepAlives.element().lease()).isEqualTo(LEASE_7);

    two.answer(renewed(60));

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void keepAlive_atTheLeader_isAnsweredByItself() {
    one.status.lead(4);

    keepAlive(LEASE_7);
    one.answer(renewed(60));

    assertThat(keptAlive.all).containsExactly(renewed(60));
    assertThat(network.all).isEmpty();
  }

  @Test
  void keepAliveOfAMissingLease_atAFollower_isGone() {
    keepAlive(LEASE_7);
    two.answer(new KeepAliveResult.NotFound());

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void keepAlivesOfOneTurn_travelInOneNote() {
    lessor.keepAlive(LEASE_7, loop, keptAlive);
    lessor.keepAlive(LEASE_8, loop, keptAlive);
    settle();

    assertThat(network.all).hasSize(1);
    assertThat(two.member.keepAlives).hasSize(2);
  }

  @Test
  void leaderDies_keepAliveIsAskedOfTheNextOne() {
    keepAlive(LEASE_7);
    network.cut(TWO);
    one.calls.connectionLost(TWO);
    loop.runAll();

    for (int i = 0; i < 5; i++) {
      tick(TICK); // member 1 has not noticed yet
    }
    one.status.loseLeader(3);
    tick(TICK);
    one.status.follow(THREE, 4);
    three.status.lead(4);
    tick(TICK);
    three.answer(renewed(60));

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void leaderNeverResponds_successorElected_keepAliveIsRetriedAtOnce() {
    keepAlive(LEASE_7);

    one.status.follow(THREE, 4);
    three.status.lead(4);
    tick(TICK);
    tick(TICK);

    assertThat(three.member.keepAlives).hasSize(1);
    three.answer(renewed(60));
    assertThat(keptAlive.all).containsExactly(renewed(60));
  }

  @Test
  void keepAliveStuckAtThisLeader_successorElected_isForwardedAndCompletesOnce() {
    one.status.lead(4);
    keepAlive(LEASE_7);

    one.status.follow(THREE, 5);
    three.status.lead(5);
    tick(TICK);
    three.answer(renewed(60));
    one.answer(renewed(30));

    assertThat(keptAlive.all).containsExactly(renewed(60));
  }

  @Test
  void memberAskedIsNoLeaderAnyMore_keepAliveIsAskedOfTheNextOne() {
    two.status.follow(THREE, 4);
    three.status.lead(4);
    keepAlive(LEASE_7);
    two.refuse(LeaseFailure.NOT_PRIMARY);
    assertThat(keptAlive.all).isEmpty();

    one.status.follow(THREE, 4);
    tick(TICK);
    three.answer(renewed(60));

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  /// The leader was deposed before it could confirm its leadership, so the renewal is invalid.
  @Test
  void leaderDeposedWhileItRenews_keepAliveIsAskedOfTheNextOne() {
    keepAlive(LEASE_7);
    two.refuse(LeaseFailure.LEADER_CHANGED);
    assertThat(keptAlive.all).isEmpty();

    one.status.follow(THREE, 4);
    three.status.lead(4);
    tick(TICK);
    three.answer(renewed(50));

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(50));
  }

  @Test
  void leaderSilent_keepAliveIsAskedAgainAfterTheAttemptTimeout_andNotBefore() {
    keepAlive(LEASE_7);
    network.lose();
    tick(Duration.ofMillis(1_999));
    assertThat(network.all).hasSize(1);

    tick(Duration.ofMillis(1));
    tick(TICK);

    assertThat(network.all).hasSize(2);
  }

  @Test
  void ownLeadershipLost_keepAliveIsAskedOfTheNextOne() {
    one.status.lead(4);
    keepAlive(LEASE_7);
    one.status.follow(TWO, 5);
    two.status.lead(5);
    one.member.keepAlives.remove().fail(LeaseFailure.NOT_PRIMARY);
    loop.runAll();

    tick(TICK);
    two.answer(renewed(60));

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void noLeaderForTheRequestTimeout_fails() {
    one.status.loseLeader(3);
    keepAlive(LEASE_7);

    tick(Duration.ofMillis(6_999));
    assertThat(keptAlive.all).isEmpty();
    tick(Duration.ofMillis(1));

    assertThat(keptAlive.all).containsExactly(LeaseFailure.NO_LEADER);
    tick(TICK);
    assertThat(keptAlive.all).hasSize(1);
  }

  @Test
  void leaderSilentForTheRequestTimeout_fails() {
    keepAlive(LEASE_7);
    network.cut(TWO);

    tick(Duration.ofSeconds(7));

    assertThat(keptAlive.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void answerAfterTheRequestTimeout_isNotGiven() {
    one.status.lead(4);
    keepAlive(LEASE_7);
    tick(Duration.ofSeconds(7));

    one.answer(renewed(60));

    assertThat(keptAlive.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void eventLoopMissesTicks_keepAliveIsAskedOnce() {
    one.status.loseLeader(3);
    keepAlive(LEASE_7);
    one.status.follow(TWO, 4);

    lessor.tick(clock.advance(TICK));
    lessor.tick(clock.advance(TICK));
    settle();

    assertThat(two.member.keepAlives).hasSize(1);
  }

  @Test
  void tooManyRequests_nextFails_asDoesOneTheLeaderHasNoRoomFor() {
    keepAlive(LEASE_7);
    two.member.keepAlives.remove().fail(LeaseFailure.TOO_MANY_REQUESTS);
    settle();
    assertThat(keptAlive.all).containsExactly(LeaseFailure.TOO_MANY_REQUESTS);
    keptAlive.all.clear();

    for (int i = 0; i < 4; i++) {
      keepAlive(LEASE_7);
    }

    assertThat(keptAlive.all).containsExactly(LeaseFailure.TOO_MANY_REQUESTS);
  }

  @Test
  void memberStops_waitingRequestsFail_andSoDoLaterOnes() {
    keepAlive(LEASE_7);

    lessor.close();
    keepAlive(LEASE_8);

    assertThat(keptAlive.all).containsExactly(LeaseFailure.STOPPED, LeaseFailure.STOPPED);
  }

  @Test
  void timeToLive_atAFollower_isTheLeaders() {
    lessor.timeToLive(LEASE_7, loop, timeLeft);
    settle();
    two.member.timesToLive.remove().answer(new TimeToLiveResult.Alive(59, 60));
    settle();

    assertThat(timeLeft.all).containsExactly(new TimeToLiveResult.Alive(59, 60));
  }

  @Test
  void timeToLiveOfAMissingLease_atAFollower_isAbsent() {
    lessor.timeToLive(LEASE_7, loop, timeLeft);
    settle();
    two.member.timesToLive.remove().answer(new TimeToLiveResult.NotFound());
    settle();

    assertThat(timeLeft.all).containsExactly(new TimeToLiveResult.NotFound());
  }

  @Test
  void leases_areListedFromTheMembersOwnState() {
    LeaseOutcomes<List<ListedLease>> listed = new LeaseOutcomes<>();

    lessor.leases(loop, listed);
    loop.runAll();

    assertThat(listed.all).containsExactly(List.of(new ListedLease(new LeaseId(99), 0)));
  }

  private static KeepAliveResult renewed(long ttlSeconds) {
    return new KeepAliveResult.Renewed(ttlSeconds);
  }

  private void keepAlive(LeaseId lease) {
    lessor.keepAlive(lease, loop, keptAlive);
    settle();
  }

  private void tick(Duration later) {
    long nowNanos = clock.advance(later);
    lessor.tick(nowNanos);
    one.calls.tick(nowNanos);
    settle();
  }

  private void settle() {
    loop.runAll();
    network.deliver();
    loop.runAll();
  }
}
