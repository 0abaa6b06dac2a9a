package io.kvorum.mvcc;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.PurgeQueue.Task;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.ValueRef;
import io.kvorum.mvcc.rocks.ValueTable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs background database maintenance: flushes, dropping compacted history and values, and
/// purging tombstones (spec/mvcc.md §11). All fields except the listeners are confined to the
/// `state-files` thread.
///
/// Any step can be delayed, partial or repeated. The only ordering constraint is that history is
/// dropped after a flush has made the retained revision durable. Each task retains the database
/// that is current when it starts. If another database is installed meanwhile, the task's results
/// remain valid, because the new one is durable and further along the same log.
final class DbMaintenance implements AutoCloseable {
  private static final long ERROR_POLL_SECONDS = 1;
  private static final int MAX_BATCH_ROWS = 1000;
  private static final long MAX_BATCH_BYTES = 4L << 20;

  /// The size up to which the events at the retained revision keep their previous values.
  private static final long MAX_PREV_VALUE_BYTES = 1L << 20;

  private static final byte[] MIN_KEY = {};

  private final Supplier<PinnedState> latestState;
  private final PurgeQueue purgeQueue;
  private final FailureLatch failureLatch;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(Threads.factory("state-files"));
  private final List<LongConsumer> durableListeners = new CopyOnWriteArrayList<>();
  private final AtomicBoolean flushRequested = new AtomicBoolean();
  private final AtomicBoolean trimRequested = new AtomicBoolean();
  private volatile long durableIndex;
  private volatile boolean closing;
  private long purgedRevision;
  private long retiredPurgeRevision; // the retained revision at the last scan of retired tombstones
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
    this.purgeQueue = purgeQueue;
    this.latestState = latestState;
    this.failureLatch = failureLatch;
    this.durableIndex = durableIndex;
    var unused =
        executor.scheduleWithFixedDelay(
            this::checkBackgroundErrors, ERROR_POLL_SECONDS, ERROR_POLL_SECONDS, TimeUnit.SECONDS);
  }

  /// Polled so that an idle store detects a failed compaction before its next write.
  private void checkBackgroundErrors() {
    runGuarded(
        () -> withCurrentDb((db, ignored) -> db.engine().checkBackgroundErrors()),
        new CompletableFuture<>());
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
      executor.execute(
          () -> {
            flushRequested.set(false);
            runGuarded(this::flushNow, new CompletableFuture<>());
          });
    }
  }

  CompletableFuture<Void> flush() {
    CompletableFuture<Void> future = new CompletableFuture<>();
    executor.execute(
        () ->
            runGuarded(
                () -> {
                  flushNow();
                  future.complete(null);
                },
                future));
    return future;
  }

  /// Like [#compact], once the applier has moved the start of the undo window. Pending requests are
  /// coalesced.
  void compactAfterCommit() {
    if (trimRequested.compareAndSet(false, true)) {
      CompletableFuture<Void> future = new CompletableFuture<>();
      var unused = future.whenComplete((result, failure) -> trimRequested.set(false));
      runAfterCommit(future, () -> compactNow(future));
    }
  }

  /// Drops history files and purges values and tombstones below the retained revision.
  CompletableFuture<Void> compact() {
    CompletableFuture<Void> future = new CompletableFuture<>();
    executor.execute(() -> runGuarded(() -> compactNow(future), future));
    return future;
  }

  /// Rewrites all files to reclaim the space used by deleted rows. Can take minutes.
  CompletableFuture<Void> rewrite() {
    CompletableFuture<Void> future = new CompletableFuture<>();
    runAfter(
        compact(),
        future,
        () ->
            withCurrentDb(
                (db, state) -> {
                  StateRecord durableState = flush(db, state);
                  db.removeHistoryBelow(durableState.retention().revision());
                  if (durableState.retention().isPurged() || hasLargePrevValues(durableState)) {
                    stripPrevValues(
                        durableState.retention().revision(),
                        0,
                        replaced -> true,
                        future,
                        () -> rewriteAfterCommit(future));
                  } else {
                    rewriteAfterCommit(future);
                  }
                }));
    return future;
  }

  /// Returns whether the previous values in the events at the retained revision exceed the size
  /// limit. These events are retained for watchers that start at that revision.
  private boolean hasLargePrevValues(StateRecord state) {
    List<HistoryEntry> first = readEvents(state.retention().revision(), 0, 1);
    return !first.isEmpty()
        && state.retention().cumulativeHistoryBytes() - first.getFirst().cumulativeSize()
            > MAX_PREV_VALUE_BYTES;
  }

  /// Strips the old records that match `filter` from the events at the retained `revision`,
  /// starting at sub revision `subRevision`, then runs `next`.
  private void stripPrevValues(
      long revision,
      int subRevision,
      Predicate<StoredRecord> filter,
      CompletableFuture<Void> future,
      Runnable next) {
    List<HistoryEntry> events = readEvents(revision, subRevision, MAX_BATCH_ROWS);
    if (events.isEmpty()) {
      next.run();
      return;
    }
    Task task = new Task(view -> events.forEach(event -> stripPrevValue(event, filter, view.rows)));
    runAfter(
        task.completion(),
        future,
        () -> stripPrevValues(revision, subRevision + events.size(), filter, future, next));
    purgeQueue.offer(task);
  }

  private static void stripPrevValue(
      HistoryEntry event, Predicate<StoredRecord> filter, StateBatch rows) {
    StoredRecord oldRecord = event.oldRecord();
    if (oldRecord == null || !filter.test(oldRecord)) {
      return;
    }
    byte[] key = KeyLayout.historyKey(event.mainRevision(), event.subRevision());
    rows.put(ColumnFamily.HISTORY, key, event.encodeWithoutOldRecord());
    ValueRef ref = oldRecord.valueRef();
    // A value that was written in the same revision still belongs to an earlier event.
    if (ref != null && oldRecord.modRevision() < event.mainRevision()) {
      ValueTable.remove(rows, ref);
    }
  }

  private void rewriteAfterCommit(CompletableFuture<Void> future) {
    runAfterCommit(
        future,
        () -> {
          try {
            withCurrentDb(
                (db, ignored) -> {
                  db.engine().checkSpaceForRewrite(); // the preceding steps can take a long time
                  db.engine().compactAll();
                });
            future.complete(null);
          } catch (InsufficientSpaceException e) {
            future.completeExceptionally(e);
          }
        });
  }

  /// Runs `next` after the applier's next commit. RocksDB retains everything visible to the
  /// published snapshot, so rows deleted earlier can only be dropped after that commit.
  private void runAfterCommit(CompletableFuture<Void> future, Runnable next) {
    Task noop = new Task(ignored -> {});
    runAfter(noop.completion(), future, next);
    purgeQueue.offer(noop);
  }

  private List<HistoryEntry> readEvents(long revision, int subRevision, int limit) {
    List<HistoryEntry> events = new ArrayList<>();
    long bytes = 0;
    PinnedState pinnedState = latestState.get();
    try (RowCursor rows =
        pinnedState
            .view()
            .scan(
                ColumnFamily.HISTORY,
                KeyLayout.historyKey(revision, subRevision),
                KeyLayout.historyKey(revision + 1, 0))) {
      while (events.size() < limit && bytes < MAX_BATCH_BYTES && rows.isValid()) {
        HistoryEntry event = HistoryEntry.parse(rows.key(), rows.value());
        events.add(event);
        bytes += event.loadedBytes();
        rows.next();
      }
    } finally {
      pinnedState.release();
    }
    return events;
  }

  /// Called after another member's checkpoint has been installed. Starts a compaction, since the
  /// checkpoint may contain obsolete rows.
  void onInstalled() {
    executor.execute(
        () -> {
          purgedRevision = 0;
          retiredPurgeRevision = 0;
          CompletableFuture<Void> future = new CompletableFuture<>();
          runGuarded(() -> compactNow(future), future);
        });
  }

  /// Closes a replaced database once its last reference is released.
  CompletableFuture<Void> retire(StateDb oldDb) {
    return oldDb.closeAsync(executor);
  }

  private void runGuarded(Runnable task, CompletableFuture<Void> future) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      failureLatch.report(e);
      future.completeExceptionally(e);
    }
  }

  private void flushNow() {
    withCurrentDb(this::flush);
  }

  /// Runs a task on the current database. Retains the database but not the state, since a pinned
  /// snapshot would prevent deleted rows from being dropped.
  private void withCurrentDb(BiConsumer<StateDb, StateRecord> task) {
    PinnedState pinnedState = latestState.get();
    StateDb db = pinnedState.database();
    db.retain();
    pinnedState.release();
    try {
      task.accept(db, pinnedState.state());
    } finally {
      db.release();
    }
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
      executor.execute(() -> runGuarded(this::collectBlobs, new CompletableFuture<>()));
    } catch (RejectedExecutionException e) {
      // Collection resumes with the first flush after the next start.
    }
  }

  private void collectBlobs() {
    blobCollectionScheduled = false;
    withCurrentDb(
        (db, ignored) -> {
          if (!closing && db.engine().collectGarbage()) {
            scheduleBlobCollection();
          }
        });
  }

  private void compactNow(CompletableFuture<Void> future) {
    withCurrentDb((db, state) -> compactNow(db, flush(db, state), future));
  }

  private void compactNow(StateDb db, StateRecord durableState, CompletableFuture<Void> future) {
    db.engine().dropStagedChunks();
    if (durableState.compactedRevision() <= 0) {
      future.complete(null);
      return;
    }
    db.dropHistoryFilesBelow(Math.max(1, durableState.retention().revision()));
    lastPurge
        .thenRunAsync(() -> runGuarded(() -> purgeValues(durableState, future), future), executor)
        .exceptionally(cause -> fail(future, cause));
    lastPurge = future.handle((result, failure) -> null);
  }

  private void purgeValues(StateRecord durableState, CompletableFuture<Void> future) {
    withCurrentDb(
        (db, latest) -> {
          // Using the latest revision leaves nothing to do for compactions queued behind this one.
          boolean hasPurged = ValueTable.purge(db, latest.retention().revision());
          if (hasLargePrevValues(latest)) {
            // A delete followed by a compaction is the remedy for a full disk. Small values stay,
            // because rewriting their rows would take space instead of freeing it.
            stripPrevValues(
                latest.retention().revision(),
                0,
                replaced -> replaced.valueRef() != null,
                future,
                () -> dropBlobFiles(durableState, future));
          } else if (hasPurged) {
            dropBlobFiles(durableState, future);
          } else {
            purgeTombstones(durableState, future);
          }
        });
  }

  private void dropBlobFiles(StateRecord durableState, CompletableFuture<Void> future) {
    runAfterCommit(
        future,
        () -> {
          withCurrentDb((db, ignored) -> db.engine().dropUnreferencedValues());
          scheduleBlobCollection();
          purgeTombstones(durableState, future);
        });
  }

  private void purgeTombstones(StateRecord durableState, CompletableFuture<Void> future) {
    long compactedRevision = durableState.compactedRevision();
    Runnable next =
        () -> {
          purgedRevision = Math.max(purgedRevision, compactedRevision);
          purgeRetiredTombstones(durableState, future);
        };
    if (durableState.lastDeleteRevision() < purgedRevision) {
      next.run();
    } else {
      purgeFrom(ColumnFamily.DELETED, MIN_KEY, compactedRevision, future, next);
    }
  }

  /// Scans only after the window has moved by a good part of its length, so that each of its
  /// tombstones is read a few times, however often it moves.
  private void purgeRetiredTombstones(StateRecord durableState, CompletableFuture<Void> future) {
    long start = durableState.retention().revision();
    long length = durableState.compactedRevision() - start;
    if (start <= retiredPurgeRevision
        || (start - retiredPurgeRevision < length / 4 && !durableState.retention().isPurged())) {
      future.complete(null);
      return;
    }
    purgeFrom(
        ColumnFamily.RETIRED,
        MIN_KEY,
        start,
        future,
        () -> {
          retiredPurgeRevision = start;
          future.complete(null);
        });
  }

  /// Submits the tombstones below `revision` to the applier, in batches from the key `from` on, and
  /// runs `done` once they have been purged.
  private void purgeFrom(
      ColumnFamily table,
      byte[] from,
      long revision,
      CompletableFuture<Void> future,
      Runnable done) {
    List<byte[]> purgeableKeys = findPurgeableKeys(table, from, revision);
    if (purgeableKeys.isEmpty()) {
      done.run();
      return;
    }
    Task task = Task.forTombstones(purgeableKeys);
    byte[] next = KeyLayout.successor(purgeableKeys.getLast());
    runAfter(task.completion(), future, () -> purgeFrom(table, next, revision, future, done));
    purgeQueue.offer(task);
  }

  /// Runs `next` on the maintenance thread once `prerequisite` completes. If `prerequisite` fails,
  /// `future` fails with the same cause.
  private void runAfter(
      CompletableFuture<Void> prerequisite, CompletableFuture<Void> future, Runnable next) {
    prerequisite
        .whenCompleteAsync(
            (result, error) -> {
              if (error == null) {
                runGuarded(next, future);
              } else {
                future.completeExceptionally(error);
              }
            },
            executor)
        .exceptionally(cause -> fail(future, cause));
  }

  /// Handles a task that the executor rejected because the store is closing.
  private static @Nullable Void fail(CompletableFuture<Void> future, Throwable cause) {
    future.completeExceptionally(cause);
    return null;
  }

  private List<byte[]> findPurgeableKeys(ColumnFamily table, byte[] from, long revision) {
    List<byte[]> purgeableKeys = new ArrayList<>();
    long bytes = 0;
    PinnedState pinnedState = latestState.get();
    try (RowCursor rows = pinnedState.view().scan(table, from, null)) {
      while (purgeableKeys.size() < MAX_BATCH_ROWS && bytes < MAX_BATCH_BYTES && rows.isValid()) {
        if (StoredRecord.parse(rows.value()).modRevision() < revision) {
          purgeableKeys.add(rows.key());
          bytes += purgeableKeys.getLast().length;
        }
        rows.next();
      }
    } finally {
      pinnedState.release();
    }
    return purgeableKeys;
  }

  /// Starts no further blob collection, which would delay the final flush and [#close].
  void beginClose() {
    closing = true;
  }

  /// Stops accepting tasks and waits for the running task to finish.
  @Override
  public void close() {
    beginClose();
    executor.close();
  }
}
