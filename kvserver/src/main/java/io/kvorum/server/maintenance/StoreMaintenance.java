package io.kvorum.server.maintenance;

import io.kvorum.mvcc.MvccStore;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/// Long-running maintenance tasks that clients can request: hashes, backups and defragmentation.
/// Thread-safe.
final class StoreMaintenance {
  private final MvccStore store;
  private final Executor scanExecutor;
  private final SnapshotDownloadManager snapshots;
  private final Executor backgroundExecutor;
  private final Runnable defragmentTask;
  private final AtomicBoolean defragmenting = new AtomicBoolean();

  /// @param scanExecutor runs full-store scans serially and rejects them when its queue is full.
  ///   Must not share the read pool, where a few hashes would block all large reads
  /// @param backgroundExecutor runs tasks that can take minutes and that no client waits for
  /// @param defragmentTask rewrites the store's files to reclaim the space used by deleted rows
  StoreMaintenance(
      MvccStore store,
      Executor scanExecutor,
      SnapshotDownloadManager snapshots,
      Executor backgroundExecutor,
      Runnable defragmentTask) {
    this.store = store;
    this.scanExecutor = scanExecutor;
    this.snapshots = snapshots;
    this.backgroundExecutor = backgroundExecutor;
    this.defragmentTask = defragmentTask;
  }

  MvccStore store() {
    return store;
  }

  Executor scanExecutor() {
    return scanExecutor;
  }

  SnapshotDownloadManager snapshots() {
    return snapshots;
  }

  /// Starts a defragmentation in the background, unless one is already running.
  void startDefragmentation() {
    if (defragmenting.compareAndSet(false, true)) {
      backgroundExecutor.execute(
          () -> {
            try {
              defragmentTask.run();
            } finally {
              defragmenting.set(false);
            }
          });
    }
  }
}
