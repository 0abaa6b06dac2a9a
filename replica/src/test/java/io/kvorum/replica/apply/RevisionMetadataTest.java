package io.kvorum.replica.apply;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RevisionMetadata.Cause;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Follows a command's time, principal and cause from the proposer to the store (mvcc-T1).
class RevisionMetadataTest {
  private static final Principal ALICE = new Principal.User("alice", 1);

  @TempDir Path directory;
  private ApplyFixture fixture;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void writesOfDifferentPrincipals_applied_recordWhoAndWhen() {
    fixture.put("a", "1");
    assertLatestRevision("", Cause.REQUEST);

    fixture.now = fixture.now.plusSeconds(3);
    fixture.principal = ALICE;
    fixture.executeSuccessfully(LogCommand.newBuilder().setDeleteRange(delete("a")));
    assertLatestRevision("alice", Cause.REQUEST);

    fixture.put("b", "1");
    fixture.principal = Principal.MEMBER;
    RequestOp.Builder op = RequestOp.newBuilder().setRequestDeleteRange(delete("b"));
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setTxn(TxnRequest.newBuilder().addSuccess(op)));
    assertLatestRevision("", Cause.INTERNAL);
  }

  @Test
  void leaseWithKey_revokedByClient_isNotAnExpiry() {
    putWithLease(7);

    fixture.principal = ALICE;
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));

    assertLatestRevision("alice", Cause.REQUEST);
  }

  @Test
  void leaseWithKey_expires_recordsTheExpiry() {
    fixture.becomeLeader(4);
    putWithLease(7);

    fixture.now = fixture.now.plusSeconds(70);
    for (int second = 0; second < 70; second++) {
      fixture.tick(Duration.ofSeconds(1));
    }

    assertThat(fixture.keys()).isEmpty();
    assertLatestRevision("", Cause.LEASE_EXPIRY);
  }

  @Test
  void clockSlightlyBehind_afterRestart_timeDoesNotDecrease() {
    Instant first = fixture.now;
    fixture.put("a", "1");
    fixture.close();
    fixture = new ApplyFixture(directory);

    fixture.now = first.minusSeconds(5);
    fixture.put("a", "2");

    assertThat(latestRevision().timeMillis()).isEqualTo(first.toEpochMilli());
  }

  @Test
  void oneWriteWithAFastClock_laterWrites_keepTheirOwnTimes() {
    Instant correct = fixture.now;
    fixture.now = correct.plus(Duration.ofHours(8));
    fixture.put("a", "1");
    fixture.now = correct;
    fixture.put("a", "2");
    fixture.close();
    fixture = new ApplyFixture(directory);

    assertThat(latestRevision().timeMillis()).isEqualTo(correct.toEpochMilli());
    try (ReadTxn txn = fixture.store.read()) {
      assertThat(txn.timeDecreaseRevision()).isEqualTo(txn.currentRevision());
    }
  }

  @Test
  void clockBeforeTheEpoch_write_recordsTheEpoch() {
    fixture.now = Instant.ofEpochSecond(-5);
    fixture.put("a", "1");

    assertThat(latestRevision().timeMillis()).isZero();
  }

  private void putWithLease(long id) {
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60)));
    fixture.put("a", "1", id);
  }

  private static DeleteRangeRequest delete(String key) {
    return DeleteRangeRequest.newBuilder().setKey(bytes(key)).build();
  }

  private void assertLatestRevision(String user, Cause cause) {
    assertThat(latestRevision())
        .isEqualTo(new RevisionMetadata(fixture.now.toEpochMilli(), user, cause));
  }

  private RevisionMetadata latestRevision() {
    try (ReadTxn txn = fixture.store.read()) {
      return txn.metadata(txn.currentRevision()).orElseThrow();
    }
  }
}
