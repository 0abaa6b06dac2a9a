package io.kvorum.mvcc.rocks;

import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A snapshot taken at a batch boundary. Safe for concurrent reads until its owner closes it.
/// Dropping history files bypasses snapshots, so their rows can still disappear from this view
/// (mvcc-R1, mvcc-R2).
public final class SnapshotView implements StateView, AutoCloseable {
  private final StateDb db;
  private final StorageEngine.Snapshot snapshot;

  SnapshotView(StateDb db) {
    db.retain();
    this.db = db;
    this.snapshot = db.engine().newSnapshot();
  }

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    return snapshot.get(columnFamily, key, ReadLimit.Tier.DISK);
  }

  @Override
  public List<byte @Nullable []> getAll(ColumnFamily columnFamily, List<byte[]> keys) {
    return snapshot.getAll(columnFamily, keys);
  }

  @Override
  public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    return snapshot.scan(columnFamily, from, end);
  }

  /// Returns a view of the same snapshot whose scans do not fill the block cache, for large reads.
  /// Valid until this view is closed.
  public StateView withoutCacheFill() {
    return new StateView() {
      @Override
      public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
        return SnapshotView.this.get(columnFamily, key);
      }

      @Override
      public List<byte @Nullable []> getAll(ColumnFamily columnFamily, List<byte[]> keys) {
        return snapshot.getAll(columnFamily, keys);
      }

      @Override
      public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
        return snapshot.scanWithoutCacheFill(columnFamily, from, end);
      }
    };
  }

  /// Returns a single-threaded view of the same snapshot that enforces `limit`. Valid until this
  /// view is closed.
  public StateView withLimit(ReadLimit limit) {
    return new LimitedView(snapshot, limit);
  }

  /// Scans the history backward, from just before (`endRevision`, `endSubRevision`) to the first
  /// entry of `firstRevision`.
  public ReverseHistoryIterator scanHistoryBackward(
      long firstRevision, long endRevision, int endSubRevision) {
    byte[] end = KeyLayout.historyKey(endRevision, endSubRevision);
    return new ReverseHistoryIterator(
        this,
        snapshot.scanWithoutCacheFill(ColumnFamily.HISTORY, end, end),
        firstRevision,
        endRevision,
        endSubRevision);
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
    snapshot.close();
    db.release();
  }
}
