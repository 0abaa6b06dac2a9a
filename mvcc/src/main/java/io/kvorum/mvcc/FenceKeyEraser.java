package io.kvorum.mvcc;

import static io.kvorum.mvcc.MaintenanceThread.MAX_BATCH_BYTES;

import io.kvorum.mvcc.PurgeQueue.Task;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Has the applier move the block boundaries that are named after deleted keys (mvcc-N1). Runs on
/// the [MaintenanceThread].
record FenceKeyEraser(MaintenanceThread thread) {
  /// Each costs the applier a seek, which can go to the disk.
  private static final int MAX_BATCH_KEYS = 64;

  /// Erases the fence keys from `from` on, and then runs `next`.
  void erase(byte[] from, CompletableFuture<Void> future, Runnable next) {
    List<byte[]> fenceKeys = readFenceKeys(from);
    if (fenceKeys.isEmpty()) {
      next.run();
      return;
    }
    thread.runAfterApplying(
        new Task(view -> fenceKeys.forEach(view.blocks::eraseFenceKey)),
        future,
        () -> erase(KeyLayout.successor(fenceKeys.getLast()), future, next));
  }

  private List<byte[]> readFenceKeys(byte[] from) {
    List<byte[]> fenceKeys = new ArrayList<>();
    long bytes = 0;
    PinnedState pinnedState = thread.pinLatest();
    try (RowCursor rows = pinnedState.view().scan(ColumnFamily.COUNT, from, null)) {
      while (fenceKeys.size() < MAX_BATCH_KEYS && bytes < MAX_BATCH_BYTES && rows.isValid()) {
        fenceKeys.add(rows.key());
        bytes += fenceKeys.getLast().length;
        rows.next();
      }
    } finally {
      pinnedState.release();
    }
    return fenceKeys;
  }
}
