package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import java.util.Map;

/// Deletes keys and lease attachments ahead of a batch's atomic write, when they no longer fit in
/// memory (mvcc-W4). Confined to the `apply` thread.
///
/// Readers do not see these deletes, because they use the published snapshot, and checkpoints wait
/// for the batch. A flush can make them durable, so they are written along with a marker. If the
/// batch never commits, its spilled history serves as the undo log.
public final class SpilledDeletes {
  private static final byte[] MARKER_KEY = KeyLayout.metaKey(KeyLayout.UNDO_KEY);
  private static final byte[] MARKER_VALUE = {1};
  private static final long MAX_UNDO_BATCH_BYTES = 4L << 20;

  private final StateDb db;
  private boolean active;

  SpilledDeletes(StateDb db) {
    this.db = db;
  }

  /// Moves the deletes that can be undone from `rows` and `ranges` to the database, and returns the
  /// number of bytes written. The history of these deletes must already have been written.
  long write(ColumnFamily columnFamily, PendingRows rows, RangeTombstones ranges) {
    if (!active) {
      db.checkpointLock().beginBatch();
      active = true;
    }
    try (StorageEngine.Batch batch = db.engine().newBatch()) {
      batch.put(ColumnFamily.META, MARKER_KEY, MARKER_VALUE);
      for (Map.Entry<byte[], byte[]> range : ranges.asMap().entrySet()) {
        if (canUndo(columnFamily, range.getValue())) {
          batch.deleteRange(columnFamily, range.getKey(), range.getValue());
        }
      }
      ranges.removeIf(end -> canUndo(columnFamily, end));
      for (int row = rows.size() - 1; row >= 0; row--) {
        if (StateBatch.isRemoved(rows.value(row)) && canUndo(columnFamily, rows.key(row))) {
          batch.delete(columnFamily, rows.key(row));
          rows.removeRange(row, row + 1);
        }
      }
      db.write(batch);
      return batch.sizeBytes();
    }
  }

  /// Leases have no history. Their rows sort after all attachments.
  private static boolean canUndo(ColumnFamily columnFamily, byte[] key) {
    return columnFamily == ColumnFamily.LATEST || LeaseTable.isAttachment(key);
  }

  /// Makes the atomic write of `rows` remove the marker.
  void prepareCommit(StateBatch rows) {
    if (active) {
      rows.remove(ColumnFamily.META, MARKER_KEY);
    }
  }

  /// Called after the atomic write.
  void onCommitted() {
    if (active) {
      active = false;
      db.checkpointLock().endBatch();
    }
  }

  void rollback() {
    if (active) {
      undo(db);
      active = false;
      db.checkpointLock().endBatch();
    }
  }

  void close() {
    if (active) {
      db.checkpointLock().abandonBatch();
    }
  }

  /// Restores the rows deleted by a batch that did not commit, if there was one. Can be repeated
  /// after a crash, because the marker is removed last.
  public static void undo(StateDb db) {
    if (db.engine().get(ColumnFamily.META, MARKER_KEY) == null) {
      return;
    }
    long revision;
    try (SnapshotView view = db.newSnapshotView()) {
      revision = MetaTable.state(view).currentRevision();
    }
    try (StorageEngine.Batch batch = db.engine().newBatch();
        RowCursor rows =
            db.engine().scan(ColumnFamily.HISTORY, KeyLayout.historyKey(revision + 1, 0), null)) {
      for (; rows.isValid(); rows.next()) {
        HistoryEntry entry = HistoryEntry.parse(rows.key(), rows.value());
        StoredRecord replaced = entry.oldRecord();
        if (replaced != null && replaced.isLive() && replaced.modRevision() <= revision) {
          restore(batch, entry.key(), replaced);
        }
        if (batch.sizeBytes() >= MAX_UNDO_BATCH_BYTES) {
          db.write(batch);
          batch.clear();
        }
      }
      batch.delete(ColumnFamily.META, MARKER_KEY);
      db.write(batch);
    }
  }

  private static void restore(StorageEngine.Batch batch, byte[] key, StoredRecord record) {
    batch.put(
        ColumnFamily.LATEST, key, Arrays.copyOfRange(record.bytes(), record.from(), record.to()));
    if (record.lease() != 0) {
      batch.put(
          ColumnFamily.LEASE,
          KeyLayout.attachmentKey(record.lease(), key),
          LeaseTable.ATTACHMENT_VALUE);
    }
  }
}
