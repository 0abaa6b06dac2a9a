package io.kvorum.replica.lease;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.LeaseId;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.Checkpoint;
import io.kvorum.replica.proto.command.ExpiredLease;
import io.kvorum.replica.proto.command.LeaseCheckpoints;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the commands that grant, revoke, expire and checkpoint leases (spec/api.md §3.4, raft-B6).
class LeaseCommandsTest {
  private static final LeaseId LEASE_7 = new LeaseId(7);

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

  /// Case 38.
  @Test
  void grants_duplicateIdOrTtlTooLarge_areRejected() {
    LeaseGrantResponse granted = fixture.execute(grant(7, 60), LeaseGrantResponse.class);

    assertThat(granted.getID()).isEqualTo(7);
    assertThat(granted.getTTL()).isEqualTo(60);
    assertThat(fixture.executeRejected(grant(7, 60))).isEqualTo(new Rejection.LeaseExists(LEASE_7));
    assertThat(fixture.executeRejected(grant(7, 9_000_000_001L)))
        .isEqualTo(new Rejection.LeaseTtlTooLarge(9_000_000_001L));
    assertThat(fixture.store.currentRevision()).isEqualTo(1);
  }

  /// Case 37.
  @Test
  void extremeIds_workThroughRestartAndRevoke() {
    for (long id : new long[] {-1, Long.MAX_VALUE, Long.MIN_VALUE}) {
      fixture.execute(grant(id, 60));
      fixture.put("k" + id, "v", id);
    }

    restart();

    for (long id : new long[] {-1, Long.MAX_VALUE, Long.MIN_VALUE}) {
      fixture.executeSuccessfully(revoke(id));
    }
    assertThat(fixture.keys()).isEmpty();
  }

  @Test
  void leaseWithKeys_revoked_deletesThemSortedInOneRevision() {
    fixture.execute(grant(7, 60));
    fixture.put("c", "1", 7);
    fixture.put("a", "1", 7);
    fixture.put("b", "1");

    long revision = fixture.executeSuccessfully(revoke(7)).revision();

    assertThat(revision).isEqualTo(5);
    assertThat(fixture.changes.getLast().changes())
        .extracting(change -> change.keyValue().key().toStringUtf8())
        .containsExactly("a", "c");
    assertThat(fixture.keys()).containsExactly("b");
  }

  /// Case 39.
  @Test
  void leaseWithoutKeys_revoked_isRemovedWithoutNewRevision() {
    fixture.execute(grant(7, 60));

    assertThat(fixture.executeSuccessfully(revoke(7)).revision()).isEqualTo(1);
    assertThat(fixture.executeRejected(revoke(7))).isEqualTo(new Rejection.LeaseNotFound(LEASE_7));
  }

  /// Case 42.
  @Test
  void keysMovedOrDetached_oldLeaseRevokedAfterRestart_survive() {
    fixture.execute(grant(7, 60));
    fixture.execute(grant(8, 60));
    fixture.put("moved", "1", 7);
    fixture.put("moved", "2", 8);
    fixture.put("detached", "1", 7);
    fixture.put("detached", "2");
    fixture.put("kept", "1", 7);

    restart();
    fixture.executeSuccessfully(revoke(7));

    assertThat(fixture.keys()).containsExactly("detached", "moved");
  }

  @Test
  void expiryOfManyLeases_inOneEntry_givesEachItsRevision() {
    fixture.execute(grant(7, 60));
    fixture.execute(grant(8, 60));
    fixture.put("a", "1", 7);
    fixture.put("b", "1", 8);
    long currentRevision = fixture.store.currentRevision();

    fixture.execute(expiry(fixture.term, new long[][] {{7, 1}, {8, 2}}));

    assertThat(fixture.store.currentRevision()).isEqualTo(currentRevision + 2);
    assertThat(fixture.keys()).isEmpty();
  }

  @Test
  void expiryDecidedInAnotherTerm_isIgnored() {
    fixture.execute(grant(7, 60));

    fixture.execute(expiry(fixture.term - 1, new long[][] {{7, 1}}));

    assertThat(fixture.batchApplier.leases().registry().contains(LEASE_7)).isTrue();
  }

  @Test
  void leaseRegranted_expiryOfPreviousGeneration_isIgnored() {
    fixture.execute(grant(7, 60));
    fixture.execute(revoke(7));
    fixture.execute(grant(7, 60));

    fixture.execute(expiry(fixture.term, new long[][] {{7, 1}}));

    assertThat(fixture.batchApplier.leases().registry().contains(LEASE_7)).isTrue();
  }

  @Test
  void checkpoint_restart_keepsRemainingTtl() {
    fixture.execute(grant(7, 60));
    fixture.execute(checkpoint(fixture.term, 1, 40_000));

    restart();

    assertThat(remainingMillis()).isEqualTo(40_000);
    fixture.execute(checkpoint(fixture.term, 1, 0));
    restart();
    assertThat(remainingMillis()).isEqualTo(60_000);
  }

  @Test
  void checkpointOfAnotherTermOrGeneration_isIgnored() {
    fixture.execute(grant(7, 60));

    fixture.execute(checkpoint(fixture.term - 1, 1, 40_000));
    fixture.execute(checkpoint(fixture.term, 2, 40_000));

    assertThat(remainingMillis()).isEqualTo(60_000);
  }

  @Test
  void keyAttached_toTheStore_isListedByLease() {
    fixture.execute(grant(7, 60));
    fixture.put("b", "1", 7);
    fixture.put("a", "1", 7);

    assertThat(fixture.store.attachedKeys(7)).containsExactly(bytes("a"), bytes("b"));
  }

  private long remainingMillis() {
    return fixture.batchApplier.leases().registry().find(LEASE_7).orElseThrow().remainingMillis();
  }

  private void restart() {
    fixture.close();
    fixture = new ApplyFixture(directory);
  }

  private static LogCommand.Builder grant(long id, long ttlSeconds) {
    return LogCommand.newBuilder()
        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds));
  }

  private static LogCommand.Builder revoke(long id) {
    return LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id));
  }

  private static LogCommand.Builder expiry(long term, long[][] leases) {
    var expiry = io.kvorum.replica.proto.command.LeaseExpiry.newBuilder().setTerm(term);
    for (long[] lease : leases) {
      expiry.addLeases(ExpiredLease.newBuilder().setId(lease[0]).setGeneration(lease[1]));
    }
    return LogCommand.newBuilder().setLeaseExpiry(expiry);
  }

  private static LogCommand.Builder checkpoint(long term, long generation, long millis) {
    return LogCommand.newBuilder()
        .setLeaseCheckpoints(
            LeaseCheckpoints.newBuilder()
                .setTerm(term)
                .addCheckpoints(
                    Checkpoint.newBuilder()
                        .setId(7)
                        .setGeneration(generation)
                        .setRemainingMillis(millis)));
  }
}
