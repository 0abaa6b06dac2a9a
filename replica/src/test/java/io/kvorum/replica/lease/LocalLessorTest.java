package io.kvorum.replica.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.HeldReads;
import io.kvorum.replica.LeaseOutcomes;
import io.kvorum.replica.Statuses;
import io.kvorum.replica.apply.Workbench;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads.Need;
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
  private final Statuses status = new Statuses(Workbench.MEMBER_5);
  private final HeldReads reads = new HeldReads();
  private final LeaseOutcomes<KeepAliveResult> keptAlive = new LeaseOutcomes<>();
  private final LeaseOutcomes<TimeToLiveResult> timeLeft = new LeaseOutcomes<>();
  private Workbench bench;
  private LocalLessor lessor;

  @BeforeEach
  void lead() {
    bench = new Workbench(directory);
    bench.becomeLeader(3);
    status.lead(3);
    lessor = new LocalLessor(bench.leases, bench.inbox, status, reads);
  }

  @AfterEach
  void close() {
    bench.close();
  }

  @Test
  void renewed_isAnsweredWhenItIsProvenThatTheMemberLedAfterwards() {
    grant(60);
    keepAlive();
    assertThat(reads.waiting()).as("an earlier leadership confirmation does not count").isZero();

    bench.serveRequests();
    assertThat(reads.need()).isEqualTo(Need.LEASES);
    confirm();
    assertThat(keptAlive.all).isEmpty();
    bench.serveRequests();

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.Renewed(60));
    assertThat(reads.waiting()).isZero();
  }

  /// Another member applied the revoke and responded to its client before the leader applied it.
  @Test
  void leaseRevokedButNotYetHere_keptAlive_isGone() {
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
  void deposedLeader_hasRenewed_doesNotAnswer() {
    grant(60);
    keepAlive();
    bench.serveRequests();

    status.follow(SUCCESSOR, 4);
    confirm();

    assertThat(keptAlive.all).containsExactly(LeaseFailure.LEADER_CHANGED);
  }

  @Test
  void unknownLease_isGoneWhenEverythingCommittedBeforeIsApplied() {
    keepAlive();
    bench.serveRequests();
    assertThat(keptAlive.all).isEmpty();

    confirm();
    assertThat(keptAlive.all).isEmpty();
    bench.serveRequests();

    assertThat(keptAlive.all).containsExactly(new KeepAliveResult.NotFound());
    assertThat(reads.waiting()).isZero();
  }

  /// Another member applied the grant and responded to its client before the leader applied it.
  @Test
  void leaseGrantedButNotAppliedHere_keptAlive_isRenewed() {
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
  void timeToLive_isReadWhenEverythingCommittedBeforeIsApplied() {
    grant(60);
    lessor.timeToLive(LEASE_7, bench.loop, timeLeft);
    bench.clock.advance(Duration.ofMillis(500));

    confirm();
    bench.serveRequests();

    assertThat(timeLeft.all).containsExactly(new TimeToLiveResult.Alive(59, 60));
  }

  @Test
  void notTheLeader_refusesWithoutAsking() {
    status.follow(SUCCESSOR, 4);

    keepAlive();
    lessor.timeToLive(LEASE_7, bench.loop, timeLeft);
    bench.loop.runAll();

    assertThat(keptAlive.all).containsExactly(LeaseFailure.NOT_PRIMARY);
    assertThat(timeLeft.all).containsExactly(LeaseFailure.NOT_PRIMARY);
    assertThat(bench.inbox.takeTasks()).isEmpty();
    assertThat(reads.waiting()).isZero();
  }

  @Test
  void renewalFails_reasonIsPassedOn() {
    grant(10);
    bench.clock.advance(Duration.ofSeconds(10));
    keepAlive();
    bench.serveRequests();

    bench.leases.tick(bench.clock.advance(Duration.ofSeconds(7)));
    bench.settle();

    assertThat(keptAlive.all).containsExactly(LeaseFailure.TIMED_OUT);
  }

  @Test
  void readFails_reasonIsPassedOn() {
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
  void threadHasNoRoomOrHasEnded_requestFails() {
    LeaseOutcomes<List<ListedLease>> listed = new LeaseOutcomes<>();
    for (int i = 0; i < Workbench.INBOX_REQUESTS + 1; i++) {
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
