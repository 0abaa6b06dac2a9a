package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.SnapshotView;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Crashes a store midway through a command that is too large for memory, and replays the command
/// after restart (decision 9).
class LargeCommandCrashTest {
  private static final int KEYS = 3_000;
  private static final long LEASE_7 = 7;

  /// Keeps a few hundred changes in memory, so most of each command is spilled.
  private static final StoreOptions MOSTLY_SPILLED =
      TestStore.SMALL.withSpillThresholdBytes(20_000);

  @TempDir private Path directory;

  @Test
  void prefixDelete_crashMidCommand_replayYieldsSameState() {
    assertReplayYieldsSameState(txn -> txn.deleteRange(TestStore.range("k", "l")));
  }

  @Test
  void leaseRevoke_crashMidCommand_replayYieldsSameState() {
    assertReplayYieldsSameState(txn -> txn.deleteAttachedKeys(LEASE_7));
  }

  /// The second delete removes one key whose stored `latest` row has another version, and one that
  /// has no stored row.
  @Test
  void keysDeletedPutAndDeletedAgain_crashMidCommand_replayYieldsSameState() {
    assertReplayYieldsSameState(txn -> {
      txn.put(bytes("k01500"), bytes("changed"), 0);
      txn.put(bytes("gone"), bytes("again"), 0);
      txn.deleteRange(KeyRange.all());
      txn.put(bytes("k00700"), bytes("kept"), LEASE_7);
      txn.put(bytes("k00900"), bytes("not kept"), 0);
      txn.deleteRange(TestStore.range("k008", "l"));
    });
  }

  @Test
  void nonadjacentKeysRevoked_crashMidCommand_replayYieldsSameState() {
    assertReplayYieldsSameState(LargeCommandCrashTest::revokeNonadjacentKeys);
  }

  @Test
  void nonadjacentKeysRevoked_rolledBack_leavesNoTrace() {
    try (TestStore store = populatedStore("store", MOSTLY_SPILLED)) {
      List<String> before = RowDump.deterministic(store.store());
      ApplyBatch batch = store.store().newBatch();
      TestStore.write(batch, LargeCommandCrashTest::revokeNonadjacentKeys);
      assertThat(hasSpilledDeletes(store.store())).isTrue();
      assertThat(store.keyValues(0)).hasSize(KEYS + 1);

      batch.rollback();
      store.apply(_ -> {});

      assertThat(store.keyValues(0)).hasSize(KEYS + 1);
      assertThat(store.store().attachedKeys(LEASE_7)).hasSize(KEYS);
      assertThat(RowDump.deterministic(store.store())).hasSameSizeAs(before);
      assertThat(hasSpilledDeletes(store.store())).isFalse();
    }
  }

  @Test
  void nonadjacentKeysRevoked_checkpointMidCommand_capturesTheWholeCommand() throws Exception {
    try (TestStore store = populatedStore("store", MOSTLY_SPILLED)) {
      Path checkpoint = directory.resolve("checkpoint");
      ApplyBatch batch = store.store().newBatch();
      TestStore.write(batch, LargeCommandCrashTest::revokeNonadjacentKeys);
      Thread thread = Thread.ofPlatform().start(() -> store.store().checkpoint(checkpoint));
      while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) {
        Thread.onSpinWait();
      }

      batch.commit(100, 3);
      thread.join();

      assertThat(CheckpointMetadata.verify(checkpoint, directory).appliedIndex()).isEqualTo(100);
    }
  }

  @Test
  void nonadjacentKeysRevoked_applyThreadDiesMidCommand_checkpointFails() throws Exception {
    populatedStore("store", MOSTLY_SPILLED).close();
    try (MvccStore store = MvccStore.open(directory.resolve("store"), MOSTLY_SPILLED)) {
      Thread.ofPlatform()
          .start(
              () -> TestStore.write(store.newBatch(), LargeCommandCrashTest::revokeNonadjacentKeys))
          .join();

      assertThatThrownBy(() -> store.checkpoint(directory.resolve("checkpoint")))
          .hasMessageContaining("in the middle of a command");
    }
  }

  /// Puts a key after each of the lease's keys, so that the deletes cannot be coalesced.
  private static void revokeNonadjacentKeys(WriteTxn txn) {
    for (int key = 0; key < KEYS; key++) {
      txn.put(bytes("k%05d/child".formatted(key)), bytes("kept"), 0);
    }
    txn.deleteAttachedKeys(LEASE_7);
  }

  private static boolean hasSpilledDeletes(MvccStore store) {
    try (SnapshotView view = store.database().newSnapshotView()) {
      return view.get(ColumnFamily.META, bytes("undo").toByteArray()) != null;
    }
  }

  /// Compares three stores: one applies the command in memory, one spills most of it, and one
  /// crashes twice (after hundreds, then thousands of changes) before applying it in full.
  private void assertReplayYieldsSameState(Consumer<WriteTxn> command) {
    try (TestStore plain = populatedStore("plain", TestStore.SMALL);
        TestStore early = populatedStore("early", MOSTLY_SPILLED);
        TestStore cut = populatedStore("cut", MOSTLY_SPILLED)) {
      List<String> before = RowDump.deterministic(cut.store());
      HashResult hashBefore = cut.hashKv(0);
      long currentRevision = cut.store().currentRevision();
      for (int yields : new int[] {1, 5}) {
        applyPartially(cut.store(), command, yields);
        cut.crash();

        assertThat(RowDump.deterministic(cut.store())).isEqualTo(before);
        assertThat(cut.keyValues(0)).hasSize(KEYS + 1);
        assertThat(cut.keyValues(currentRevision - 2)).hasSize(KEYS + 1).startsWith("gone=once");
        assertThat(cut.hashKv(0)).isEqualTo(hashBefore);
      }

      plain.write(command);
      early.write(command);
      cut.write(command);

      assertThat(RowDump.deterministic(early.store()))
          .isEqualTo(RowDump.deterministic(plain.store()));
      assertThat(RowDump.deterministic(cut.store()))
          .isEqualTo(RowDump.deterministic(plain.store()));
      assertThat(cut.keyValues(currentRevision))
          .isEqualTo(plain.keyValues(currentRevision))
          .hasSize(KEYS + 1);
    }
  }

  private TestStore populatedStore(String name, StoreOptions options) {
    TestStore store = TestStore.in(directory.resolve(name), options);
    store.apply(batch -> batch.putLease(new LeaseRecord(LEASE_7, 60, 0, 1)));
    store.put("gone", "once");
    store.write(txn -> {
      for (int key = 0; key < KEYS; key++) {
        txn.put(bytes("k%05d".formatted(key)), bytes("value " + key), LEASE_7);
      }
    });
    store.delete("gone");
    store.put("other", "1");
    return store;
  }

  /// Applies a command until it has yielded `yields` times, and flushes what was written so far.
  private static void applyPartially(MvccStore store, Consumer<WriteTxn> command, int yields) {
    int[] remaining = {yields};
    ApplyBatch batch =
        store.newBatch(() -> {
          if (--remaining[0] == 0) {
            throw new SimulatedCrashException();
          }
        });
    assertThatThrownBy(() -> command.accept(batch.beginWrite()))
        .isInstanceOf(SimulatedCrashException.class);
    store.flush();
  }

  private static final class SimulatedCrashException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }
}
