package io.kvorum.replica.apply;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BatchApplierTest {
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
  void replayedEntries_submittedAgain_areSkipped() {
    fixture.put("a", "1");
    fixture.put("a", "2");

    fixture.batchApplier.apply(
        List.copyOf(fixture.log), fixture.clock, () -> {}, _ -> Optional.empty());

    assertThat(fixture.store.currentRevision()).isEqualTo(3);
    assertThat(fixture.batchApplier.lastApplied()).isEqualTo(new EntryId(3, 2));
  }

  @Test
  void restart_replayFromStoreIndex_appliesOnlyNewEntries() {
    fixture.put("a", "1");
    List<Entry> log = new ArrayList<>(fixture.log);
    fixture.propose(put("b"));
    log.add(fixture.log.getLast());
    fixture.close();
    fixture = new ApplyFixture(directory);

    fixture.batchApplier.apply(log, fixture.clock, () -> {}, _ -> Optional.empty());

    assertThat(fixture.keys()).containsExactly("a", "b");
    assertThat(fixture.store.currentRevision()).isEqualTo(3);
  }

  @Test
  void missingEntry_stopsMember() {
    Entry third = new Entry(new EntryId(3, 3), EntryKind.NORMAL, ByteString.EMPTY);

    assertThatThrownBy(() ->
            fixture.batchApplier.apply(
                List.of(third), fixture.clock, () -> {}, _ -> Optional.empty()))
        .isInstanceOf(InvariantViolationException.class)
        .hasMessageContaining("does not directly follow");
  }

  @Test
  void commandFromNewerVersion_stopsMember() {
    ByteString unknown =
        LogCommand.newBuilder().setVersion(CommandCodec.VERSION).build().toByteString();
    Entry entry = new Entry(new EntryId(3, 1), EntryKind.NORMAL, unknown);

    assertThatThrownBy(() ->
            fixture.batchApplier.apply(
                List.of(entry), fixture.clock, () -> {}, _ -> Optional.empty()))
        .isInstanceOf(IncompatibleVersionException.class)
        .hasMessageContaining("does not know");
  }

  @Test
  void leaderNoOpEntry_applied_onlyAdvancesIndex() {
    fixture.append(ByteString.EMPTY);

    fixture.applyAll();

    assertThat(fixture.store.appliedIndex()).isEqualTo(1);
    assertThat(fixture.store.currentRevision()).isEqualTo(1);
    assertThat(fixture.appliedIndex.get()).isEqualTo(1);
  }

  /// Read-your-writes (spec/api.md §3): by the time a write is acknowledged, it is visible to every
  /// reader on this member and its events are published.
  @Test
  void response_isSentAfterEverythingElseIsPublished() {
    List<String> seen = new ArrayList<>();
    fixture.proposalTracker.submit(
        Principal.ANONYMOUS,
        put("a"),
        fixture.loop,
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {
            seen.add(
                "revision "
                    + fixture.store.currentRevision()
                    + ", "
                    + fixture.changes.size()
                    + " change sets");
            seen.add("applied " + fixture.appliedIndex.get());
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            seen.add(failure.toString());
          }
        });

    fixture.applyAll();

    assertThat(seen).containsExactly("revision 2, 1 change sets", "applied 1");
  }

  @Test
  void commandsOfOneBatch_publishTheirChangesInRevisionOrder() {
    fixture.propose(put("a"));
    fixture.propose(put("b"));
    fixture.propose(put("c"));

    fixture.applyAll();

    assertThat(fixture.changes).extracting(ChangeSet::revision).containsExactly(2L, 3L, 4L);
  }

  /// Keep-alive responses are sent at a yield point and must not report a revoked lease too early.
  @Test
  void leaseRevoked_nextYield_itsKeysAreNoLongerVisible() {
    grant(7);
    fixture.put("a", "1", 7);
    List<Boolean> orphaned = new ArrayList<>();
    fixture.onYield =
        () ->
            orphaned.add(
                !fixture.batchApplier.leases().registry().contains(new LeaseId(7))
                    && fixture.get("a").isPresent());

    fixture.propose(
        LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7)));
    fixture.propose(put("b"));
    fixture.applyAll();

    assertThat(orphaned).containsOnly(false);
  }

  @Test
  void manyKeysOnLease_permissionScan_yieldsAndReachesLastKey() {
    grant(7);
    ApplyBatch filling = fixture.store.newBatch();
    WriteTxn txn = filling.beginWrite();
    for (int key = 1_000; key < 2_000; key++) {
      txn.put(bytes("k" + key), ByteString.EMPTY, 7);
    }
    var _ = txn.end();
    filling.commit(2, 3);
    AtomicInteger yields = new AtomicInteger();
    ApplyBatch batch = fixture.store.newBatch(yields::incrementAndGet);

    assertThat(batch.allAttachedKeysMatch(7, key -> !key.equals(bytes("k1999")))).isFalse();
    assertThat(yields).hasValueGreaterThan(2);
    assertThat(batch.allAttachedKeysMatch(7, _ -> true)).isTrue();
    batch.rollback();
  }

  @Test
  void largeValue_readByWrite_isNotRetainedInResult() {
    fixture.put("a", "x".repeat(100_000));
    TxnRequest.Builder get = TxnRequest.newBuilder();
    get.addSuccessBuilder().getRequestRangeBuilder().setKey(bytes("a"));
    PutRequest.Builder replace = PutRequest.newBuilder().setKey(bytes("a")).setPrevKv(true);

    List<ApplyFixture.Outcome> outcomes =
        List.of(
            fixture.propose(LogCommand.newBuilder().setTxn(get)),
            fixture.propose(LogCommand.newBuilder().setPut(replace)));
    fixture.applyAll();

    for (ApplyFixture.Outcome outcome : outcomes) {
      ApplyResult.Applied applied = (ApplyResult.Applied) outcome.result();
      assertThat(applied.response().getSerializedSize()).isLessThan(100);
      assertThat(applied.deferredReads()).hasSize(1);
    }
  }

  private void grant(long id) {
    fixture.executeSuccessfully(
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(60)));
  }

  private static LogCommand.Builder put(String key) {
    return LogCommand.newBuilder().setPut(PutRequest.newBuilder().setKey(bytes(key)));
  }
}
