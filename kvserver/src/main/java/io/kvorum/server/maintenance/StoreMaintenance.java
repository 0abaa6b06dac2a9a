package io.kvorum.server.maintenance;

import io.kvorum.mvcc.MvccStore;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/// Long-running maintenance tasks that clients can request: hashes, backups and defragmentation.
/// Thread-safe.
final class StoreMaintenance {
  private final MvccStore store;
  private final Executor scans;
  private final SnapshotDownloadManager snapshots;
  private final Executor background;
  private final Runnable defragmentation;
  private final AtomicBoolean defragmenting = new AtomicBoolean();

  /// @param scans runs full-store scans serially and rejects them when its queue is full. Must not
  ///   share the read pool, where a few hashes would block all large reads
  /// @param background runs tasks that can take minutes and that no client waits for
  /// @param defragmentation rewrites the store's files to reclaim the space used by deleted rows
  StoreMaintenance(
      MvccStore store,
      Executor scans,
      SnapshotDownloadManager snapshots,
      Executor background,
      Runnable defragmentation) {
    this.store = store;
    this.scans = scans;
    this.snapshots = snapshots;
    this.background = background;
    this.defragmentation = defragmentation;
  }

  MvccStore store() {
    return store;
  }

  Executor scans() {
    return scans;
  }

  SnapshotDownloadManager snapshots() {
    return snapshots;
  }

  /// Starts a defragmentation in the background, unless one is already running.
  void startDefragmentation() {
    if (defragmenting.compareAndSet(false, true)) {
      background.execute(
          () -> {
            try {
              defragmentation.run();
            } finally {
              defragmenting.set(false);
            }
          });
    }
  }
}
