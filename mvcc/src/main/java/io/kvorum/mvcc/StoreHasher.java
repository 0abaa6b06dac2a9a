package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;

/// Computes hashes of a state (spec/mvcc.md §7). Hashes cover only client-visible data, so they are
/// independent of what each member has dropped or purged (mvcc-H1).
///
/// The scans can be long, so they throw [CancellationException] on interrupt.
final class StoreHasher {
  private static final long EVENTS_SALT = 0x51ed270bL;
  private static final byte[] MIN_KEY = {};
  private static final List<ColumnFamily> METADATA_FAMILIES =
      List.of(ColumnFamily.LEASE, ColumnFamily.AUTH, ColumnFamily.META);
  private static final int FIRST_METADATA_KIND = 16;

  private final StateView view;
  private final StateRecord state;
  private final RecordHasher hasher = new RecordHasher();

  StoreHasher(StateView view, StateRecord state) {
    this.view = view;
    this.state = state;
  }

  /// Hashes the key-values that are live at `revision`, which must be between the compacted and
  /// current revisions, inclusive. Can throw [io.kvorum.mvcc.rocks.HistoryGapException].
  HashResult hashKv(long revision) {
    long combined = RecordHasher.mix(liveHashSumAt(revision) ^ RecordHasher.mix(revision));
    return new HashResult(fold(combined), state.compactedRevision(), revision);
  }

  /// Hashes the entire store (mvcc-H4), without reading its keys (mvcc-H7).
  int hashAll(EventHashSums.Snapshot eventHashes) {
    long metadataHashSum = 0;
    for (int i = 0; i < METADATA_FAMILIES.size(); i++) {
      metadataHashSum += rowHashSum(METADATA_FAMILIES.get(i), FIRST_METADATA_KIND + i);
    }
    long events = RecordHasher.mix(eventHashSum(eventHashes) + EVENTS_SALT);
    long keysAndEvents =
        RecordHasher.mix(state.liveHashSum() ^ events)
            ^ RecordHasher.mix(31 * state.currentRevision() + state.compactedRevision());
    return fold(RecordHasher.mix(keysAndEvents ^ RecordHasher.mix(metadataHashSum)));
  }

  /// Sums the hashes of the events after the compacted revision.
  private long eventHashSum(EventHashSums.Snapshot eventHashes) {
    long startAfter = Math.max(state.compactedRevision(), 0);
    EventHashSums.Suffix known = eventHashes.suffixAfter(startAfter);
    long sum = known.sum();
    try (HistoryIterator entries =
        new HistoryTable(view).scan(startAfter + 1, known.startAfter())) {
      for (HistoryEntry entry = entries.next(); entry != null; entry = entries.next()) {
        checkInterrupted();
        StoredRecord record = entry.newRecord();
        sum += hasher.hashEvent(entry.key(), record, hasher.hash(entry.key(), record));
      }
    }
    return sum;
  }

  /// Sums the hashes of the key-values live at `revision`, by summing the current ones and undoing
  /// later changes.
  private long liveHashSumAt(long revision) {
    long sum = currentHashSum();
    try (HistoryIterator iterator =
        new HistoryTable(view).scan(revision + 1, state.currentRevision())) {
      for (HistoryEntry entry = iterator.next(); entry != null; entry = iterator.next()) {
        checkInterrupted();
        sum -=
            hasher.hash(entry.key(), entry.newRecord())
                - hasher.hash(entry.key(), entry.oldRecord());
      }
    }
    return sum;
  }

  private long currentHashSum() {
    long sum = 0;
    try (RowCursor rows = view.scan(ColumnFamily.LATEST, MIN_KEY, null)) {
      while (rows.isValid()) {
        checkInterrupted();
        StoredRecord record = StoredRecord.parse(rows.value());
        verifyValue(record);
        sum += hasher.hash(rows.key(), record);
        rows.next();
      }
    }
    return sum;
  }

  /// Hashes cover a large value through its checksum, so the value itself is checked here.
  private void verifyValue(StoredRecord record) {
    var unused = ValueTable.get(view, record);
  }

  private long rowHashSum(ColumnFamily columnFamily, int kind) {
    byte[] stateKey = KeyLayout.stateKey();
    long sum = 0;
    try (RowCursor rows = view.scan(columnFamily, MIN_KEY, null)) {
      while (rows.isValid()) {
        byte[] key = rows.key();
        if (columnFamily != ColumnFamily.META || !Arrays.equals(key, stateKey)) {
          sum += hasher.hashRow(kind, key, rows.value());
        }
        rows.next();
      }
    }
    return sum;
  }

  private static void checkInterrupted() {
    if (Thread.currentThread().isInterrupted()) {
      throw new CancellationException("interrupted while hashing");
    }
  }

  private static int fold(long value) {
    int folded = (int) (value >>> Integer.SIZE) ^ (int) value;
    return folded == 0 ? 1 : folded;
  }
}
