package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The pending writes for the current batch of log entries, overlaid on the database to form the
/// applier's view (spec/mvcc.md §4). Confined to the `apply` thread and reused across batches.
///
/// A large command's changes may not fit in memory. Rows that stay invisible until the batch is
/// published are therefore spilled to the database, and adjacent deletes are coalesced into range
/// tombstones. If the remaining deletes are still too large, they become [SpilledDeletes] (decision
/// 9).
public final class StateBatch implements StateView, AutoCloseable {
  /// The minimum number of adjacent deletes to coalesce. Range tombstones slow down all reads until
  /// RocksDB has compacted the files they cover.
  public static final int MIN_RANGE_DELETE_KEYS = 128;

  /// Shorter runs are also coalesced if their keys total at least this size.
  private static final int MIN_RANGE_DELETE_BYTES = 256 << 10;

  /// The approximate heap overhead of a pending delete or range tombstone.
  private static final int DELETE_OVERHEAD_BYTES = 64;

  private static final long MAX_ROLLBACK_BATCH_BYTES = 4L << 20;

  /// The sentinel value for a pending delete; compared by identity.
  static final byte[] REMOVED = new byte[0];

  private final StateDb db;
  private final int minRangeDeleteKeys;
  private final Map<ColumnFamily, PendingRows> pending = new EnumMap<>(ColumnFamily.class);
  private final Map<ColumnFamily, RangeTombstones> rangeTombstones =
      new EnumMap<>(ColumnFamily.class);
  // Keys that may be absent from the stored `latest` column family. Their tombstones must not be
  // spilled.
  private final NavigableSet<byte[]> unspillableKeys = new TreeSet<>(Arrays::compareUnsigned);
  private final List<RowRange> deletedRanges = new ArrayList<>();
  private final StorageEngine.Batch writeBatch;
  private final BackgroundWriter spills = new BackgroundWriter();
  private final SpilledDeletes spilledDeletes;
  private long changedBytes;
  private long spillableBytes;
  private long spilledDeleteBytes;
  private byte @Nullable [] firstSpilledKey;
  private byte @Nullable [] lastSpilledKey;

  public StateBatch(StateDb db) {
    this(db, MIN_RANGE_DELETE_KEYS);
  }

  /// @param minRangeDeleteKeys the minimum number of adjacent deletes to coalesce into a range
  ///   tombstone
  public StateBatch(StateDb db, int minRangeDeleteKeys) {
    db.retain();
    this.db = db;
    this.writeBatch = db.engine().newBatch();
    this.spilledDeletes = new SpilledDeletes(db);
    this.minRangeDeleteKeys = minRangeDeleteKeys;
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      pending.put(columnFamily, new PendingRows());
      rangeTombstones.put(columnFamily, new RangeTombstones());
    }
  }

  /// Returns the database, after waiting for any in-flight spill that could affect this column
  /// family.
  private StorageEngine dbAfterSpills(ColumnFamily columnFamily) {
    if (isSpillable(columnFamily)) {
      spills.await();
    }
    return db.engine();
  }

  private static boolean isSpillable(ColumnFamily columnFamily) {
    return columnFamily == ColumnFamily.HISTORY
        || columnFamily == ColumnFamily.VALUE
        || columnFamily == ColumnFamily.DELETED;
  }

  private PendingRows pending(ColumnFamily columnFamily) {
    return requireNonNull(pending.get(columnFamily));
  }

  private RangeTombstones rangeTombstones(ColumnFamily columnFamily) {
    return requireNonNull(rangeTombstones.get(columnFamily));
  }

  @SuppressWarnings("ReferenceEquality") // REMOVED is a sentinel
  static boolean isRemoved(byte[] pendingValue) {
    return pendingValue == REMOVED;
  }

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    byte[] value = pending(columnFamily).get(key);
    if (value == null) {
      return rangeTombstones(columnFamily).coveringRangeEnd(key) == null
          ? dbAfterSpills(columnFamily).get(columnFamily, key)
          : null;
    }
    return isRemoved(value) ? null : value;
  }

  @Override
  public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    if (!KeyLayout.isBefore(from, end)) {
      return db.engine().scan(columnFamily, from, from);
    }
    PendingRows overlay = pending(columnFamily);
    int first = overlay.ceiling(from);
    int last = end == null ? overlay.size() : overlay.ceiling(end);
    DbCursor all = dbAfterSpills(columnFamily).scan(columnFamily, from, end);
    RangeTombstones tombstones = rangeTombstones(columnFamily);
    RowCursor stored =
        tombstones.overlaps(from, end) ? new RangeSkippingCursor(all, tombstones) : all;
    return first == last ? stored : new OverlayCursor(stored, overlay, first, last);
  }

  /// Returns the last history entry of main revision `revision`, or `null` if it has none.
  public @Nullable HistoryEntry lastHistoryEntry(long revision) {
    byte[] from = KeyLayout.historyKey(revision, 0);
    byte[] end = KeyLayout.historyKey(revision + 1, 0);
    PendingRows history = pending(ColumnFamily.HISTORY);
    int row = history.ceiling(end) - 1;
    if (row >= 0 && !KeyLayout.isBefore(history.key(row), from)) {
      return HistoryEntry.parse(history.key(row), history.value(row));
    }
    try (RowCursor last =
        dbAfterSpills(ColumnFamily.HISTORY).seekToLast(ColumnFamily.HISTORY, from, end)) {
      return last.isValid() ? HistoryEntry.parse(last.key(), last.value()) : null;
    }
  }

  /// Puts a row. The arrays must not be modified afterward.
  public void put(ColumnFamily columnFamily, byte[] key, byte[] value) {
    pending(columnFamily).put(key, value);
    int bytes = key.length + value.length;
    changedBytes += bytes;
    if (isSpillable(columnFamily)) {
      spillableBytes += bytes;
    }
  }

  public void remove(ColumnFamily columnFamily, byte[] key) {
    pending(columnFamily).put(key, REMOVED);
    changedBytes += key.length;
  }

  /// Deletes a key from the `latest` column family and writes its tombstone to `deleted`.
  public void putTombstone(byte[] key, byte[] tombstone) {
    if (pending(ColumnFamily.LATEST).put(key, REMOVED)) {
      unspillableKeys.add(key);
    }
    changedBytes += key.length;
    put(ColumnFamily.DELETED, key, tombstone);
  }

  /// Records that every row in a range has been deleted, which lets a large batch replace the point
  /// deletes with one range tombstone.
  public void markRangeDeleted(RowRange range) {
    deletedRanges.add(range);
  }

  /// Returns the size of all puts and deletes since the last [#write]. Overwrites are counted each
  /// time.
  public long changedBytes() {
    return changedBytes;
  }

  /// Returns the size of the rows that [#spill] would spill.
  public long spillableBytes() {
    return spillableBytes;
  }

  /// Spills the rows that stay invisible until [#write], and coalesces the deletes that cannot be
  /// spilled into range tombstones. This is crash-safe because replay rewrites the same rows.
  ///
  /// Three kinds of rows are invisible: history rows, which are above every published revision; the
  /// large values and release markers that belong to them; and tombstones for keys still in the
  /// stored `latest` column family, which takes precedence over `deleted`.
  public void spill() {
    PendingRows history = pending(ColumnFamily.HISTORY);
    if (!history.isEmpty()) {
      firstSpilledKey = firstSpilledKey == null ? history.key(0) : firstSpilledKey;
      lastSpilledKey = history.key(history.size() - 1);
    }
    pending.put(ColumnFamily.HISTORY, new PendingRows());
    PendingRows tombstones = drainSpillableTombstones();
    PendingRows values = pending(ColumnFamily.VALUE);
    pending.put(ColumnFamily.VALUE, new PendingRows());
    spills.submit(() -> write(history, values, tombstones));
    spillableBytes = 0;
    coalesceDeletedRanges();
    coalesceDeletes(ColumnFamily.LATEST);
    coalesceDeletes(ColumnFamily.LEASE);
  }

  /// Spills the deletes of keys and lease attachments if they retain more than `maxBytes`. Must
  /// directly follow [#spill], which writes the history that is needed to undo them.
  public void spillDeletesAbove(long maxBytes) {
    for (ColumnFamily columnFamily : List.of(ColumnFamily.LATEST, ColumnFamily.LEASE)) {
      if (retainedDeleteBytes(columnFamily) > maxBytes) {
        spills.await();
        spilledDeleteBytes +=
            spilledDeletes.write(
                columnFamily, pending(columnFamily), rangeTombstones(columnFamily));
      }
    }
  }

  private long retainedDeleteBytes(ColumnFamily columnFamily) {
    long bytes = rangeTombstones(columnFamily).retainedBytes(DELETE_OVERHEAD_BYTES);
    PendingRows rows = pending(columnFamily);
    for (int row = 0; row < rows.size(); row++) {
      if (isRemoved(rows.value(row))) {
        bytes += DELETE_OVERHEAD_BYTES + rows.key(row).length;
      }
    }
    return bytes;
  }

  private void coalesceDeletedRanges() {
    for (RowRange range : deletedRanges.reversed()) {
      PendingRows rows = pending(range.columnFamily());
      int first = rows.ceiling(range.from());
      int end = rows.ceiling(range.end());
      if (shouldCoalesce(rows, first, end) && allRemoved(rows, first, end)) {
        rows.removeRange(first, end);
        rangeTombstones(range.columnFamily()).add(range.from(), range.end());
      }
    }
    deletedRanges.clear();
  }

  private boolean shouldCoalesce(PendingRows rows, int first, int end) {
    return end - first >= minRangeDeleteKeys
        || IntStream.range(first, end).mapToLong(row -> rows.key(row).length).sum()
            >= MIN_RANGE_DELETE_BYTES;
  }

  /// Returns whether all rows in `[first, end)` are still deletes.
  private static boolean allRemoved(PendingRows rows, int first, int end) {
    for (int row = first; row < end; row++) {
      if (!isRemoved(rows.value(row))) {
        return false;
      }
    }
    return true;
  }

  private PendingRows drainSpillableTombstones() {
    PendingRows all = pending(ColumnFamily.DELETED);
    if (canSpillAll(all)) {
      pending.put(ColumnFamily.DELETED, new PendingRows());
      return all;
    }
    PendingRows spillable = new PendingRows();
    PendingRows retained = new PendingRows();
    for (int row = 0; row < all.size(); row++) {
      (canSpill(all, row) ? spillable : retained).put(all.key(row), all.value(row));
    }
    pending.put(ColumnFamily.DELETED, retained);
    return spillable;
  }

  private long write(PendingRows history, PendingRows values, PendingRows tombstones) {
    try (StorageEngine.Batch batch = db.engine().newBatch()) {
      addToBatch(history, ColumnFamily.HISTORY, batch);
      addToBatch(values, ColumnFamily.VALUE, batch);
      addToBatch(tombstones, ColumnFamily.DELETED, batch);
      db.write(batch);
      return batch.sizeBytes();
    }
  }

  private boolean canSpillAll(PendingRows tombstones) {
    for (int row = 0; row < tombstones.size(); row++) {
      if (!canSpill(tombstones, row)) {
        return false;
      }
    }
    return true;
  }

  private boolean canSpill(PendingRows tombstones, int row) {
    return !isRemoved(tombstones.value(row)) && !unspillableKeys.contains(tombstones.key(row));
  }

  /// Reads only between the first delete and the last, because a cursor steps over every stored
  /// tombstone on its way to the next row.
  private void coalesceDeletes(ColumnFamily columnFamily) {
    PendingRows rows = pending(columnFamily);
    IntSummaryStatistics deletes =
        IntStream.range(0, rows.size())
            .filter(row -> isRemoved(rows.value(row)))
            .summaryStatistics();
    if (deletes.getCount() < minRangeDeleteKeys) {
      return;
    }
    byte[] end = KeyLayout.successor(rows.key(deletes.getMax()));
    try (DbCursor stored = db.engine().scan(columnFamily, rows.key(deletes.getMin()), end)) {
      rangeTombstones(columnFamily).coalesce(rows, stored, minRangeDeleteKeys);
    }
  }

  /// Atomically writes all pending rows and `state`. Returns the number of bytes written since the
  /// last call, including spills.
  public long write(StateRecord state) {
    MetaTable.putState(this, state);
    spilledDeletes.prepareCommit(this);
    for (ColumnFamily columnFamily : ColumnFamily.values()) {
      addToBatch(rangeTombstones(columnFamily), columnFamily);
      addToBatch(pending(columnFamily), columnFamily, writeBatch);
    }
    spills.await();
    long bytes = spills.getAndResetBytesWritten() + spilledDeleteBytes + commitWriteBatch();
    spilledDeletes.onCommitted();
    clearPending();
    return bytes;
  }

  private void addToBatch(RangeTombstones ranges, ColumnFamily columnFamily) {
    for (Map.Entry<byte[], byte[]> range : ranges.asMap().entrySet()) {
      writeBatch.deleteRange(columnFamily, range.getKey(), range.getValue());
    }
  }

  private void addToBatch(
      PendingRows rows, ColumnFamily columnFamily, StorageEngine.Batch writeBatch) {
    for (int row = 0; row < rows.size(); row++) {
      if (isRemoved(rows.value(row))) {
        writeBatch.delete(columnFamily, rows.key(row));
      } else {
        writeBatch.put(columnFamily, rows.key(row), rows.value(row));
      }
    }
  }

  private long commitWriteBatch() {
    long bytes = writeBatch.sizeBytes();
    db.write(writeBatch);
    writeBatch.clear();
    return bytes;
  }

  /// Discards all pending rows and deletes the spilled ones, which would otherwise be left behind
  /// if a later batch wrote fewer rows.
  public void rollback() {
    spills.await();
    spills.getAndResetBytesWritten();
    writeBatch.clear();
    byte[] first = firstSpilledKey;
    byte[] last = lastSpilledKey;
    clearPending();
    spilledDeletes.rollback();
    if (first != null && last != null) {
      removeSpilled(first, KeyLayout.successor(last));
    }
  }

  private void removeSpilled(byte[] from, byte[] end) {
    try (RowCursor spills = db.engine().scan(ColumnFamily.HISTORY, from, end)) {
      while (spills.isValid()) {
        HistoryEntry entry = HistoryEntry.parse(spills.key(), spills.value());
        remove(ColumnFamily.HISTORY, spills.key());
        byte[] tombstone = db.engine().get(ColumnFamily.DELETED, entry.key());
        if (tombstone != null
            && StoredRecord.parse(tombstone).modRevision() >= entry.mainRevision()) {
          remove(ColumnFamily.DELETED, entry.key());
        }
        if (changedBytes >= MAX_ROLLBACK_BATCH_BYTES) {
          writeRemovals();
        }
        spills.next();
      }
    }
    writeRemovals();
  }

  private void writeRemovals() {
    addToBatch(pending(ColumnFamily.HISTORY), ColumnFamily.HISTORY, writeBatch);
    addToBatch(pending(ColumnFamily.DELETED), ColumnFamily.DELETED, writeBatch);
    commitWriteBatch();
    clearPending();
  }

  private void clearPending() {
    pending.values().forEach(PendingRows::clear);
    rangeTombstones.values().forEach(RangeTombstones::clear);
    unspillableKeys.clear();
    deletedRanges.clear();
    changedBytes = 0;
    spillableBytes = 0;
    spilledDeleteBytes = 0;
    firstSpilledKey = null;
    lastSpilledKey = null;
  }

  @Override
  public void close() {
    spilledDeletes.close();
    spills.close();
    writeBatch.close();
    db.release();
  }
}
