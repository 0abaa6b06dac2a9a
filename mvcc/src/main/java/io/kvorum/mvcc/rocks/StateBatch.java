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

/// The pending writes for the current batch of log entries, overlaid on the database to form the
/// applier's view (spec/mvcc.md §4). Confined to the `apply` thread and reused across batches.
///
/// A large command's changes may not fit in memory. Rows that stay invisible until the batch is
/// published are therefore spilled to the database, and adjacent deletes are coalesced into range
/// tombstones (decision 19).
public final class StateBatch implements RowChanges, AutoCloseable {
  /// The minimum number of adjacent deletes to coalesce. Range tombstones slow down all reads until
  /// RocksDB has compacted the files they cover.
  public static final int SHORTEST_RUN = 128;

  /// Shorter runs are also coalesced if their keys total at least this size.
  private static final int SHORTEST_RUN_BYTES = 256 << 10;

  /// The sentinel value for a pending delete; compared by identity.
  static final byte[] REMOVED = new byte[0];

  private final StateDb db;
  private final int shortestRun;
  private final Map<Family, PendingRows> pending = new EnumMap<>(Family.class);
  private final Map<Family, RemovedRanges> removed = new EnumMap<>(Family.class);
  // Keys that may be absent from the stored `latest` column family. Their tombstones must not be
  // spilled.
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

  /// @param shortestRun the minimum number of adjacent deletes to coalesce into a range tombstone
  public StateBatch(StateDb db, int shortestRun) {
    db.retain();
    this.db = db;
    this.shortestRun = shortestRun;
    for (Family family : Family.values()) {
      pending.put(family, new PendingRows());
      removed.put(family, new RemovedRanges());
    }
  }

  /// Returns the database, after waiting for any in-flight spill that could affect this column
  /// family.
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

  @SuppressWarnings("ReferenceEquality") // REMOVED is a sentinel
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

  /// Returns the last history entry of main revision `main`, or `null` if it has none.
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

  /// Records that every row in a range has been deleted, which lets a large batch replace the point
  /// deletes with one range tombstone.
  public void removedAll(RowRange range) {
    emptied.add(range);
  }

  /// Returns the size of all puts and deletes since the last [#write]. Overwrites are counted each
  /// time.
  public long changedBytes() {
    return changedBytes;
  }

  /// Returns the size of the rows that [#writeEarly] would spill.
  public long earlyBytes() {
    return earlyBytes;
  }

  /// Spills the rows that stay invisible until [#write], and coalesces the deletes that cannot be
  /// spilled into range tombstones. This is crash-safe because replay rewrites the same rows.
  ///
  /// Two kinds of rows are invisible: history rows, which are above every published revision, and
  /// tombstones for keys still in the stored `latest` column family, which takes precedence over
  /// `deleted`.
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

  /// Returns whether all rows in `[first, end)` are still deletes.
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

  /// Atomically writes all pending rows and `state`. Returns the number of bytes written since the
  /// last call, including spills.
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
      throw StorageFailure.of("build write batch", e);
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
      throw StorageFailure.of("build write batch", e);
    }
  }

  private long writeCollected() {
    long bytes = rows.getDataSize();
    db.write(rows);
    rows.clear();
    return bytes;
  }

  /// Discards all pending rows and deletes the spilled ones, which would otherwise be left trailing
  /// the rows of a later, smaller batch.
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
