package io.kvorum.replica.kv;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Rejection.RevisionBounds;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests Put, DeleteRange and Compact against spec/api.md §3.1. The comments cite cases of
/// spec/api.md §8 by number.
class KvCommandsTest {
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

  /// Case 1.
  @Test
  void freshStore_firstPut_isRevisionTwo() {
    assertThat(fixture.store.currentRevision()).isEqualTo(1);

    long revision = fixture.put("a", "x");

    assertThat(revision).isEqualTo(2);
    assertThat(fixture.get("a")).contains(new StoredKeyValue(bytes("a"), bytes("x"), 2, 2, 1, 0));
  }

  @Test
  void existingKey_putAgain_keepsCreateRevisionAndIncrementsVersion() {
    fixture.put("a", "x");

    fixture.put("a", "x");

    assertThat(fixture.get("a")).contains(new StoredKeyValue(bytes("a"), bytes("x"), 2, 3, 2, 0));
  }

  /// Case 15.
  @Test
  void emptyValueReplaced_withPrevKv_isPresentAndEmpty() {
    fixture.put("a", "");

    PutResponse response = fixture.execute(put(putRequest("a").setPrevKv(true)), PutResponse.class);
    PutResponse newKeyResponse =
        fixture.execute(put(putRequest("b").setPrevKv(true)), PutResponse.class);

    assertThat(response.hasPrevKv()).isTrue();
    assertThat(response.getPrevKv().getValue().isEmpty()).isTrue();
    assertThat(newKeyResponse.hasPrevKv()).isFalse();
    assertThat(response.hasHeader()).isFalse();
  }

  @Test
  void unknownLease_put_isRejectedBeforeTheMissingKey() {
    Rejection rejection =
        fixture.executeRejected(put(putRequest("a").setLease(7).setIgnoreValue(true)));

    assertThat(rejection).isEqualTo(new Rejection.LeaseNotFound(new LeaseId(7)));
    assertThat(fixture.store.currentRevision()).isEqualTo(1);
  }

  @Test
  void missingKey_ignoreValueOrLease_isRejected() {
    assertThat(fixture.executeRejected(put(putRequest("a").setIgnoreValue(true))))
        .isEqualTo(new Rejection.KeyNotFound());
    assertThat(fixture.executeRejected(put(putRequest("a").setIgnoreLease(true))))
        .isEqualTo(new Rejection.KeyNotFound());
  }

  /// Case 14.
  @Test
  void ignoreValueWithoutLease_oldLeaseRevoked_keySurvives() {
    grant(7);
    fixture.put("a", "x", 7);

    fixture.execute(put(putRequest("a").setValue(bytes("")).setIgnoreValue(true)));
    fixture.execute(
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));

    assertThat(fixture.get("a")).contains(new StoredKeyValue(bytes("a"), bytes("x"), 2, 3, 2, 0));
  }

  @Test
  void ignoreLease_valueReplaced_staysAttached() {
    grant(7);
    fixture.put("a", "x", 7);

    fixture.execute(put(putRequest("a").setValue(bytes("y")).setIgnoreLease(true)));

    assertThat(fixture.get("a")).contains(new StoredKeyValue(bytes("a"), bytes("y"), 2, 3, 2, 7));
    assertThat(fixture.store.attachedKeys(7)).containsExactly(bytes("a"));
  }

  @Test
  void rangeDeleted_withPrevKv_returnsKeysInOrderInOneRevision() {
    fixture.put("b", "2");
    fixture.put("a", "1");
    fixture.put("c", "3");

    DeleteRangeResponse response =
        fixture.execute(
            delete(
                DeleteRangeRequest.newBuilder()
                    .setKey(bytes("a"))
                    .setRangeEnd(bytes("c"))
                    .setPrevKv(true)),
            DeleteRangeResponse.class);

    assertThat(response.getDeleted()).isEqualTo(2);
    assertThat(response.getPrevKvsList())
        .extracting(pair -> pair.getKey().toStringUtf8())
        .containsExactly("a", "b");
    assertThat(fixture.store.currentRevision()).isEqualTo(5);
    assertThat(fixture.changes.getLast().changes()).hasSize(2);
    assertThat(fixture.keys()).containsExactly("c");
  }

  /// Cases 6 and 19.
  @Test
  void nothingDeleted_revisionIsUnchanged() {
    fixture.put("a", "1");

    long missing =
        fixture
            .executeSuccessfully(delete(DeleteRangeRequest.newBuilder().setKey(bytes("z"))))
            .revision();
    long backwards =
        fixture
            .executeSuccessfully(
                delete(DeleteRangeRequest.newBuilder().setKey(bytes("d")).setRangeEnd(bytes("b"))))
            .revision();

    assertThat(missing).isEqualTo(2);
    assertThat(backwards).isEqualTo(2);
  }

  /// Cases 3 and 5.
  @Test
  void compaction_repeatedOrAtFutureRevision_isRejected() {
    fixture.put("a", "1");
    fixture.put("a", "2");

    assertThat(fixture.executeSuccessfully(compaction(3)).revision()).isEqualTo(3);
    assertThat(fixture.executeRejected(compaction(3)))
        .isEqualTo(new Rejection.Compacted(new RevisionBounds(3, 3)));
    assertThat(fixture.executeRejected(compaction(4)))
        .isEqualTo(new Rejection.FutureRevision(new RevisionBounds(4, 3)));
    assertThat(fixture.get("a")).isPresent();
  }

  @Test
  void compactionAtZero_firstTime_succeedsOnce() {
    fixture.executeSuccessfully(compaction(0));

    assertThat(fixture.executeRejected(compaction(0)))
        .isEqualTo(new Rejection.Compacted(new RevisionBounds(0, 0)));
    assertThat(fixture.executeRejected(compaction(-3)))
        .isEqualTo(new Rejection.Compacted(new RevisionBounds(-3, 0)));
  }

  private void grant(long id) {
    fixture.execute(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60)));
  }

  private static PutRequest.Builder putRequest(String key) {
    return PutRequest.newBuilder().setKey(bytes(key));
  }

  private static LogCommand.Builder put(PutRequest.Builder put) {
    return LogCommand.newBuilder().setPut(put);
  }

  private static LogCommand.Builder delete(DeleteRangeRequest.Builder delete) {
    return LogCommand.newBuilder().setDeleteRange(delete);
  }

  private static LogCommand.Builder compaction(long revision) {
    return LogCommand.newBuilder()
        .setCompaction(CompactionRequest.newBuilder().setRevision(revision));
  }
}
