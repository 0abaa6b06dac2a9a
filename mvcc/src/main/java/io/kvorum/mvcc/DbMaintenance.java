package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StorageEngine;
import io.kvorum.mvcc.rocks.StorageEngine.Scope;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Runs background database maintenance: flushes, dropping compacted history and values, and
/// purging tombstones (spec/mvcc.md §11). All fields except the listeners are confined to the
/// `state-files` thread.
///
/// Any step can be delayed, partial or repeated. The only ordering constraint is that history is
/// dropped after a flush has made the retained revision durable. Each task retains the database
/// that is current when it starts. If another database is installed meanwhile, the task's results
/// remain valid, because the new one is durable and further along the same log.
final class DbMaintenance implements AutoCloseable {
  private final MaintenanceThread thread;
  private final TombstonePurger tombstones;
  private final PrevValueStripper stripper;
  private final List<LongConsumer> durableListeners = new CopyOnWriteArrayList<>();
  private final AtomicBoolean flushRequested = new AtomicBoolean();
  private final AtomicBoolean trimRequested = new AtomicBoolean();
  private volatile long durableIndex;
  private volatile boolean closing;
  private boolean blobCollectionScheduled;
  // Serializes purges. Never completes exceptionally.
  private CompletableFuture<Void> lastPurge = CompletableFuture.completedFuture(null);

  /// @param latestState returns the published state, retained on behalf of the caller
  /// @param durableIndex the store's applied index when it was opened
  DbMaintenance(
      PurgeQueue purgeQueue,
      Supplier<PinnedState> latestState,
      FailureLatch failureLatch,
      long durableIndex) {
    this.thread = new MaintenanceThread(purgeQueue, latestState, failureLatch);
    this.tombstones = new TombstonePurger(thread, this::flushNow);
    this.stripper = new PrevValueStripper(thread);
    this.durableIndex = durableIndex;
  }

  void addDurableIndexListener(LongConsumer listener) {
    durableListeners.add(listener);
  }

  long durableIndex() {
    return durableIndex;
  }

  /// Schedules a flush. Pending requests are coalesced.
  void requestFlush() {
    if (flushRequested.compareAndSet(false, true)) {
      thread.execute(() -> {
        flushRequested.set(false);
        flushNow();
      });
    }
  }

  CompletableFuture<Void> flush() {
    return thread.start(future -> {
      flushNow();
      future.complete(null);
    });
  }

  /// Like [#compact], once the applier has moved the start of the undo window. Pending requests are
  /// coalesced.
  void compactAfterCommit() {
    if (trimRequested.compareAndSet(false, true)) {
      CompletableFuture<Void> future = new CompletableFuture<>();
      var unused = future.whenComplete((result, failure) -> trimRequested.set(false));
      thread.runAfterCommit(future, () -> compactNow(future));
    }
  }

  /// Drops history files and purges values and tombstones below the retained revision.
  CompletableFuture<Void> compact() {
    return thread.start(this::compactNow);
  }

  /// Rewrites files to reclaim the space used by deleted rows. Can take minutes.
  ///
  /// With [Scope#KEYS], no row of the history is deleted, because RocksDB could then rewrite all of
  /// its files by itself.
  CompletableFuture<Void> rewrite(Scope scope) {
    CompletableFuture<Void> future = new CompletableFuture<>();
    if (scope == Scope.ALL) {
      deleteObsoleteRows(future, start -> rewriteAfterCommit(scope, future));
    } else {
      thread.runAfter(compact(), future, () -> rewriteAfterCommit(scope, future));
    }
    return future;
  }

  private void rewriteAfterCommit(Scope scope, CompletableFuture<Void> future) {
    Consumer<StorageEngine> rewrite =
        engine -> {
          if (scope == Scope.ALL && engine.canRewrite(Scope.ALL)) {
            engine.compactAll();
          } else {
            engine.compactKeys();
            scheduleBlobCollection();
          }
        };
    thread.runAfterCommit(future, () -> rewriteNow(Scope.KEYS, rewrite, future));
  }

  /// The first step of a [StoreErasure]: deletes every row that holds a version or a key from
  /// before the undo window.
  CompletableFuture<Void> deletePurgedRows() {
    CompletableFuture<Void> future = new CompletableFuture<>();
    Runnable eraseFenceKeys =
        () -> new FenceKeyEraser(thread).erase(new byte[0], future, () -> future.complete(null));
    deleteObsoleteRows(future, start -> tombstones.purgeRetired(start, future, eraseFenceKeys));
    return future;
  }

  /// Completes after the applier's next commit, which publishes a new snapshot.
  CompletableFuture<Void> nextCommit() {
    CompletableFuture<Void> future = new CompletableFuture<>();
    thread.runAfterCommit(future, () -> future.complete(null));
    return future;
  }

  /// See [StorageEngine#replaceAllFiles]. Can take minutes.
  CompletableFuture<Void> replaceAllFiles() {
    return thread.start(future -> rewriteNow(Scope.ALL, StorageEngine::replaceAllFiles, future));
  }

  /// Flushes, deletes what precedes the undo window, and passes the window's start to `next`.
  private void deleteObsoleteRows(CompletableFuture<Void> future, LongConsumer next) {
    thread.runAfter(
        compact(),
        future,
        () ->
            thread.withCurrentDb((db, state) -> {
              StateRecord durableState = flush(db, state);
              long start = durableState.retention().revision();
              db.removeHistoryBelow(start);
              // The window may have moved since the compaction purged the large values.
              var unused = ValueTable.purge(db, start);
              if (durableState.retention().isPurged()
                  || stripper.hasLargePrevValues(durableState)) {
                stripper.strip(start, 0, replaced -> true, future, () -> next.accept(start));
              } else {
                next.accept(start);
              }
            }));
  }

  private void rewriteNow(
      Scope required, Consumer<StorageEngine> rewrite, CompletableFuture<Void> future) {
    try {
      thread.withCurrentDb((db, ignored) -> {
        db.engine().checkSpaceForRewrite(required); // the preceding steps can take a long time
        rewrite.accept(db.engine());
      });
      future.complete(null);
    } catch (InsufficientSpaceException e) {
      future.completeExceptionally(e);
    }
  }

  /// Called after another member's checkpoint has been installed. Starts a compaction, since the
  /// checkpoint may contain obsolete rows.
  void onInstalled() {
    thread.execute(() -> {
      tombstones.reset();
      compactNow(new CompletableFuture<>());
    });
  }

  /// Closes a replaced database once its last reference is released.
  CompletableFuture<Void> retire(StateDb oldDb) {
    return oldDb.closeAsync(thread);
  }

  private void flushNow() {
    thread.withCurrentDb(this::flush);
  }

  /// Flushes the database and returns `state`, which is now durable.
  @CanIgnoreReturnValue
  private StateRecord flush(StateDb db, StateRecord state) {
    db.engine().flush();
    durableIndex = Math.max(durableIndex, state.appliedIndex());
    for (LongConsumer listener : durableListeners) {
      listener.accept(durableIndex);
    }
    scheduleBlobCollection();
    return state;
  }

  /// Collects blob files in steps, so that flushes and [#close] wait for one step at most.
  private void scheduleBlobCollection() {
    if (blobCollectionScheduled) {
      return;
    }
    blobCollectionScheduled = true;
    try {
      thread.execute(this::collectBlobs);
    } catch (RejectedExecutionException e) {
      // Collection resumes with the first flush after the next start.
    }
  }

  private void collectBlobs() {
    blobCollectionScheduled = false;
    thread.withCurrentDb((db, ignored) -> {
      if (!closing && db.engine().collectGarbage()) {
        scheduleBlobCollection();
      }
    });
  }

  private void compactNow(CompletableFuture<Void> future) {
    thread.withCurrentDb((db, state) -> compactNow(db, flush(db, state), future));
  }

  private void compactNow(StateDb db, StateRecord durableState, CompletableFuture<Void> future) {
    db.engine().dropStagedChunks();
    if (durableState.compactedRevision() <= 0) {
      future.complete(null);
      return;
    }
    db.dropHistoryFilesBelow(Math.max(1, durableState.retention().revision()));
    thread.runAfter(lastPurge, future, () -> purgeValues(durableState, future));
    lastPurge = future.handle((result, failure) -> null);
  }

  private void purgeValues(StateRecord durableState, CompletableFuture<Void> future) {
    thread.withCurrentDb((db, latest) -> {
      // Using the latest revision leaves nothing to do for compactions queued behind this one.
      boolean hasPurged = ValueTable.purge(db, latest.retention().revision());
      if (stripper.hasLargePrevValues(latest)) {
        // A delete followed by a compaction is the remedy for a full disk. Small values stay,
        // because rewriting their rows would take space instead of freeing it.
        stripper.strip(
            latest.retention().revision(),
            0,
            replaced -> replaced.valueRef() != null,
            future,
            () -> dropBlobFiles(durableState, future));
      } else if (hasPurged) {
        dropBlobFiles(durableState, future);
      } else {
        tombstones.purge(durableState, future);
      }
    });
  }

  private void dropBlobFiles(StateRecord durableState, CompletableFuture<Void> future) {
    thread.runAfterCommit(
        future,
        () -> {
          thread.withCurrentDb((db, ignored) -> db.engine().dropUnreferencedValues());
          scheduleBlobCollection();
          tombstones.purge(durableState, future);
        });
  }

  /// Starts no further blob collection, which would delay the final flush and [#close].
  void beginClose() {
    closing = true;
  }

  /// Stops accepting tasks and waits for the running task to finish.
  @Override
  public void close() {
    beginClose();
    thread.close();
  }
}
