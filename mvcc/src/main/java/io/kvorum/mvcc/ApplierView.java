package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockCountTracker;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.MetaTable;
import io.kvorum.mvcc.rocks.SkippedRevisions;
import io.kvorum.mvcc.rocks.SpilledDeletes;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.ValueTable;

/// The writer state that outlives a batch: the applier's view of the database and its counters.
/// Replaced along with the database. Confined to the `apply` thread.
final class ApplierView implements AutoCloseable {
  final StateDb db;
  final StateBatch rows;
  final BlockCountTracker blocks;
  final LatestRecordLookup latestRecords;
  private final long cacheBytes;
  private RecordCache cache;
  private final PastCounts pastCounts = new PastCounts(PastCounts.DEFAULT_BYTES);
  private final ScanStarts scanStarts = new ScanStarts();
  private final EventHashSums eventHashes;
  final StoreCounters counters;
  final KeyWriter keyWriter;
  MetadataHash metadataHash;
  boolean isRebasing;

  ApplierView(StateDb db, StoreOptions options, StateRecord state) {
    this.db = db;
    SpilledDeletes.undo(db);
    ValueTable.removeUncommittedMarkers(db, state.currentRevision());
    RecordHasher hasher = new RecordHasher();
    this.rows = new StateBatch(db, options.minRangeDeleteKeys());
    try {
      this.blocks = new BlockCountTracker(rows, options.targetBlockKeys());
      this.metadataHash = MetadataHash.of(rows);
      this.isRebasing = hasRebaseMarker(rows);
    } catch (RuntimeException e) {
      rows.close(); // or closing the database would wait forever
      throw e;
    }
    this.cacheBytes = options.recordCacheBytes();
    this.cache = new RecordCache(cacheBytes);
    this.latestRecords = new LatestRecordLookup(rows, hasher, cache);
    this.counters = new StoreCounters(state);
    this.eventHashes = new EventHashSums(state.currentRevision(), options.eventsPerHashMark());
    this.keyWriter =
        new KeyWriter(rows, blocks, latestRecords, hasher, counters, eventHashes, scanStarts);
  }

  private static boolean hasRebaseMarker(StateBatch rows) {
    byte[] marker = MetaTable.get(rows, StoreRebase.MARKER);
    return marker != null && marker.length > 0;
  }

  /// Leaves the cache to the states that are already pinned. A reader takes any cached record that
  /// is no newer than its state for its own, which does not hold for the records of a rebase.
  void replaceCache() {
    cache = new RecordCache(cacheBytes);
    latestRecords.setCache(cache);
  }

  /// Clears the caches that name keys which readers have come across, for a purge.
  void clearReadCaches() {
    pastCounts.clear();
    scanStarts.clear();
  }

  CurrentKeySpace currentKeys() {
    return new CurrentKeySpace(rows, blocks.current(), cache, Long.MAX_VALUE);
  }

  /// Returns the state hash, including pending changes (mvcc-H5).
  long stateHash() {
    long hash = RecordHasher.combine(counters.liveHashSum, counters.currentRevision);
    hash = RecordHasher.combine(hash, counters.compactedRevision);
    hash = RecordHasher.combine(hash, counters.liveBytes);
    hash =
        RecordHasher.combine(
            hash, counters.cumulativeHistoryBytes - counters.compactedHistoryBytes);
    return RecordHasher.combine(hash, metadataHash.sum());
  }

  /// Moves the start of the undo window forward to `start`, which must have been compacted. The
  /// window never starts at a skipped revision (mvcc-U7).
  void retainFrom(long start) {
    if (start > counters.retention.revision()) {
      long revision = start == counters.compactedRevision ? start : nextUsed(start);
      counters.retention =
          new StateRecord.Retention(
              revision,
              revision == counters.compactedRevision
                  ? counters.compactedHistoryBytes
                  : cumulativeHistoryBytes(revision),
              false);
    }
  }

  /// See [SkippedRevisions#nextUsed].
  long nextUsed(long revision) {
    return SkippedRevisions.read(rows).nextUsed(revision);
  }

  /// Returns the size of all versions that had been replaced by the end of a retained revision.
  long cumulativeHistoryBytes(long revision) {
    if (revision <= StateRecord.EMPTY.currentRevision()) {
      return 0;
    }
    HistoryEntry last = rows.lastHistoryEntry(revision);
    if (last == null) {
      throw StorageException.corruption("revision %d has no history", revision);
    }
    return last.cumulativeSize();
  }

  /// Writes all pending changes and returns the number of bytes written.
  long write(StateRecord state) {
    blocks.flush();
    return rows.write(state);
  }

  /// Pins the last written state for publication.
  PinnedState pin(StateRecord committedState, DecodedAuth auth) {
    return new PinnedState(
        committedState,
        latestRecords.endBatch(),
        db.newSnapshotView(),
        blocks.publish(),
        isRebasing ? new RecordCache(0) : cache,
        isRebasing ? PastCounts.NONE : pastCounts,
        scanStarts.publish(),
        auth,
        metadataHash.sum(),
        eventHashes.publish(committedState.currentRevision()),
        isRebasing);
  }

  /// Discards all changes since the last write.
  void revert(StateRecord committedState) {
    rows.rollback();
    ValueTable.removeUncommittedMarkers(db, committedState.currentRevision());
    blocks.revert();
    latestRecords.clear();
    counters.reset(committedState);
    eventHashes.revert(committedState.currentRevision());
    metadataHash = MetadataHash.of(rows);
    isRebasing = hasRebaseMarker(rows);
  }

  @Override
  public void close() {
    rows.close();
  }
}
