package io.kvorum.mvcc.rocks;

import io.kvorum.common.DiskBudget;
import java.nio.file.Path;

/// Cuts the undo window out of a checkpoint (mvcc-U6). The checkpoint's files are hard links, which
/// are only ever unlinked, so the store that it was taken from is unaffected.
public final class CheckpointTrimmer {
  private static final long NATIVE_BUDGET_BYTES = 16 << 20;
  private static final int MAX_BATCH_BYTES = 32 << 10;

  private CheckpointTrimmer() {}

  /// Creates a checkpoint in `target` whose window starts no earlier than `start`, as far as the
  /// history is compacted. Throws [StoreOpenException] or [StorageException] on failure.
  ///
  /// @param source a checkpoint, which can only be deleted afterward
  public static void trim(Path source, Path target, long start, Path nativeLibraryDirectory) {
    try (StateDb db =
        StateDb.open(source, new StateDbOptions(NATIVE_BUDGET_BYTES, nativeLibraryDirectory))) {
      StateRecord state;
      long revision;
      try (SnapshotView view = db.newSnapshotView()) {
        state = MetaTable.state(view);
        revision = SkippedRevisions.read(view).nextUsed(Math.min(start, state.compactedRevision()));
      }
      if (revision > Math.max(state.retention().revision(), StateRecord.EMPTY.currentRevision())) {
        retainFrom(db, state, revision);
        var unused = ValueTable.purge(db, revision);
        removeRetiredTombstones(db, revision);
        db.engine().flush();
        db.dropHistoryFilesBelow(revision);
        db.engine().shrink(revision, DiskBudget.dataReserveBytes(state.logicalBytes()));
      }
      db.checkpoint(target);
    }
  }

  private static void retainFrom(StateDb db, StateRecord state, long revision) {
    long cumulativeBytes =
        revision == state.compactedRevision()
            ? state.compactedHistoryBytes()
            : cumulativeHistoryBytes(db, revision);
    StateRecord trimmed =
        state.withRetention(new StateRecord.Retention(revision, cumulativeBytes, false));
    try (StorageEngine.Batch batch = db.engine().newBatch()) {
      batch.put(ColumnFamily.META, KeyLayout.stateKey(), trimmed.encode());
      db.write(batch);
    }
  }

  private static long cumulativeHistoryBytes(StateDb db, long revision) {
    byte[] from = KeyLayout.historyKey(revision, 0);
    byte[] end = KeyLayout.historyKey(revision + 1, 0);
    try (RowCursor last = db.engine().seekToLast(ColumnFamily.HISTORY, from, end)) {
      if (!last.isValid()) {
        throw StorageException.corruption("revision %d has no history", revision);
      }
      return HistoryEntry.parse(last.key(), last.value()).cumulativeSize();
    }
  }

  private static void removeRetiredTombstones(StateDb db, long revision) {
    try (RowCursor rows = db.engine().scan(ColumnFamily.RETIRED, new byte[0], null);
        StorageEngine.Batch batch = db.engine().newBatch()) {
      while (rows.isValid()) {
        for (; rows.isValid() && batch.sizeBytes() < MAX_BATCH_BYTES; rows.next()) {
          if (StoredRecord.parse(rows.value()).modRevision() < revision) {
            batch.delete(ColumnFamily.RETIRED, rows.key());
          }
        }
        db.write(batch);
        batch.clear();
      }
    }
  }
}
