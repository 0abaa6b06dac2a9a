package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.LeaseOutcomes;
import io.kvorum.replica.ManualReadGate;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import io.kvorum.replica.read.ReadFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests when a member can respond to lease requests. It starts as the leader of term 3.
class LocalLessorTest {
  private static final LeaseId LEASE_7 = new LeaseId(7);
  private static final MemberId SUCCESSOR = new MemberId(2);

  @TempDir Path directory;
  private final FakeRaftStatus status = new FakeRaftStatus(ApplyFixture.MEMBER_5);
  private final ManualReadGate reads = new ManualReadGate();
  private final LeaseOutcomes<KeepAliveResult> keptAlive = new LeaseOutcomes<>();
  private final LeaseOutcomes<TimeToLiveResult> timeLeft = new LeaseOutcomes<>();
  private ApplyFixture bench;
  private LocalLessor lessor;

  @BeforeEach
  void lead() {
    bench = new ApplyFixture(directory);
    bench.becomeLeader(3);
    status.lead(3);
    lessor = new LocalLessor(bench.leases, bench.inbox, status, reads);
  }

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  void renewal_isAcknowledgedAfterLeadershipIsConfirmed() {
    grant(60);
    keepAlive();
    assertThat(reads.pendingCount())
        .as("an earlier leadership confirmation does not count")
        .isZero();

    bench.serveRequests();
    assertThat(reads.requirement()).isEqualTo(Requirement.LEASES);
    confirm();
    assertThat(keptAlive.all).isEmpty();
    bench.serveRequests();

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(60));
    assertThat(reads.pendingCount()).isZero();
  }

  /// Another member applied the revoke and responded to its client before the leader applied it.
  @Test
  void leaseRevokedButNotAppliedLocally_keptAlive_isGone() {
    grant(60);
    keepAlive();
    bench.serveRequests();
    confirm();

    bench.applied(LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));
    bench.serveRequests();

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.NotFound());
  }

  /// The next leader does not know about this renewal, so it must not be acknowledged.
  @Test
  void deposedLeader_renewed_doesNotAcknowledge() {
    grant(60);
    keepAlive();
    bench.serveRequests();

    status.follow(SUCCESSOR, 4);
    confirm();

    assertThat(keptAlive.all).containsExactly(LeaseFailure.LEADER_CHANGED);
  }

  @Test
  void unknownLease_isGoneOnceReadIndexIsApplied() {
    keepAlive();
    bench.serveRequests();
    assertThat(keptAlive.all).isEmpty();

    confirm();
    assertThat(keptAlive.all).isEmpty();
    bench.serveRequests();

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.NotFound());
    assertThat(reads.pendingCount()).isZero();
  }

  /// Another member applied the grant and responded to its client before the leader applied it.
  @Test
  void leaseGrantedButNotAppliedLocally_keptAlive_isRenewed() {
    keepAlive();
    bench.serveRequests();
    confirm();

    grant(60);
    bench.serveRequests();
    assertThat(keptAlive.all).as("leadership is not confirmed for the latest renewal").isEmpty();
    confirm();

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void timeToLive_isReadOnceReadIndexIsApplied() {
    grant(60);
    lessor.timeToLive(LEASE_7, bench.loop, timeLeft);
    bench.clock.advance(Duration.ofMillis(500));

    confirm();
    bench.serveRequests();

    assertThat(timeLeft.all).containsExactly(new TimeToLiveResult.Alive(59, 60));
  }

  @Test
  void notLeader_rejectsImmediately() {
    status.follow(SUCCESSOR, 4);

    keepAlive();
    lessor.timeToLive(LEASE_7, bench.loop, timeLeft);
    bench.loop.runAll();

    assertThat(keptAlive.all).containsExactly(LeaseFailure.NOT_PRIMARY);
    assertThat(timeLeft.all).containsExactly(LeaseFailure.NOT_PRIMARY);
    assertThat(bench.inbox.takeTasks()).isEmpty();
    assertThat(reads.pendingCount()).isZero();
  }

  @Test
  void renewalFails_errorIsPropagated() {
    grant(10);
    bench.clock.advance(Duration.ofSeconds(10));
    keepAlive();
    bench.serveRequests();

    bench.leases.tick(bench.clock.advance(Duration.ofSeconds(7)));
    bench.drainLoops();

    assertThat(keptAlive.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void readFails_errorIsPropagated() {
    for (ReadFailure failure : ReadFailure.values()) {
      lessor.timeToLive(LEASE_7, bench.loop, timeLeft);
      reads.fail(failure);
    }
    bench.loop.runAll();

    assertThat(timeLeft.all)
        .containsExactly(
            LeaseFailure.TIMED_OUT,
            LeaseFailure.LEADER_CHANGED,
            LeaseFailure.TOO_MANY_REQUESTS,
            LeaseFailure.STOPPED);
  }

  @Test
  void applyThreadFullOrStopped_requestFails() {
    LeaseOutcomes<List<ListedLease>> listed = new LeaseOutcomes<>();
    for (int i = 0; i < ApplyFixture.INBOX_REQUESTS + 1; i++) {
      lessor.leases(bench.loop, listed);
    }
    bench.loop.runAll();
    assertThat(listed.all).containsExactly(LeaseFailure.TOO_MANY_REQUESTS);
    listed.all.clear();

    bench.inbox.close();
    lessor.leases(bench.loop, listed);
    bench.loop.runAll();

    assertThat(listed.all).containsExactly(LeaseFailure.STOPPED);
  }

  private void grant(long ttlSeconds) {
    bench.applied(
        LogCommand.newBuilder()
            .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(ttlSeconds)));
  }

  private void keepAlive() {
    lessor.keepAlive(LEASE_7, bench.loop, keptAlive);
  }

  private void confirm() {
    reads.confirm();
    bench.loop.runAll();
  }
}
