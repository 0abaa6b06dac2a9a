package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/// The rows that the current batch of log entries will write, merged with the database: the
/// applier's view of every family (spec/mvcc.md §4). Owned by the thread `apply`, and reused for
/// every batch.
///
/// The changes of a large command do not fit into memory. So rows that nobody can see before the
/// batch is published are written early, and removals of neighbouring rows become one range
/// (decision 19).
public final class StateBatch implements RowChanges, AutoCloseable {
  /// The fewest neighbouring removals that become a range. A range costs something, because every
  /// later read looks at all ranges until RocksDB has rewritten the files below them.
  public static final int SHORTEST_RUN = 128;

  /// Fewer removals become a range, too, if their keys take this much memory.
  private static final int SHORTEST_RUN_BYTES = 256 << 10;

  /// The value of a pending removal; compared by identity.
  static final byte[] REMOVED = new byte[0];

  private final StateDb db;
  private final int shortestRun;
  private final Map<Family, PendingRows> pending = new EnumMap<>(Family.class);
  private final Map<Family, RemovedRanges> removed = new EnumMap<>(Family.class);
  // Keys that may be missing in the stored `latest`. Their tombstones must not be written early.
  private final NavigableSet<byte[]> changedBefore = new TreeSet<>(Arrays::compareUnsigned);
  private final List<RowRange> emptied = new ArrayList<>();
  private final WriteBatch rows = new WriteBatch();
  private final EarlyWrites early = new EarlyWrites();
  private long changedBytes;
  private long earlyBytes;
  private byte @Nullable [] firstEarlyKey;
  private byte @Nullable [] lastEarlyKey;

  public StateBatch(StateDb db) {
    this(db, SHORTEST_RUN);
  }

  /// @param shortestRun the fewest removals of neighbouring rows that become one range
  public StateBatch(StateDb db, int shortestRun) {
    db.retain();
    this.db = db;
    this.shortestRun = shortestRun;
    for (Family family : Family.values()) {
      pending.put(family, new PendingRows());
      removed.put(family, new RemovedRanges());
    }
  }

  /// The database, after everything in this family that is written early has been written.
  private StateDb stored(Family family) {
    if (isWrittenEarly(family)) {
      early.finish();
    }
    return db;
  }

  private static boolean isWrittenEarly(Family family) {
    return family == Family.HISTORY || family == Family.DELETED;
  }

  private PendingRows pending(Family family) {
    return requireNonNull(pending.get(family));
  }

  private RemovedRanges removed(Family family) {
    return requireNonNull(removed.get(family));
  }

  @SuppressWarnings("ReferenceEquality") // REMOVED is its own identity
  static boolean isRemoved(byte[] pendingValue) {
    return pendingValue == REMOVED;
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    byte[] value = pending(family).get(key);
    if (value == null) {
      return removed(family).endAround(key) == null ? stored(family).get(family, key) : null;
    }
    return isRemoved(value) ? null : value;
  }

  @Override
  public RowCursor scan(Family family, byte[] from, byte @Nullable [] end) {
    if (!KeyLayout.isBefore(from, end)) {
      return db.scan(family, from, from, null);
    }
    PendingRows overlay = pending(family);
    int first = overlay.ceiling(from);
    int last = end == null ? overlay.size() : overlay.ceiling(end);
    DbCursor all = stored(family).scan(family, from, end, null);
    RemovedRanges gaps = removed(family);
    RowCursor stored = gaps.meets(from, end) ? new RemainingRows(all, gaps) : all;
    return first == last ? stored : new OverlayCursor(stored, overlay, first, last);
  }

  /// The last history entry of main revision `main`, or `null` if it has no entries.
  public @Nullable HistoryEntry lastHistoryOf(long main) {
    byte[] from = KeyLayout.historyKey(main, 0);
    byte[] end = KeyLayout.historyKey(main + 1, 0);
    PendingRows history = pending(Family.HISTORY);
    int row = history.ceiling(end) - 1;
    if (row >= 0 && !KeyLayout.isBefore(history.key(row), from)) {
      return HistoryEntry.parse(history.key(row), history.value(row));
    }
    try (RowCursor last = stored(Family.HISTORY).last(Family.HISTORY, from, end)) {
      return last.isValid() ? HistoryEntry.parse(last.key(), last.value()) : null;
    }
  }

  @Override
  public void put(Family family, byte[] key, byte[] value) {
    pending(family).put(key, value);
    int bytes = key.length + value.length;
    changedBytes += bytes;
    if (isWrittenEarly(family)) {
      earlyBytes += bytes;
    }
  }

  @Override
  public void remove(Family family, byte[] key) {
    pending(family).put(key, REMOVED);
    changedBytes += key.length;
  }

  @Override
  public void bury(byte[] key, byte[] tombstone) {
    if (pending(Family.LATEST).put(key, REMOVED)) {
      changedBefore.add(key);
    }
    changedBytes += key.length;
    put(Family.DELETED, key, tombstone);
  }

  /// Reports that every row of a range has been removed or buried. A large batch then keeps one
  /// range in memory instead of these rows.
  public void removedAll(RowRange range) {
    emptied.add(range);
  }

  /// The bytes of all rows set or removed since the last [#write]. A row that is set twice counts
  /// twice.
  public long changedBytes() {
    return changedBytes;
  }

  /// The bytes of the rows that [#writeEarly] would write.
  public long earlyBytes() {
    return earlyBytes;
  }

  /// Writes rows that nobody sees before [#write], and turns removals that must wait for it into
  /// ranges. After a crash the replay writes the same rows again.
  ///
  /// These rows are the pending ones of `history`, which are above every head, and the tombstones
  /// of keys that are in the stored `latest`: such a key is live, whatever `deleted` contains.
  public void writeEarly() {
    PendingRows history = pending(Family.HISTORY);
    if (!history.isEmpty()) {
      firstEarlyKey = firstEarlyKey == null ? history.key(0) : firstEarlyKey;
      lastEarlyKey = history.key(history.size() - 1);
    }
    pending.put(Family.HISTORY, new PendingRows());
    PendingRows tombstones = takeUnseenTombstones();
    early.begin(() -> write(history, tombstones));
    earlyBytes = 0;
    forgetEmptied();
    condense(Family.LATEST);
    condense(Family.LEASE);
  }

  private void forgetEmptied() {
    for (RowRange range : emptied.reversed()) {
      PendingRows changes = pending(range.family());
      int first = changes.ceiling(range.from());
      int end = changes.ceiling(range.end());
      if (isWorthARange(changes, first, end) && areRemoved(changes, first, end)) {
        changes.forget(first, end);
        removed(range.family()).add(range.from(), range.end());
      }
    }
    emptied.clear();
  }

  private boolean isWorthARange(PendingRows changes, int first, int end) {
    return end - first >= shortestRun
        || IntStream.range(first, end).mapToLong(row -> changes.key(row).length).sum()
            >= SHORTEST_RUN_BYTES;
  }

  /// Whether none of the rows `[first, end)` was set again.
  private static boolean areRemoved(PendingRows changes, int first, int end) {
    for (int row = first; row < end; row++) {
      if (!isRemoved(changes.value(row))) {
        return false;
      }
    }
    return true;
  }

  private PendingRows takeUnseenTombstones() {
    PendingRows all = pending(Family.DELETED);
    if (areUnseen(all)) {
      pending.put(Family.DELETED, new PendingRows());
      return all;
    }
    PendingRows unseen = new PendingRows();
    PendingRows rest = new PendingRows();
    for (int row = 0; row < all.size(); row++) {
      (isUnseen(all, row) ? unseen : rest).put(all.key(row), all.value(row));
    }
    pending.put(Family.DELETED, rest);
    return unseen;
  }

  private long write(PendingRows history, PendingRows tombstones) {
    try (WriteBatch piece = new WriteBatch()) {
      collect(history, Family.HISTORY, piece);
      collect(tombstones, Family.DELETED, piece);
      db.write(piece);
      return piece.getDataSize();
    }
  }

  private boolean areUnseen(PendingRows tombstones) {
    for (int row = 0; row < tombstones.size(); row++) {
      if (!isUnseen(tombstones, row)) {
        return false;
      }
    }
    return true;
  }

  private boolean isUnseen(PendingRows tombstones, int row) {
    return !isRemoved(tombstones.value(row)) && !changedBefore.contains(tombstones.key(row));
  }

  private void condense(Family family) {
    PendingRows changes = pending(family);
    if (changes.isEmpty()) {
      return;
    }
    try (DbCursor stored = db.scan(family, changes.key(0), null, null)) {
      removed(family).takeRuns(changes, stored, shortestRun);
    }
  }

  /// Writes all pending rows and `state` atomically. Returns the bytes written since the last call,
  /// including those that were written early.
  public long write(StateRecord state) {
    MetaTable.putState(this, state);
    for (Family family : Family.values()) {
      collect(removed(family), family);
      collect(pending(family), family, rows);
    }
    early.finish();
    long bytes = early.takeBytes() + writeCollected();
    forgetPending();
    return bytes;
  }

  private void collect(RemovedRanges ranges, Family family) {
    try {
      for (Map.Entry<byte[], byte[]> range : ranges.all().entrySet()) {
        rows.deleteRange(db.handle(family), range.getKey(), range.getValue());
      }
    } catch (RocksDBException e) {
      throw StorageFailure.of("collect", e);
    }
  }

  private void collect(PendingRows changes, Family family, WriteBatch rows) {
    try {
      for (int row = 0; row < changes.size(); row++) {
        if (isRemoved(changes.value(row))) {
          rows.delete(db.handle(family), changes.key(row));
        } else {
          rows.put(db.handle(family), changes.key(row), changes.value(row));
        }
      }
    } catch (RocksDBException e) {
      throw StorageFailure.of("collect", e);
    }
  }

  private long writeCollected() {
    long bytes = rows.getDataSize();
    db.write(rows);
    rows.clear();
    return bytes;
  }

  /// Discards all pending rows, and removes the rows that were written early. Otherwise they would
  /// follow the rows of a different batch with fewer changes.
  public void abandon() {
    early.finish();
    early.takeBytes();
    rows.clear();
    byte[] first = firstEarlyKey;
    byte[] last = lastEarlyKey;
    forgetPending();
    if (first != null && last != null) {
      removeEarly(first, KeyLayout.successor(last));
    }
  }

  private void removeEarly(byte[] from, byte[] end) {
    try (RowCursor early = db.scan(Family.HISTORY, from, end, null)) {
      while (early.isValid()) {
        HistoryEntry entry = HistoryEntry.parse(early.key(), early.value());
        remove(Family.HISTORY, early.key());
        byte[] tombstone = db.get(Family.DELETED, entry.key());
        if (tombstone != null && StoredRecord.parse(tombstone).modMain() >= entry.main()) {
          remove(Family.DELETED, entry.key());
        }
        early.next();
      }
    }
    collect(pending(Family.HISTORY), Family.HISTORY, rows);
    collect(pending(Family.DELETED), Family.DELETED, rows);
    writeCollected();
    forgetPending();
  }

  private void forgetPending() {
    pending.values().forEach(PendingRows::clear);
    removed.values().forEach(RemovedRanges::clear);
    changedBefore.clear();
    emptied.clear();
    changedBytes = 0;
    earlyBytes = 0;
    firstEarlyKey = null;
    lastEarlyKey = null;
  }

  @Override
  public void close() {
    early.close();
    rows.close();
    db.release();
  }
}
