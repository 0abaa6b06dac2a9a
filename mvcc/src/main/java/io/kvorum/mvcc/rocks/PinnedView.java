package io.kvorum.mvcc.rocks;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.Snapshot;

/// The state at one batch boundary, which later writes do not change. Any number of threads may
/// read it until its owner closes it. Files that are dropped from `history` disappear from it
/// nevertheless (mvcc-R1, mvcc-R2).
public final class PinnedView implements StateView, AutoCloseable {
  private final StateDb db;
  private final Snapshot snapshot;
  private final ReadOptions pointReads;
  private final ReadOptions memoryReads;

  PinnedView(StateDb db, Snapshot snapshot) {
    db.retain();
    this.db = db;
    this.snapshot = snapshot;
    this.pointReads = new ReadOptions().setSnapshot(snapshot);
    this.memoryReads = new ReadOptions(pointReads).setReadTier(ReadTier.BLOCK_CACHE_TIER);
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    return db.get(family, key, pointReads);
  }

  @Override
  public RowCursor scan(Family family, byte[] from, byte @Nullable [] end) {
    return db.scan(family, from, end, snapshot);
  }

  /// The same state, for a read of much data. The blocks that its scans load do not stay in the
  /// cache, so they do not displace what others need. Valid as long as this view.
  public StateView once() {
    return new StateView() {
      @Override
      public byte @Nullable [] get(Family family, byte[] key) {
        return PinnedView.this.get(family, key);
      }

      @Override
      public RowCursor scan(Family family, byte[] from, byte @Nullable [] end) {
        return db.scanOnce(family, from, end, snapshot);
      }
    };
  }

  /// The same state, for one thread and a limited amount of work. Valid as long as this view.
  public StateView limitedTo(ReadLimit limit) {
    return new LimitedView(
        db, limit.tier() == ReadLimit.Tier.MEMORY ? memoryReads : pointReads, limit);
  }

  /// The entries of one main revision, for a read that may take long (see [RevisionEntries]). Must
  /// be closed before this view.
  public RevisionEntries revision(long main) {
    byte[] from = KeyLayout.historyKey(main, 0);
    byte[] end = KeyLayout.historyKey(main + 1, 0);
    return new RevisionEntries(
        db.scanOnce(Family.HISTORY, from, end, snapshot),
        db.scanOnce(Family.HISTORY, from, end, snapshot),
        main);
  }

  /// The database that contains the state. It is open as long as this view is.
  public StateDb database() {
    return db;
  }

  /// The write to this view's database that is in progress, if any. Safe after [#close].
  public OptionalLong pendingWrite() {
    return db.pendingWrite();
  }

  @Override
  public void close() {
    pointReads.close();
    memoryReads.close();
    db.releaseSnapshot(snapshot);
    db.release();
  }
}
