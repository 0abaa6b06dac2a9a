package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.RecordingLeaseCallback;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how a leader renews and expires leases (spec/api.md §3.4), using a manual clock.
class LeaseRequestHandlerTest {
  private static final LeaseId LEASE_7 = new LeaseId(7);

  @TempDir Path directory;
  private ApplyFixture fixture;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
    fixture.becomeLeader(3);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void lease_expired_isRevokedWithItsKeysOnNextTick() {
    grant(7, 10);
    fixture.put("a", "1", 7);

    fixture.tick(Duration.ofMillis(9_999));
    assertThat(fixture.keys()).containsExactly("a");
    fixture.tick(Duration.ofMillis(1));

    assertThat(fixture.keys()).isEmpty();
    assertThat(fixture.batchApplier.leases().registry().size()).isZero();
  }

  @Test
  void leasesWithManyKeys_expireTogether_areRevokedWholeWithOtherWritesInBetween() {
    int[] keyCounts = {3_000, 1_000, 5_000, 100};
    for (int i = 0; i < keyCounts.length; i++) {
      grant(1 + i, 10 + i);
      attachKeys(1 + i, keyCounts[i]);
    }
    long revision = fixture.store.currentRevision();
    List<Long> remainingKeys = new ArrayList<>();

    fixture.leases.tick(fixture.clock.advance(Duration.ofSeconds(20)));
    for (int round = 0; round < 3; round++) {
      fixture.leases.tick(fixture.clock.advance(Duration.ofMillis(500)));
      fixture.put("other", "1");
      remainingKeys.add(fixture.store.liveKeyCount() - 1);
    }

    assertThat(remainingKeys).containsExactly(5_100L, 100L, 0L);
    assertThat(fixture.store.currentRevision()).isEqualTo(revision + keyCounts.length + 3);
  }

  @Test
  void leasesWithManyKeysExpire_leadershipIsLost_noMoreAreProposed() {
    for (int lease = 1; lease <= 2; lease++) {
      grant(lease, 10);
      attachKeys(lease, 3_000);
    }
    fixture.leases.tick(fixture.clock.advance(Duration.ofSeconds(10)));
    int logged = fixture.log.size();

    fixture.becomeFollower(4);
    fixture.applyAll();

    assertThat(fixture.log).hasSize(logged);
    assertThat(fixture.store.leaseCount()).isEqualTo(1);
  }

  private void attachKeys(long lease, int count) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < count; i++) {
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(ApplyFixture.bytes(lease + "/" + i))
          .setLease(lease);
    }
    fixture.executeSuccessfully(LogCommand.newBuilder().setTxn(txn));
  }

  @Test
  void lease_keptAlive_survivesWithoutLogEntries() {
    grant(7, 10);
    fixture.put("a", "1", 7);
    int logged = fixture.log.size();

    for (int i = 0; i < 30; i++) {
      assertThat(keepAlive(LEASE_7).all).containsExactly(new KeepAliveResult.Renewed(10));
      fixture.tick(Duration.ofSeconds(3));
    }

    assertThat(fixture.keys()).containsExactly("a");
    assertThat(fixture.log).hasSize(logged);
  }

  /// Case 39.
  @Test
  void missingLease_keepAliveIsNotFound_timeToLiveIsAbsent() {
    assertThat(keepAlive(LEASE_7).all).containsExactly(new KeepAliveResult.NotFound());
    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.NotFound());
  }

  @Test
  void expiredLease_keptAliveBeforeRevoke_waitsThenIsNotFound() {
    grant(7, 10);
    fixture.clock.advance(Duration.ofSeconds(10));

    RecordingLeaseCallback<KeepAliveResult> response = keepAlive(LEASE_7);
    assertThat(response.all).isEmpty();
    fixture.tick(Duration.ofMillis(500));

    assertThat(response.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void expiredLease_revokeNeverApplied_keepAliveTimesOut() {
    grant(7, 10);
    fixture.clock.advance(Duration.ofSeconds(10));
    RecordingLeaseCallback<KeepAliveResult> response = keepAlive(LEASE_7);

    fixture.leases.tick(fixture.clock.advance(Duration.ofSeconds(7)));
    fixture.drainLoops();

    assertThat(response.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void timeToLive_returnsTruncatedRemainingTtl() {
    grant(7, 10);
    fixture.clock.advance(Duration.ofMillis(2_500));

    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.Alive(7, 10));
  }

  @Test
  void idleLease_restart_keepsRemainingTtl() {
    grant(7, 100);
    fixture.tick(Duration.ofSeconds(10));
    fixture.tick(Duration.ofSeconds(10));

    restart();

    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.Alive(81, 100));
  }

  @Test
  void checkpointedLease_keptAlive_respondsOnlyAfterClearIsApplied() {
    grant(7, 100);
    fixture.tick(Duration.ofSeconds(10));

    RecordingLeaseCallback<KeepAliveResult> first = keepAlive(LEASE_7);
    RecordingLeaseCallback<KeepAliveResult> second = keepAlive(LEASE_7);
    assertThat(first.all).isEmpty();
    fixture.applyAll();

    assertThat(first.all).containsExactly(new KeepAliveResult.Renewed(100));
    assertThat(second.all).containsExactly(new KeepAliveResult.Renewed(100));
    restart();
    assertThat(timeToLive(LEASE_7).all).containsExactly(new TimeToLiveResult.Alive(101, 100));
  }

  @Test
  void manyCheckpointedLeases_keptAliveTogether_areClearedByOneEntry() {
    grant(7, 100);
    grant(8, 100);
    fixture.tick(Duration.ofSeconds(10));
    int logged = fixture.log.size();

    fixture.leases.keepAlive(LEASE_7, fixture.loop, new RecordingLeaseCallback<>(), now());
    fixture.leases.keepAlive(new LeaseId(8), fixture.loop, new RecordingLeaseCallback<>(), now());
    fixture.drainLoops();

    assertThat(fixture.log).hasSize(logged + 1);
    LogCommand clear = CommandCodec.decode(fixture.log.getLast().payload());
    assertThat(clear.getLeaseCheckpoints().getCheckpointsCount()).isEqualTo(2);
  }

  @Test
  void indeterminateClear_keepAliveFails_andNextOneClearsAgain() {
    grant(7, 100);
    fixture.tick(Duration.ofSeconds(10));
    RecordingLeaseCallback<KeepAliveResult> first = keepAlive(LEASE_7);

    fixture.proposalTracker.tick(fixture.clock.advance(Duration.ofSeconds(7)));
    fixture.drainLoops();
    assertThat(first.all).containsExactly(LeaseFailure.TIMED_OUT);
    RecordingLeaseCallback<KeepAliveResult> second = keepAlive(LEASE_7);
    assertThat(second.all).isEmpty();
    fixture.applyAll();

    assertThat(second.all).containsExactly(new KeepAliveResult.Renewed(100));
  }

  @Test
  void revokedWhileClearIsInFlight_keepAliveIsNotFound() {
    grant(7, 100);
    fixture.tick(Duration.ofSeconds(10));
    fixture.propose(
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));
    RecordingLeaseCallback<KeepAliveResult> response = keepAlive(LEASE_7);

    fixture.applyAll();

    assertThat(response.all).containsExactly(new KeepAliveResult.NotFound());
  }

  /// Case 41.
  @Test
  void leadershipRegained_leaseGetsFullTtlPlusGrace() {
    grant(7, 10);
    fixture.put("a", "1", 7);
    fixture.clock.advance(Duration.ofSeconds(9));
    fixture.becomeFollower(4);
    fixture.clock.advance(Duration.ofSeconds(60));
    fixture.becomeLeader(5);

    fixture.tick(Duration.ofMillis(10_999));
    assertThat(fixture.keys()).containsExactly("a");
    fixture.tick(Duration.ofMillis(1));

    assertThat(fixture.keys()).isEmpty();
  }

  @Test
  void follower_neitherExpiresLeasesNorServesRequests() {
    grant(7, 10);
    fixture.put("a", "1", 7);
    fixture.becomeFollower(4);

    fixture.tick(Duration.ofHours(1));

    assertThat(fixture.keys()).containsExactly("a");
    assertThat(keepAlive(LEASE_7).all).containsExactly(LeaseFailure.NOT_PRIMARY);
  }

  @Test
  void leadershipLost_waitingKeepAliveFails_andItsExpiryIsIgnored() {
    grant(7, 10);
    fixture.clock.advance(Duration.ofSeconds(10));
    RecordingLeaseCallback<KeepAliveResult> response = keepAlive(LEASE_7);
    fixture.leases.tick(fixture.clock.advance(Duration.ofMillis(500)));

    fixture.becomeFollower(4);
    fixture.drainLoops();

    assertThat(response.all).containsExactly(LeaseFailure.NOT_PRIMARY);
  }

  @Test
  void noLeaderYet_requestWaitsForOne() {
    fixture.close();
    fixture = new ApplyFixture(directory);
    RecordingLeaseCallback<KeepAliveResult> response = keepAlive(LEASE_7);
    assertThat(response.all).isEmpty();

    fixture.becomeLeader(4);
    fixture.drainLoops();

    assertThat(response.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void noLeaderElected_requestTimesOut() {
    fixture.close();
    fixture = new ApplyFixture(directory);
    RecordingLeaseCallback<KeepAliveResult> response = keepAlive(LEASE_7);

    fixture.leases.tick(fixture.clock.advance(Duration.ofSeconds(7)));
    fixture.drainLoops();

    assertThat(response.all).containsExactly(LeaseFailure.NO_LEADER);
  }

  @Test
  void manyLeases_expire_inBoundedEntries() {
    for (int id = 1; id <= 1_200; id++) {
      fixture.propose(grantOf(id, 10));
    }
    fixture.applyAll();

    fixture.tick(Duration.ofSeconds(10));

    assertThat(fixture.batchApplier.leases().registry().size()).isEqualTo(700);
    fixture.tick(Duration.ofMillis(500));
    fixture.tick(Duration.ofMillis(500));
    assertThat(fixture.batchApplier.leases().registry().size()).isZero();
  }

  @Test
  void memberStops_waitingRequestsFail() {
    grant(7, 10);
    fixture.clock.advance(Duration.ofSeconds(10));
    RecordingLeaseCallback<KeepAliveResult> response = keepAlive(LEASE_7);

    fixture.leases.close();
    fixture.loop.runAll();

    assertThat(response.all).containsExactly(LeaseFailure.STOPPED);
  }

  private void restart() {
    fixture.close();
    fixture = new ApplyFixture(directory);
    fixture.becomeLeader(9);
  }

  private void grant(long id, long ttlSeconds) {
    fixture.executeSuccessfully(grantOf(id, ttlSeconds));
  }

  private static LogCommand.Builder grantOf(long id, long ttlSeconds) {
    return LogCommand.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds));
  }

  private RecordingLeaseCallback<KeepAliveResult> keepAlive(LeaseId lease) {
    RecordingLeaseCallback<KeepAliveResult> outcomes = new RecordingLeaseCallback<>();
    fixture.leases.keepAlive(lease, fixture.loop, outcomes, now());
    fixture.drainLoops();
    return outcomes;
  }

  private RecordingLeaseCallback<TimeToLiveResult> timeToLive(LeaseId lease) {
    RecordingLeaseCallback<TimeToLiveResult> outcomes = new RecordingLeaseCallback<>();
    fixture.leases.timeToLive(lease, fixture.loop, outcomes, now());
    fixture.drainLoops();
    return outcomes;
  }

  private long now() {
    return fixture.clock.getAsLong();
  }
}
