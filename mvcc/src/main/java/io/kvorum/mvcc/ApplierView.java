package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.BlockCountTracker;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.ValueTable;

/// The writer state that outlives a batch: the applier's view of the database and its counters.
/// Replaced along with the database. Confined to the `apply` thread.
final class ApplierView implements AutoCloseable {
  final StateDb db;
  final StateBatch rows;
  final BlockCountTracker blocks;
  final LatestRecordLookup latestRecords;
  private final RecordCache cache;
  final StoreCounters counters;
  final KeyWriter keyWriter;

  ApplierView(StateDb db, StoreOptions options, StateRecord state) {
    this.db = db;
    ValueTable.removeUncommittedMarkers(db, state.currentRevision());
    RecordHasher hasher = new RecordHasher();
    this.rows = new StateBatch(db, options.minRangeDeleteKeys());
    this.blocks = new BlockCountTracker(rows, options.targetBlockKeys());
    this.cache = new RecordCache(options.recordCacheBytes());
    this.latestRecords = new LatestRecordLookup(rows, hasher, cache);
    this.counters = new StoreCounters(state);
    this.keyWriter = new KeyWriter(rows, blocks, latestRecords, hasher, counters);
  }

  CurrentKeySpace currentKeys() {
    return new CurrentKeySpace(rows, blocks.current(), cache, Long.MAX_VALUE);
  }

  /// Writes all pending changes and returns the number of bytes written.
  long write(StateRecord state) {
    blocks.flush();
    return rows.write(state);
  }

  /// Pins the last written state for publication.
  PinnedState pin(StateRecord committedState, DecodedAuth auth) {
    return new PinnedState(committedState, db.newSnapshotView(), blocks.publish(), cache, auth);
  }

  /// Discards all changes since the last write.
  void revert(StateRecord committedState) {
    rows.rollback();
    ValueTable.removeUncommittedMarkers(db, committedState.currentRevision());
    blocks.revert();
    latestRecords.clear();
    counters.reset(committedState);
  }

  @Override
  public void close() {
    rows.close();
  }
}
