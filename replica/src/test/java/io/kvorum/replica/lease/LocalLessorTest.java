package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.FakeRaftStatus;
import io.kvorum.replica.ManualReadBarrier;
import io.kvorum.replica.RecordingLeaseCallback;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import io.kvorum.replica.read.ReadFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
  private final ManualReadBarrier reads = new ManualReadBarrier();
  private final RecordingLeaseCallback<KeepAliveResult> keepAliveResults =
      new RecordingLeaseCallback<>();
  private final RecordingLeaseCallback<TimeToLiveResult> ttlResults =
      new RecordingLeaseCallback<>();
  private final List<Long> awaitedIndexes = new ArrayList<>();
  private ApplyFixture fixture;
  private LocalLessor lessor;

  @BeforeEach
  void setUpLeader() {
    fixture = new ApplyFixture(directory);
    fixture.becomeLeader(3);
    status.becomeLeader(3);
    lessor =
        new LocalLessor(
            fixture.leases,
            fixture.inbox,
            status,
            (index, loop, callback) -> {
              awaitedIndexes.add(index);
              reads.whenReady(loop, Requirement.LEASES, callback);
            });
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void renewal_isAcknowledgedOnceCommittedEntriesAreKnown() {
    grant(60);
    status.becomeLeaderWithLog(3, 42);
    keepAlive();

    fixture.serveRequests();
    assertThat(awaitedIndexes).containsExactly(42L);
    confirm();
    assertThat(keepAliveResults.all).isEmpty();
    fixture.serveRequests();

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.Renewed(60));
    assertThat(reads.pendingCount()).isZero();
  }

  /// Another member applied the revoke and responded to its client before the leader applied it.
  @Test
  void leaseRevokedButNotAppliedLocally_keptAlive_isNotFound() {
    grant(60);
    keepAlive();
    fixture.serveRequests();
    confirm();

    fixture.executeSuccessfully(
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));
    fixture.serveRequests();

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.NotFound());
  }

  @Test
  void leaseDueWhileEntriesAreAwaited_keptAliveBefore_doesNotExpire() {
    grant(10);
    fixture.clock.advance(Duration.ofSeconds(9));
    keepAlive();
    fixture.serveRequests();

    fixture.clock.advance(Duration.ofSeconds(2));
    confirm();
    fixture.serveRequests();

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.Renewed(10));
  }

  @Test
  void unknownLease_isNotFoundOnceCommittedEntriesAreKnown() {
    keepAlive();
    fixture.serveRequests();
    assertThat(keepAliveResults.all).isEmpty();

    confirm();
    assertThat(keepAliveResults.all).isEmpty();
    fixture.serveRequests();

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.NotFound());
    assertThat(reads.pendingCount()).isZero();
  }

  /// Another member applied the grant and responded to its client before the leader applied it.
  @Test
  void leaseGrantedButNotAppliedLocally_keptAlive_isRenewed() {
    keepAlive();
    fixture.serveRequests();
    confirm();

    grant(60);
    fixture.serveRequests();

    assertThat(keepAliveResults.all).containsExactly(new KeepAliveResult.Renewed(60));
  }

  @Test
  void timeToLive_isReadOnceCommittedEntriesAreKnown() {
    grant(60);
    lessor.timeToLive(LEASE_7, fixture.loop, ttlResults);
    fixture.clock.advance(Duration.ofMillis(500));

    confirm();
    fixture.serveRequests();

    assertThat(ttlResults.all).containsExactly(new TimeToLiveResult.Alive(59, 60));
  }

  @Test
  void notLeader_rejectsImmediately() {
    status.becomeFollower(SUCCESSOR, 4);

    keepAlive();
    lessor.timeToLive(LEASE_7, fixture.loop, ttlResults);
    fixture.loop.runAll();

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.NOT_PRIMARY);
    assertThat(ttlResults.all).containsExactly(LeaseFailure.NOT_PRIMARY);
    assertThat(fixture.inbox.takeTasks()).isEmpty();
    assertThat(reads.pendingCount()).isZero();
  }

  @Test
  void renewalFails_errorIsPropagated() {
    grant(10);
    fixture.clock.advance(Duration.ofSeconds(10));
    keepAlive();
    fixture.serveRequests();

    fixture.leases.tick(fixture.clock.advance(Duration.ofSeconds(7)));
    fixture.drainLoops();

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void readFails_errorIsPropagated() {
    for (ReadFailure failure : ReadFailure.values()) {
      lessor.timeToLive(LEASE_7, fixture.loop, ttlResults);
      reads.fail(failure);
    }
    fixture.loop.runAll();

    assertThat(ttlResults.all)
        .containsExactly(
            LeaseFailure.TIMED_OUT,
            LeaseFailure.TIMED_OUT,
            LeaseFailure.NO_LEADER,
            LeaseFailure.TOO_MANY_REQUESTS,
            LeaseFailure.STOPPED);
  }

  @Test
  void applyThreadFullOrStopped_requestFails() {
    for (int i = 0; i < ApplyFixture.INBOX_CAPACITY + 1; i++) {
      keepAlive();
    }
    fixture.loop.runAll();
    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.TOO_MANY_REQUESTS);
    keepAliveResults.all.clear();

    fixture.inbox.close();
    keepAlive();
    fixture.loop.runAll();

    assertThat(keepAliveResults.all).containsExactly(LeaseFailure.STOPPED);
  }

  private void grant(long ttlSeconds) {
    fixture.executeSuccessfully(
        LogCommand.newBuilder()
            .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(ttlSeconds)));
  }

  private void keepAlive() {
    lessor.keepAlive(LEASE_7, fixture.loop, keepAliveResults);
  }

  private void confirm() {
    reads.confirm();
    fixture.loop.runAll();
  }
}
