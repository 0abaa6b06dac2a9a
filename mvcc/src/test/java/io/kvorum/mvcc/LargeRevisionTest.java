package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
  void keyChangedTwice_readFromEachPosition_continuesThere() {
    put(KEYS);
    long revision = changeOneAndDeleteAll();
    put(1);
    List<Change> all = changesFrom(new Revision(revision, 0), revision + 1);

    assertThat(all.subList(0, KEYS + 1))
        .allMatch(change -> change.previous().orElseThrow().value().equals(VALUE));
    for (int sub = 1; sub <= KEYS + 1; sub++) {
      assertThat(
              changesFrom(new Revision(revision, sub), revision + 1)
                  .equals(all.subList(sub, KEYS + 2)))
          .isTrue();
    }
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
    return changesFrom(new Revision(revision, 0), revision);
  }

  private List<Change> changesFrom(Revision from, long last) {
    List<Change> changes = new ArrayList<>();
    try (ReadTxn read = store.read()) {
      read.forEachEvent(from, last, PrevKvMode.INCLUDE, event -> changes.add(event.change().get()));
    }
    return changes;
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
