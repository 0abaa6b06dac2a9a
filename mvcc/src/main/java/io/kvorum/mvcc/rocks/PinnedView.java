package io.kvorum.mvcc.rocks;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.Snapshot;

/// A RocksDB snapshot taken at a batch boundary. Safe for concurrent reads until its owner closes
/// it. Dropping history files bypasses snapshots, so their rows can still disappear from this view
/// (mvcc-R1, mvcc-R2).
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

  /// Returns a view of the same snapshot whose scans do not fill the block cache, for large reads.
  /// Valid until this view is closed.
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

  /// Returns a single-threaded view of the same snapshot that enforces `limit`. Valid until this
  /// view is closed.
  public StateView limitedTo(ReadLimit limit) {
    return new LimitedView(
        db, limit.tier() == ReadLimit.Tier.MEMORY ? memoryReads : pointReads, limit);
  }

  /// Opens the entries of one main revision for a potentially long read; see [RevisionEntries]. The
  /// result must be closed before this view.
  public RevisionEntries revision(long main) {
    byte[] from = KeyLayout.historyKey(main, 0);
    byte[] end = KeyLayout.historyKey(main + 1, 0);
    return new RevisionEntries(
        db.scanOnce(Family.HISTORY, from, end, snapshot),
        db.scanOnce(Family.HISTORY, from, end, snapshot),
        main);
  }

  /// Returns the underlying database, which stays open as long as this view does.
  public StateDb database() {
    return db;
  }

  /// Returns the database's in-flight write, if any. Safe to call after [#close].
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
