package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.replica.LeaseOutcomes;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how a leader renews and expires leases (spec/api.md §3.4), using a manual clock.
class LeaseRequestHandlerTest {
  private static final LeaseId LEASE_7 = new LeaseId(7);

  @TempDir Path directory;
  private ApplyFixture bench;

  @BeforeEach
  void open() {
    bench = new ApplyFixture(directory);
    bench.becomeLeader(3);
  }

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  void lease_expired_isRevokedWithItsKeysOnNextTick() {
    grant(7, 10);
    bench.put("a", "1", 7);

    bench.tick(Duration.ofMillis(9_999));
    assertThat(bench.keys()).containsExactly("a");
    bench.tick(Duration.ofMillis(1));

    assertThat(bench.keys()).isEmpty();
    assertThat(bench.batches.leases().all().size()).isZero();
  }

  @Test
  void lease_keptAlive_survivesWithoutLogEntries() {
    grant(7, 10);
    bench.put("a", "1", 7);
    int logged = bench.log.size();

    for (int i = 0; i < 30; i++) {
      assertThat(keepAlive(LEASE_7).all).containsExactly(new KeepAliveResult.Renewed(10));
      bench.tick(Duration.ofSeconds(3));
    }

    assertThat(bench.keys()).containsExactly("a");
    assertThat(bench.log).hasSize(logged);
  }

  /// Case 39.
  @Test
  void missingLease_keepAliveIsGone_timeToLiveIsAbsent() {
    assertThat(keepAlive(LEASE_7).all).containsExactly(new KeepAliveResult.NotFound());
    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.NotFound());
  }

  @Test
  void expiredLease_keptAliveBeforeItsRevoke_waitsAndIsGone() {
    grant(7, 10);
    bench.clock.advance(Duration.ofSeconds(10));

    LeaseOutcomes<KeepAliveResult> response = keepAlive(LEASE_7);
    assertThat(response.all).isEmpty();
    bench.tick(Duration.ofMillis(500));

    assertThat(response.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void expiredLease_revokeNeverApplied_keepAliveTimesOut() {
    grant(7, 10);
    bench.clock.advance(Duration.ofSeconds(10));
    LeaseOutcomes<KeepAliveResult> response = keepAlive(LEASE_7);

    bench.leases.tick(bench.clock.advance(Duration.ofSeconds(7)));
    bench.drainLoops();

    assertThat(response.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void timeToLive_returnsTruncatedRemainingTtl() {
    grant(7, 10);
    bench.clock.advance(Duration.ofMillis(2_500));

    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.Alive(7, 10));
  }

  @Test
  void idleLease_restart_keepsRemainingTtl() {
    grant(7, 100);
    bench.tick(Duration.ofSeconds(10));
    bench.tick(Duration.ofSeconds(10));

    restart();

    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.Alive(81, 100));
  }

  @Test
  void checkpointedLease_keptAlive_respondsOnlyAfterClearIsApplied() {
    grant(7, 100);
    bench.tick(Duration.ofSeconds(10));

    LeaseOutcomes<KeepAliveResult> first = keepAlive(LEASE_7);
    LeaseOutcomes<KeepAliveResult> second = keepAlive(LEASE_7);
    assertThat(first.all).isEmpty();
    bench.applyAll();

    assertThat(first.all).containsExactly(new KeepAliveResult.Renewed(100));
    assertThat(second.all).containsExactly(new KeepAliveResult.Renewed(100));
    restart();
    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.Alive(101, 100));
  }

  @Test
  void manyCheckpointedLeases_keptAliveTogether_areClearedByOneEntry() {
    grant(7, 100);
    grant(8, 100);
    bench.tick(Duration.ofSeconds(10));
    int logged = bench.log.size();

    bench.leases.keepAlive(LEASE_7, bench.loop, new LeaseOutcomes<>(), now());
    bench.leases.keepAlive(new LeaseId(8), bench.loop, new LeaseOutcomes<>(), now());
    bench.drainLoops();

    assertThat(bench.log).hasSize(logged + 1);
    LogCommand clear = CommandCodec.decode(bench.log.getLast().payload());
    assertThat(clear.getLeaseCheckpoints().getCheckpointsCount()).isEqualTo(2);
  }

  @Test
  void clearOfUnknownOutcome_keepAliveFails_andTheNextOneClearsAgain() {
    grant(7, 100);
    bench.tick(Duration.ofSeconds(10));
    LeaseOutcomes<KeepAliveResult> first = keepAlive(LEASE_7);

    bench.proposalTracker.tick(bench.clock.advance(Duration.ofSeconds(7)));
    bench.drainLoops();
    assertThat(first.all).containsExactly(LeaseFailure.TIMED_OUT);
    LeaseOutcomes<KeepAliveResult> second = keepAlive(LEASE_7);
    assertThat(second.all).isEmpty();
    bench.applyAll();

    assertThat(second.all).containsExactly(new KeepAliveResult.Renewed(100));
  }

  @Test
  void revokedWhileClearIsInFlight_keepAliveIsGone() {
    grant(7, 100);
    bench.tick(Duration.ofSeconds(10));
    bench.propose(LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));
    LeaseOutcomes<KeepAliveResult> response = keepAlive(LEASE_7);

    bench.applyAll();

    assertThat(response.all).containsExactly(new KeepAliveResult.NotFound());
  }

  /// Case 41.
  @Test
  void leadershipRegained_leaseGetsFullTtlPlusGrace() {
    grant(7, 10);
    bench.put("a", "1", 7);
    bench.clock.advance(Duration.ofSeconds(9));
    bench.follow(4);
    bench.clock.advance(Duration.ofSeconds(60));
    bench.becomeLeader(5);

    bench.tick(Duration.ofMillis(10_999));
    assertThat(bench.keys()).containsExactly("a");
    bench.tick(Duration.ofMillis(1));

    assertThat(bench.keys()).isEmpty();
  }

  @Test
  void follower_neitherExpiresLeasesNorServesRequests() {
    grant(7, 10);
    bench.put("a", "1", 7);
    bench.follow(4);

    bench.tick(Duration.ofHours(1));

    assertThat(bench.keys()).containsExactly("a");
    assertThat(keepAlive(LEASE_7).all).containsExactly(LeaseFailure.NOT_PRIMARY);
  }

  @Test
  void leadershipLost_waitingKeepAliveFails_andItsExpiryIsIgnored() {
    grant(7, 10);
    bench.clock.advance(Duration.ofSeconds(10));
    LeaseOutcomes<KeepAliveResult> response = keepAlive(LEASE_7);
    bench.leases.tick(bench.clock.advance(Duration.ofMillis(500)));

    bench.follow(4);
    bench.drainLoops();

    assertThat(response.all).containsExactly(LeaseFailure.NOT_PRIMARY);
  }

  @Test
  void noLeaderYet_requestWaitsForOne() {
    bench.close();
    bench = new ApplyFixture(directory);
    LeaseOutcomes<KeepAliveResult> response = keepAlive(LEASE_7);
    assertThat(response.all).isEmpty();

    bench.becomeLeader(4);
    bench.drainLoops();

    assertThat(response.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void noLeaderElected_requestTimesOut() {
    bench.close();
    bench = new ApplyFixture(directory);
    LeaseOutcomes<KeepAliveResult> response = keepAlive(LEASE_7);

    bench.leases.tick(bench.clock.advance(Duration.ofSeconds(7)));
    bench.drainLoops();

    assertThat(response.all).containsExactly(LeaseFailure.NO_LEADER);
  }

  @Test
  void manyLeases_expire_inBoundedEntries() {
    for (int id = 1; id <= 1_200; id++) {
      bench.propose(grantOf(id, 10));
    }
    bench.applyAll();

    bench.tick(Duration.ofSeconds(10));

    assertThat(bench.batches.leases().all().size()).isEqualTo(700);
    bench.tick(Duration.ofMillis(500));
    bench.tick(Duration.ofMillis(500));
    assertThat(bench.batches.leases().all().size()).isZero();
  }

  @Test
  void memberStops_waitingRequestsFail() {
    grant(7, 10);
    bench.clock.advance(Duration.ofSeconds(10));
    LeaseOutcomes<KeepAliveResult> response = keepAlive(LEASE_7);

    bench.leases.close();
    bench.loop.runAll();

    assertThat(response.all).containsExactly(LeaseFailure.STOPPED);
  }

  @Test
  void leases_listed_byRemainingTtlOnLeader_byIdElsewhere() {
    grant(7, 100);
    grant(8, 10);

    assertThat(bench.leases.list().stream().sorted().map(ListedLease::id))
        .containsExactly(new LeaseId(8), LEASE_7);
    bench.follow(4);
    assertThat(bench.leases.list().stream().sorted().map(ListedLease::id))
        .containsExactly(LEASE_7, new LeaseId(8));
  }

  private void restart() {
    bench.close();
    bench = new ApplyFixture(directory);
    bench.becomeLeader(9);
  }

  private void grant(long id, long ttlSeconds) {
    bench.applied(grantOf(id, ttlSeconds));
  }

  private static LogCommand.Builder grantOf(long id, long ttlSeconds) {
    return LogCommand.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds));
  }

  private LeaseOutcomes<KeepAliveResult> keepAlive(LeaseId lease) {
    LeaseOutcomes<KeepAliveResult> outcomes = new LeaseOutcomes<>();
    bench.leases.keepAlive(lease, bench.loop, outcomes, now());
    bench.drainLoops();
    return outcomes;
  }

  private LeaseOutcomes<TimeToLiveResult> timeToLive(LeaseId lease) {
    LeaseOutcomes<TimeToLiveResult> outcomes = new LeaseOutcomes<>();
    bench.leases.timeToLive(lease, bench.loop, outcomes, now());
    bench.drainLoops();
    return outcomes;
  }

  private long now() {
    return bench.clock.getAsLong();
  }
}
