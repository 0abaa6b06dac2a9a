package io.kvorum.mvcc.rocks;

import io.kvorum.common.Invariant;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/// A store's database: a [StorageEngine] that is shared by the applier and the readers.
///
/// Writes become durable at the next atomic flush, and unflushed writes are replayed from the Raft
/// log. The database is reference counted and [#close()] waits for the last reference, because a
/// native call on a closed database crashes the process. Thread-safe. Only the `apply` thread
/// writes rows that readers can see.
public final class StateDb implements AutoCloseable {
  private final Path location;
  private final StorageEngine engine;
  private final FailureLatch failureLatch;
  private final AtomicLong refCount = new AtomicLong(1);
  private final AtomicLong startedWrites = new AtomicLong();
  private final AtomicLong finishedWrites = new AtomicLong();
  private final CheckpointLock checkpointLock = new CheckpointLock();
  private final CompletableFuture<Void> releaseFuture = new CompletableFuture<>();

  private StateDb(Path location, StorageEngine engine, FailureLatch failureLatch) {
    this.location = location;
    this.engine = engine;
    this.failureLatch = failureLatch;
  }

  /// Opens or creates the database in `directory`. Throws [StoreOpenException] on failure, leaving
  /// the files unmodified.
  public static StateDb open(Path directory, StateDbOptions options) {
    FailureLatch failureLatch = new FailureLatch();
    StorageEngine engine =
        directory.getFileSystem() instanceof StorageEngine.Provider provider
            ? provider.open(directory, failureLatch)
            : RocksEngine.open(directory, options, failureLatch);
    return new StateDb(directory, engine, failureLatch);
  }

  /// Opens the existing database in `directory`, sharing this database's native memory and
  /// [#failureLatch()]. Throws [StoreOpenException] on failure.
  public StateDb openSibling(Path directory) {
    return new StateDb(directory, engine.openSibling(directory), failureLatch);
  }

  /// Returns the engine, which stays open as long as the caller holds a reference. Write through
  /// [#write], so that a stall is noticed.
  public StorageEngine engine() {
    return engine;
  }

  /// Returns the latch to which every failure is reported before it is thrown.
  public FailureLatch failureLatch() {
    return failureLatch;
  }

  /// Reports a failure and returns the exception to throw.
  public StorageException reportFailure(StorageException failure) {
    return failureLatch.report(failure, location);
  }

  /// Increments the reference count. Must be paired with [#release()].
  public void retain() {
    long count = refCount.get();
    while (count > 0) {
      if (refCount.compareAndSet(count, count + 1)) {
        return;
      }
      count = refCount.get();
    }
    throw new IllegalStateException("the store is closed");
  }

  public void release() {
    long remaining = refCount.decrementAndGet();
    Invariant.check(remaining >= 0, "negative state database reference count: %d", remaining);
    if (remaining == 0) {
      releaseFuture.complete(null);
    }
  }

  /// Takes a snapshot that includes all prior writes. The caller must close it.
  public SnapshotView newSnapshotView() {
    return new SnapshotView(this);
  }

  /// Writes `batch` atomically. It is visible on return and durable after the next flush.
  void write(StorageEngine.Batch batch) {
    startedWrites.incrementAndGet();
    try {
      engine.write(batch);
    } finally {
      finishedWrites.incrementAndGet();
    }
  }

  /// Returns the sequence number of the in-flight write, if any. Does not call into the engine.
  OptionalLong pendingWrite() {
    long finishedCount = finishedWrites.get();
    return startedWrites.get() > finishedCount
        ? OptionalLong.of(finishedCount)
        : OptionalLong.empty();
  }

  /// Drops the SST files that contain only history below main revision `revision`. This ignores
  /// snapshots and is immediately durable, so the corresponding compacted revision must already
  /// have been flushed (spec/mvcc.md §11.1).
  public void dropHistoryFilesBelow(long revision) {
    engine.dropFiles(
        ColumnFamily.HISTORY, KeyLayout.historyKey(0, 0), KeyLayout.historyKey(revision, 0));
  }

  /// Deletes the history below main revision `revision` with a range tombstone. The space is
  /// reclaimed once the files are compacted and no snapshot references the rows.
  public void removeHistoryBelow(long revision) {
    if (revision > 0) {
      removeRange(
          ColumnFamily.HISTORY, KeyLayout.historyKey(0, 0), KeyLayout.historyKey(revision, 0));
    }
  }

  void removeRange(ColumnFamily columnFamily, byte[] from, byte[] end) {
    try (StorageEngine.Batch batch = engine.newBatch()) {
      batch.deleteRange(columnFamily, from, end);
      engine.write(batch);
    }
  }

  /// Flushes and creates a hard-linked checkpoint in `directory`, which must not exist. Errors are
  /// not reported to [#failureLatch()], since they might affect only the copy. Waits for a batch
  /// that has [SpilledDeletes].
  public void checkpoint(Path directory) {
    checkpointLock.run(() -> engine.checkpoint(directory));
  }

  CheckpointLock checkpointLock() {
    return checkpointLock;
  }

  /// Waits for the last reference to be released, then closes without flushing. Unflushed writes
  /// are replayed from the Raft log.
  @Override
  public void close() {
    release();
    releaseFuture.join();
    engine.close();
  }

  /// Like [#close()], but asynchronous: the database is closed on `executor` once the last
  /// reference is released.
  public CompletableFuture<Void> closeAsync(Executor executor) {
    release();
    return releaseFuture.thenRunAsync(engine::close, executor);
  }
}
