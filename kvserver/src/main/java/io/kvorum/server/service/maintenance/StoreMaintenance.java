package io.kvorum.server.service.maintenance;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Long-running maintenance tasks that clients can request: hashes and defragmentation.
/// Thread-safe.
final class StoreMaintenance {
  private static final Logger log = LoggerFactory.getLogger(StoreMaintenance.class);

  private final MvccStore store;
  private final Executor scanExecutor;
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
      Executor backgroundExecutor,
      Runnable defragmentTask) {
    this.store = store;
    this.scanExecutor = scanExecutor;
    this.backgroundExecutor = backgroundExecutor;
    this.defragmentTask = defragmentTask;
  }

  MvccStore store() {
    return store;
  }

  Executor scanExecutor() {
    return scanExecutor;
  }

  Executor backgroundExecutor() {
    return backgroundExecutor;
  }

  /// Starts a defragmentation in the background, unless one is already running. Can block.
  ///
  /// @throws InsufficientSpaceException if the disk has no room for it
  void startDefragmentation() {
    if (defragmenting.get()) {
      return;
    }
    store.checkSpaceForDefragmentation();
    if (defragmenting.compareAndSet(false, true)) {
      backgroundExecutor.execute(this::defragment);
    }
  }

  private void defragment() {
    try {
      defragmentTask.run();
    } catch (InsufficientSpaceException e) {
      log.atWarn().addKeyValue("reason", e.getMessage()).log("abandoned defragmentation");
    } finally {
      defragmenting.set(false);
    }
  }
}
