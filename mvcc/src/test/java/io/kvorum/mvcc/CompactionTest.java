package io.kvorum.mvcc;

import static io.kvorum.mvcc.TestStore.bytes;
import static io.kvorum.mvcc.TestStore.single;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.StorageException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests logical and physical compaction (spec/mvcc.md §4, §11 and the compaction cases in
/// spec/mvcc.md §12).
class CompactionTest {
  private static final int VALUES = 40;
  private static final int VALUE_BYTES = 100_000;
  private static final CompactResult SUCCESS = new CompactResult.Success();
  private static final RangeQuery ALL_KEYS = RangeQuery.all(KeyRange.all());

  @TempDir private Path directory;
  private TestStore store;

  @BeforeEach
  void open() {
    store = TestStore.in(directory);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void case2_compactionAtCurrentRevision_keepsCurrentRevisionAndItsEvents() {
    store.put("a", "1");
    store.put("a", "2");
    pushHistoryBelowLevel0();

    assertThat(store.compact(3)).isEqualTo(SUCCESS);
    store.compactPhysically();

    assertThat(store.keyValues(3)).containsExactly("a=2");
    assertThat(store.history(3).changes()).hasSize(1);
    assertThat(store.history(3).changes().getFirst().changes().getFirst().previous())
        .contains(new StoredKeyValue(bytes("a"), bytes("1"), 2, 2, 1, 0));
  }

  @Test
  void case3_keyDeletedExactlyAtC_isAbsentButDeleteEventIsRetained() {
    store.put("a", "1");
    store.delete("a");
    store.compact(3);
    store.compactPhysically();

    assertThat(store.keyValues(3)).isEmpty();
    assertThat(store.history(3).changes().getFirst().changes().getFirst().previous())
        .contains(new StoredKeyValue(bytes("a"), bytes("1"), 2, 2, 1, 0));
    assertThat(RowDump.of(store.store(), ColumnFamily.DELETED)).hasSize(1);

    store.put("b", "2");
    store.compact(4);
    store.compactPhysically();
    assertThat(RowDump.of(store.store(), ColumnFamily.DELETED)).isEmpty();
  }

  @Test
  void case4_deletedBelowCThenRecreated_startsANewChain() {
    store.put("a", "1");
    store.delete("a");
    store.put("b", "2");
    store.compact(4);
    store.put("a", "3");

    assertThat(store.keyValues(4)).containsExactly("b=2");
    assertThat(store.keyValues(5)).containsExactly("a=3", "b=2");
    // The row has flags 1, mod 5.0, create 0 0, n 1 and version 1. It does not link to the delete,
    // which is below C (mvcc-K1, mvcc-K2).
    assertThat(RowDump.of(store.store(), ColumnFamily.LATEST)).contains("61=0105000000010133");
    assertThat(RowDump.of(store.store(), ColumnFamily.DELETED)).isEmpty();
  }

  @Test
  void case12_deletedExactlyAtCThenRecreated_linksToTheDelete() {
    store.put("a", "1");
    store.delete("a");
    store.compact(3);
    store.put("a", "3");

    // n is 3 because the delete at C = 3 is still a link of the chain (mvcc-K1: main ≥ C).
    assertThat(RowDump.of(store.store(), ColumnFamily.LATEST)).contains("61=0104000000030133");
    assertThat(RowDump.of(store.store(), ColumnFamily.HISTORY))
        .contains("000000000000000400000000=01320161080104000000030133020300010002");
  }

  @Test
  void case5and6_deletedAgainAfterInterveningCompaction_staysReadable() {
    store.put("a", "1");
    store.delete("a");
    store.put("b", "x");
    store.put("a", "2");
    assertThat(store.keyValues(2)).containsExactly("a=1");
    assertThat(store.keyValues(3)).isEmpty();
    store.compact(4);

    store.store().purgeQueue().offer(PurgeQueue.Task.forTombstones(List.of(new byte[] {'a'})));
    store.delete("a");

    assertThat(store.keyValues(4)).containsExactly("b=x");
    assertThat(store.keyValues(5)).containsExactly("a=2", "b=x");
    assertThat(store.keyValues(6)).containsExactly("b=x");
    assertThat(RowDump.of(store.store(), ColumnFamily.DELETED)).hasSize(1);
  }

  @Test
  void case8and9_keyUnchangedSinceBelowC_keepsVersionAndCreationButRestartsItsChain() {
    store.put("a", "1");
    store.put("a", "2");
    store.put("b", "x");
    store.compact(4);
    store.compactPhysically();
    store.restart();

    store.put("a", "3");

    assertThat(store.range(RangeQuery.all(single("a")), 0).kvs())
        .containsExactly(new StoredKeyValue(bytes("a"), bytes("3"), 2, 5, 3, 0));
    assertThat(store.keyValues(4)).containsExactly("a=2", "b=x");
    assertThat(store.history(5).changes().getFirst().changes().getFirst().previous())
        .contains(new StoredKeyValue(bytes("a"), bytes("2"), 2, 3, 2, 0));
    // The row has n 1 and version 3, and was created 3 revisions ago.
    assertThat(RowDump.of(store.store(), ColumnFamily.LATEST)).contains("61=0105000300010333");
  }

  @Test
  void case19_pinOlderThanCompaction_servesOnlyItsOwnRevision() {
    store.put("a", "1");
    try (ReadTxn pin = store.store().read()) {
      store.put("a", "2");
      store.put("a", "3");
      store.compact(4);
      store.compactPhysically();

      assertThat(pin.range(ALL_KEYS, 0).kvs())
          .containsExactly(new StoredKeyValue(bytes("a"), bytes("1"), 2, 2, 1, 0));
      assertThatThrownBy(() -> pin.range(ALL_KEYS, 2))
          .isInstanceOf(RevisionOutOfRangeException.class)
          .hasMessageContaining("COMPACTED, compacted 4");
    }
  }

  @Test
  void case20and21_readRacingWithCompactionAndDrop_isRejectedNeverWrong() {
    for (int i = 0; i < 20; i++) {
      store.put("a", "v" + i);
      store.put("k" + i, "x");
    }
    pushHistoryBelowLevel0();
    try (ReadTxn txn = store.store().read()) {
      HistoricalKeySpace past =
          txn.pinnedState().historicalKeys(Revision.endOf(10), CachePolicy.FILL);
      HistoryReader events =
          new HistoryReader(txn.pinnedState().view(), txn.pinnedState().state(), RangeSet.ALL);
      store.put("b", "later");
      store.compact(store.store().currentRevision());
      store.compactPhysically();

      RangeQuery count = ALL_KEYS.withProjection(Projection.COUNT_ONLY);
      assertCompacted(() -> txn.readChecked(10, () -> RangeReader.read(past, ALL_KEYS)));
      assertCompacted(() -> txn.readChecked(10, () -> RangeReader.read(past, count)));
      assertCompacted(() -> txn.readChecked(10, () -> events.readSlice(10, 100, 1000)));
      assertCompacted(() -> txn.hashKv(10));
      assertThat(txn.hash()).isNotZero();
    }
  }

  @Test
  void historyLostWithoutACompaction_read_isReportedAsCorruption() {
    for (int i = 0; i < 4; i++) {
      store.put("a", "v" + i);
    }
    pushHistoryBelowLevel0();
    store.store().database().dropHistoryFilesBelow(6);

    assertThatThrownBy(() -> store.keyValues(3))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("is missing");
    assertThatThrownBy(() -> store.history(2)).isInstanceOf(StorageException.class);
  }

  @Test
  void case23_crashAfterALogicalCompaction_restoresTheOlderCAndItsHistory() {
    store.put("a", "1");
    store.put("a", "2");
    store.store().flush();
    store.compact(3);
    store.crash();

    assertThat(store.store().compactedRevision()).isEqualTo(-1);
    assertThat(store.keyValues(2)).containsExactly("a=1");
    assertThat(store.compact(3)).isEqualTo(SUCCESS);
  }

  @Test
  void case23_crashAfterAPhysicalCompaction_keepsTheNewC() {
    for (int i = 0; i < 9; i++) {
      store.put("a", "v" + i);
    }
    pushHistoryBelowLevel0();
    store.put("a", "after");
    store.compact(11);
    store.compactPhysically();
    store.crash();

    assertThat(RowDump.of(store.store(), ColumnFamily.HISTORY)).hasSize(1);
    assertThat(store.store().compactedRevision()).isEqualTo(11);
    assertThat(store.keyValues(11)).containsExactly("a=after");
    assertThat(store.history(11).changes()).hasSize(1);
  }

  @Test
  void case27_hashAtC_coversLiveState_belowC_isRejected() {
    store.put("a", "1");
    store.put("b", "2");
    store.compact(3);

    HashResult before = store.hashKv(3);
    store.compactPhysically();
    store.restart();

    assertThat(store.hashKv(3)).isEqualTo(before);
    assertThat(before.compactRevision()).isEqualTo(3);
    assertCompacted(() -> store.hashKv(2));
  }

  /// As in etcd, the hash at the compacted revision is also unchanged, and leftover tombstones
  /// affect no hash.
  @Test
  void hashes_compactedUpToAPutOrADelete_stayTheSame() {
    store.put("a", "1");
    store.put("a", "2");
    store.delete("a");
    store.put("b", "1");
    for (long compacted = 3; compacted <= 5; compacted++) {
      List<Integer> before = hashesFrom(compacted);
      assertThat(before).doesNotHaveDuplicates();

      assertThat(store.compact(compacted)).isEqualTo(SUCCESS);
      assertThat(hashesFrom(compacted)).isEqualTo(before);
      store.compactPhysically();
      store.restart();

      assertThat(hashesFrom(compacted)).isEqualTo(before);
    }
  }

  private List<Integer> hashesFrom(long revision) {
    return LongStream.rangeClosed(revision, store.store().currentRevision())
        .mapToObj(at -> store.hashKv(at).hash())
        .toList();
  }

  @Test
  void case30_compactionRepeatedOrLowerOrAtZero_isRejectedLikeEtcd() {
    assertThat(store.compact(-1)).isEqualTo(new CompactResult.Compacted(-1));
    assertThat(store.compact(0)).isEqualTo(SUCCESS);
    assertThat(store.compact(0)).isEqualTo(new CompactResult.Compacted(0));
    store.put("a", "1");
    store.put("a", "2");

    assertThat(store.compact(3)).isEqualTo(SUCCESS);
    assertThat(store.compact(3)).isEqualTo(new CompactResult.Compacted(3));
    assertThat(store.compact(2)).isEqualTo(new CompactResult.Compacted(3));
    assertThat(store.compact(4)).isEqualTo(new CompactResult.FutureRevision(3));
  }

  @Test
  void case32_latestRevisionWasADelete_compactedAndRestarted_keepsCurrentRevision() {
    store.put("a", "1");
    store.delete("a");
    store.compact(3);
    store.compactPhysically();
    store.restart();

    assertThat(store.store().currentRevision()).isEqualTo(3);
    assertThat(store.put("a", "2").getFirst().revision()).isEqualTo(4);
  }

  @Test
  void compaction_applied_lowersTheSizeImmediately() {
    store.put("a", "12345");
    store.put("a", "1234567");
    long full = store.store().sizeBytes();

    store.compact(3);

    // Each retained version counts 48 bytes, plus its key and value.
    assertThat(full).isEqualTo((48 + 1 + 5) + (48 + 1 + 7));
    assertThat(store.store().sizeBytes()).isEqualTo(48 + 1 + 7);
  }

  /// The events of the compacted revision are retained for watchers that start there. Here they
  /// hold the previous values of all keys.
  @Test
  void everythingDeletedAndCompacted_defragmentedOnce_takesNoSpace() {
    putLargeValues("a-%d"::formatted);
    store.write(txn -> txn.deleteRange(KeyRange.all()));
    store.compact(store.store().currentRevision());

    store.defragment();

    assertThat(store.store().fileBytes()).isLessThan(VALUE_BYTES);
    assertThat(store.store().sizeBytes()).isOne();
    assertThat(store.history(store.store().currentRevision()).changes().getFirst().changes())
        .hasSize(VALUES)
        .allMatch(change -> change.kind() == Change.Kind.DELETE);
  }

  @Test
  void keyOverwrittenManyTimes_compactedAndDefragmentedOnce_takesSpaceOfOneVersion() {
    putLargeValues(_ -> "a");
    store.put("a", "small");
    store.put("a", "smaller");
    store.compact(store.store().currentRevision());

    store.defragment();

    assertThat(store.store().fileBytes()).isLessThan(VALUE_BYTES);
  }

  /// Writes random, incompressible values.
  private void putLargeValues(IntFunction<String> key) {
    SplittableRandom random = new SplittableRandom(13);
    byte[] value = new byte[VALUE_BYTES];
    for (int i = 0; i < VALUES; i++) {
      random.nextBytes(value);
      ByteString copy = ByteString.copyFrom(value);
      ByteString name = bytes(key.apply(i));
      store.write(txn -> txn.put(name, copy, 0));
    }
  }

  @Test
  void fewKeysDeletedAndCompacted_defragmented_watcherAtCompactedRevisionSeesDeletes() {
    store.put("a", "1");
    store.put("b", "2");
    store.write(txn -> txn.deleteRange(KeyRange.all()));
    store.compact(4);
    HashResult before = store.hashKv(4);

    store.defragment();

    assertThat(store.hashKv(4)).isEqualTo(before);
    assertThat(store.history(4).changes().getFirst().changes())
        .extracting(change -> change.previous().orElseThrow().value())
        .containsExactly(bytes("1"), bytes("2"));
  }

  @Test
  void purgePending_applierIdle_commitIsRequested() {
    CompletableFuture<Void> notified = new CompletableFuture<>();
    store.store().setPurgeListener(() -> notified.complete(null));
    store.put("a", "1");
    store.delete("a");
    store.put("b", "2");
    store.compact(4);

    CompletableFuture<Void> done = store.store().compactPhysically(4);
    notified.join();

    assertThat(done).isNotDone();
    store.compactPhysically();
    done.join();
    assertThat(RowDump.of(store.store(), ColumnFamily.DELETED)).isEmpty();
  }

  @Test
  void storeClosedWhilePurgeWaits_compaction_failsInsteadOfHanging() {
    CompletableFuture<Void> notified = new CompletableFuture<>();
    store.store().setPurgeListener(() -> notified.complete(null));
    store.put("a", "1");
    store.delete("a");
    store.put("b", "2");
    store.compact(4);
    CompletableFuture<Void> done = store.store().compactPhysically(4);
    notified.join();

    store.restart();

    assertThat(done).isCompletedExceptionally();
  }

  @Test
  void storeClosedDuringDefragmentation_defragmentationIsAborted() {
    CompletableFuture<Void> notified = new CompletableFuture<>();
    store.store().setPurgeListener(() -> notified.complete(null));
    store.put("a", "1");
    CompletableFuture<Void> done = CompletableFuture.runAsync(store.store()::defragment);
    notified.join();

    store.restart();

    assertThat(done).succeedsWithin(Duration.ofMinutes(1));
  }

  /// Moves the history into an SST file below level 0, since only those files can be dropped.
  private void pushHistoryBelowLevel0() {
    store.store().flush();
    store.store().database().engine().compactAll();
  }

  private static void assertCompacted(ThrowingCallable read) {
    assertThatThrownBy(read)
        .isInstanceOf(RevisionOutOfRangeException.class)
        .satisfies(e ->
            assertThat(((RevisionOutOfRangeException) e).kind())
                .isEqualTo(RevisionOutOfRangeException.Kind.COMPACTED));
  }
}
