package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests revisions that are too large to fit in memory.
class LargeRevisionTest {
  private static final int MIB = 1 << 20;
  private static final int KEYS = 5;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[MIB]);

  @TempDir private Path directory;
  private MvccStore store;
  private long index;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory, StoreOptions.defaults());
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void largeDelete_committed_isInHistoryButNotInTheReturnedChanges() {
    put(20);
    ApplyBatch batch = store.newBatch();
    WriteTxn small = batch.beginWrite();
    small.put(ByteString.copyFromUtf8("small"), ByteString.EMPTY, 0);
    long before = small.end();
    WriteTxn txn = batch.beginWrite();
    assertThat(txn.deleteRange(KeyRange.all())).isEqualTo(21);
    long revision = txn.end();
    WriteTxn after = batch.beginWrite();
    after.put(ByteString.copyFromUtf8("after"), ByteString.EMPTY, 0);
    long next = after.end();

    batch.commit(++index, 1);
    assertThat(batch.changes()).extracting(ChangeSet::revision).containsExactly(before, next);
    assertThat(changesOf(revision)).hasSize(21).allMatch(each -> each.previous().isPresent());
  }

  @Test
  void largeRevisionBetweenSmallOnes_slices_stopBeforeItAndResumeAfterIt() {
    put(KEYS);
    long revision = changeOneAndDeleteAll();
    put(1);

    try (ReadTxn read = store.read()) {
      assertThat(read.history(RangeSet.ALL, revision - 1, 100, 100 * MIB))
          .extracting(slice -> slice.changes().size(), HistorySlice::nextRevision)
          .containsExactly(1, revision);
      assertThat(read.history(RangeSet.ALL, revision, 100, 100 * MIB))
          .isEqualTo(new HistorySlice(List.of(), revision));
      assertThat(read.history(RangeSet.ALL, revision + 1, 100, 100 * MIB).changes()).hasSize(1);
    }
  }

  @Test
  void keyChangedTwice_historyCompactedAndDroppedConcurrently_openRevisionIsFullyRead() {
    put(KEYS);
    long revision = changeOneAndDeleteAll();
    put(1);
    store.flush();
    List<Change> expected = changesOf(revision);

    List<Change> read = new ArrayList<>();
    try (RevisionCursor cursor =
        store.openRevisionCursor(revision, RevisionCursor.PrevKvMode.INCLUDE)) {
      read.add(cursor.next().orElseThrow());
      ApplyBatch batch = store.newBatch();
      batch.compact(revision + 1);
      batch.commit(++index, 1);
      CompletableFuture<Void> deleted = store.compactPhysically(revision + 1);
      while (!deleted.isDone()) {
        store.newBatch().commit(++index, 1); // each purges some tombstones
      }
      cursor.next().ifPresent(read::add);
      readAll(cursor, read);
    }

    assertThat(read)
        .isEqualTo(expected)
        .hasSize(KEYS + 1)
        .allMatch(change -> change.previous().orElseThrow().value().equals(VALUE));
    assertThatThrownBy(() -> store.openRevisionCursor(revision, RevisionCursor.PrevKvMode.INCLUDE))
        .isInstanceOf(RevisionOutOfRangeException.class);
    assertThat(store.openReadCount()).isZero();
  }

  private long changeOneAndDeleteAll() {
    ApplyBatch batch = store.newBatch();
    WriteTxn txn = batch.beginWrite();
    txn.put(key(0), ByteString.EMPTY, 0);
    assertThat(txn.deleteRange(KeyRange.all())).isEqualTo(KEYS);
    long revision = txn.end();
    batch.commit(++index, 1);
    return revision;
  }

  @Test
  void batchOfManyTransactions_manyChanges_isLarge() {
    put(20);
    ApplyBatch batch = store.newBatch();
    assertThat(batch.isFull()).isFalse();
    for (int key = 0; key < 20; key++) {
      WriteTxn txn = batch.beginWrite();
      txn.put(key(key), VALUE, 0);
      txn.end();
    }
    assertThat(batch.isFull()).isTrue();
    batch.rollback();
    ApplyBatch next = store.newBatch();
    assertThat(next.isFull()).isFalse();
    next.rollback();
  }

  @Test
  void keysToDelete_largeKeys_areReadInSmallBatches() {
    ApplyBatch puts = store.newBatch();
    for (int key = 0; key < KEYS + 1; key++) {
      ByteString largeKey = TestStore.bytes(key + "k".repeat(MIB));
      TestStore.write(puts, txn -> txn.put(largeKey, ByteString.EMPTY, 7));
    }
    puts.commit(++index, 3);
    ApplyBatch batch = store.newBatch();
    for (LiveKeyScanner.Source source :
        List.of(LiveKeyScanner.forRange(KeyRange.all()), LiveKeyScanner.forLease(7))) {
      LiveKeyScanner slices = batch.liveKeys(source);
      assertThat(slices.next().keys()).hasSize(4);
      assertThat(slices.next().keys()).hasSize(2);
      assertThat(slices.next().keys()).isEmpty();
    }
    batch.rollback();
  }

  private List<Change> changesOf(long revision) {
    List<Change> changes = new ArrayList<>();
    try (RevisionCursor cursor =
        store.openRevisionCursor(revision, RevisionCursor.PrevKvMode.INCLUDE)) {
      readAll(cursor, changes);
    }
    return changes;
  }

  private static void readAll(RevisionCursor cursor, List<Change> changes) {
    Optional<Change> next = cursor.next();
    while (next.isPresent()) {
      changes.add(next.get());
      next = cursor.next();
    }
  }

  private void put(int keys) {
    for (int key = 0; key < keys; key++) {
      put(key(key), 0);
    }
  }

  private void put(ByteString key, long lease) {
    ApplyBatch batch = store.newBatch();
    WriteTxn txn = batch.beginWrite();
    txn.put(key, VALUE, lease);
    txn.end();
    batch.commit(++index, 1);
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key%05d".formatted(number));
  }
}
