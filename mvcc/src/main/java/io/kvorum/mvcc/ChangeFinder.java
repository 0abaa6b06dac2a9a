package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Finds the changes of some keys from the keys themselves, without scanning the history (mvcc-R3).
///
/// A key's latest record says when it last changed, and its chain leads to the earlier changes. The
/// work thus depends only on these keys. It has a budget, because they can be more than the
/// history. An instance makes one attempt.
final class ChangeFinder {
  /// A seek or a lookup takes about as long as this many steps of a scan.
  private static final int LOOKUP_COST = 8;

  private static final int BYTES_PER_STEP = 512;

  private final StateView view;
  private final HistoryTable history;
  private final long fromRevision;
  private final long currentRevision;
  private final List<HistoryEntry> found = new ArrayList<>();
  private long remainingCost;
  private long remainingRows;
  private long remainingBytes;

  /// The limits of an attempt.
  ///
  /// @param cost in steps of a scan
  /// @param rows the changes that it can return
  /// @param bytes their size, once their values have been loaded
  record Budget(long cost, long rows, long bytes) {}

  /// @param fromRevision must be above the view's compacted revision, where chains can be cut
  ChangeFinder(StateView view, long fromRevision, long currentRevision, Budget budget) {
    this.view = view;
    this.history = new HistoryTable(view);
    this.fromRevision = fromRevision;
    this.currentRevision = currentRevision;
    this.remainingCost = budget.cost();
    this.remainingRows = budget.rows();
    this.remainingBytes = budget.bytes();
  }

  /// Returns the cost of one step of a scan, which reads a row with this key and record.
  static long stepCost(byte[] key, StoredRecord record) {
    return 1 + ((long) key.length + record.encodedSize()) / BYTES_PER_STEP;
  }

  /// Returns all changes of the keys, oldest first, unless that would exceed the budget.
  Optional<List<HistoryEntry>> find(RangeSet keys) {
    for (KeyRange range : keys.ranges()) {
      if (!collect(ColumnFamily.LATEST, range) || !collect(ColumnFamily.DELETED, range)) {
        return Optional.empty();
      }
    }
    found.sort(
        Comparator.comparingLong(HistoryEntry::mainRevision)
            .thenComparingInt(HistoryEntry::subRevision));
    return Optional.of(found);
  }

  private boolean collect(ColumnFamily table, KeyRange range) {
    remainingCost -= LOOKUP_COST;
    try (RowCursor rows = view.scan(table, range.startBytes(), range.endBytes())) {
      for (; isWithinBudget() && rows.isValid(); rows.next()) {
        StoredRecord latest = StoredRecord.parse(rows.value());
        remainingCost -= stepCost(rows.key(), latest);
        if (latest.modRevision() <= currentRevision) { // or it is a spilled tombstone (mvcc-W3)
          followChain(latest);
        }
      }
    }
    return isWithinBudget();
  }

  private void followChain(StoredRecord latest) {
    StoredRecord record = latest;
    while (record != null && record.modRevision() >= fromRevision && isWithinBudget()) {
      HistoryEntry entry = history.entry(record.modRevision(), record.modSubRevision());
      found.add(entry);
      remainingCost -= LOOKUP_COST;
      remainingRows--;
      remainingBytes -= entry.loadedBytes();
      record = entry.oldRecord();
    }
  }

  private boolean isWithinBudget() {
    return remainingCost >= 0 && remainingRows >= 0 && remainingBytes >= 0;
  }
}
