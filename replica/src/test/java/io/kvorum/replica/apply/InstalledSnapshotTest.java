package io.kvorum.replica.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.replica.RecordingLeaseCallback;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAttributes;
import io.kvorum.replica.state.ClusterState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a member's behavior after it installs another member's snapshot.
class InstalledSnapshotTest {
  @TempDir private Path directory;
  private ApplyFixture ahead;
  private ApplyFixture behind;

  @BeforeEach
  void open() {
    ahead = new ApplyFixture(directory.resolve("ahead"));
    behind = new ApplyFixture(directory.resolve("behind"));
    for (ApplyFixture member : List.of(ahead, behind)) {
      member.execute(grant(8));
      member.put("old", "1", 8);
    }
  }

  @AfterEach
  void close() {
    ahead.close();
    behind.close();
  }

  private void install() {
    behind.install(ahead, directory.resolve("checkpoint"));
  }

  private static LogCommand.Builder grant(long id) {
    return LogCommand.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60));
  }

  private static LogCommand.Builder revoke(long lease) {
    return LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease));
  }

  private static LogCommand.Builder put(String key) {
    return LogCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(ApplyFixture.bytes(key)));
  }

  @Test
  void snapshotInstalled_replacesLeases() {
    ahead.execute(revoke(8));
    ahead.execute(grant(7));

    install();

    assertThat(behind.store.leases()).map(LeaseRecord::id).containsExactly(7L);
    assertThat(behind.keys()).isEmpty();
    assertThat(behind.executeRejected(grant(7))).isInstanceOf(Rejection.LeaseExists.class);
    assertThat(behind.executeRejected(revoke(8))).isInstanceOf(Rejection.LeaseNotFound.class);
    assertThat(behind.put("new", "2", 7)).isEqualTo(ahead.store.currentRevision() + 1);
  }

  @Test
  void snapshotInstalled_publishesAndEnforcesItsMetadata() {
    ahead.execute(
        LogCommand.newBuilder()
            .setMemberAttributes(MemberAttributes.newBuilder().setMemberId(5).setName("five")));
    ahead.execute(
        LogCommand.newBuilder()
            .setAlarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                    .setMemberID(5)
                    .setAlarm(AlarmType.NOSPACE)));

    install();

    ClusterState state = behind.batchApplier.clusterState();
    assertThat(state.membership().getMembers(0).getName()).isEqualTo("five");
    assertThat(state.alarms().isActive(AlarmType.NOSPACE)).isTrue();
    assertThat(behind.listener.all)
        .contains(new RecordingApplyListener.Notification.Membership(state));
    assertThat(behind.appliedIndex.get()).isEqualTo(ahead.appliedIndex.get());
    assertThat(behind.executeRejected(put("more"))).isInstanceOf(Rejection.NoSpace.class);
  }

  @Test
  void inFlightProposals_snapshotInstalled_haveUnknownOutcomeUnlessParked() {
    ApplyFixture.Outcome submitted = behind.propose(put("sent"));
    ApplyFixture.Outcome parked = behind.propose(put("parked"));
    behind.proposalTracker.onRejected(behind.lastToken, ProposalRejection.NO_LEADER);
    ahead.put("a", "1");

    install();

    assertThat(submitted.events).containsExactly(new ProposalFailure.SupersededBySnapshot());
    assertThat(parked.events).isEmpty();
  }

  @Test
  void staleLeader_snapshotInstalled_confirmsNoLease() {
    behind.becomeLeader(4);
    behind.clock.advance(Duration.ofSeconds(61)); // the lease has expired
    RecordingLeaseCallback<KeepAliveResult> outcomes = new RecordingLeaseCallback<>();
    behind.leases.keepAlive(new LeaseId(8), behind.loop, outcomes, behind.clock.getAsLong());
    ahead.put("a", "1");
    ahead.put("b", "1");
    ahead.term = 5;
    ahead.put("c", "1");

    install();

    assertThat(outcomes.all).containsExactly(LeaseFailure.NOT_PRIMARY);
  }
}
