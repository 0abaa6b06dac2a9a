package io.kvorum.mvcc;

import io.kvorum.common.Threads;
import io.kvorum.mvcc.PurgeQueue.Task;
import io.kvorum.mvcc.rocks.FailureLatch;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The `state-files` thread, which runs [DbMaintenance]'s jobs as chains of steps. Each job has a
/// future. A step that throws fails both that future and the store.
final class MaintenanceThread implements Executor, AutoCloseable {
  /// The limits on the rows that one step passes to the applier.
  static final int MAX_BATCH_ROWS = 1000;

  static final long MAX_BATCH_BYTES = 4L << 20;

  private static final long ERROR_POLL_SECONDS = 1;

  private final PurgeQueue purgeQueue;
  private final Supplier<PinnedState> latestState;
  private final FailureLatch failureLatch;
  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(Threads.factory("state-files"));
  private final ScheduledExecutorService errorPolls =
      Executors.newSingleThreadScheduledExecutor(Threads.factory("state-errors"));

  MaintenanceThread(
      PurgeQueue purgeQueue, Supplier<PinnedState> latestState, FailureLatch failureLatch) {
    this.purgeQueue = purgeQueue;
    this.latestState = latestState;
    this.failureLatch = failureLatch;
    var unused =
        errorPolls.scheduleWithFixedDelay(
            this::checkBackgroundErrors, ERROR_POLL_SECONDS, ERROR_POLL_SECONDS, TimeUnit.SECONDS);
  }

  /// Polled so that an idle store detects a failed compaction before its next write. It has its own
  /// thread, because a step can be waiting for that very compaction.
  private void checkBackgroundErrors() {
    runGuarded(
        () -> withCurrentDb((db, ignored) -> db.engine().checkBackgroundErrors()),
        new CompletableFuture<>());
  }

  /// Starts a job, and returns the future that its last step must complete.
  CompletableFuture<Void> start(Consumer<CompletableFuture<Void>> firstStep) {
    CompletableFuture<Void> future = new CompletableFuture<>();
    executor.execute(() -> runGuarded(() -> firstStep.accept(future), future));
    return future;
  }

  /// Runs a single step that nobody waits for.
  @Override
  public void execute(Runnable step) {
    executor.execute(() -> runGuarded(step, new CompletableFuture<>()));
  }

  /// Runs `next` on the maintenance thread once `prerequisite` completes. If `prerequisite` fails,
  /// `future` fails with the same cause.
  void runAfter(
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

  /// Passes `task` to the applier, and runs `next` once it has been committed.
  void runAfterApplying(Task task, CompletableFuture<Void> future, Runnable next) {
    runAfter(task.completion(), future, next);
    purgeQueue.offer(task);
  }

  /// Runs `next` after the applier's next commit. RocksDB retains everything visible to the
  /// published snapshot, so rows deleted earlier can only be dropped after that commit.
  void runAfterCommit(CompletableFuture<Void> future, Runnable next) {
    runAfterApplying(new Task(ignored -> {}), future, next);
  }

  private void runGuarded(Runnable task, CompletableFuture<Void> future) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      failureLatch.report(e);
      future.completeExceptionally(e);
    }
  }

  /// Handles a task that the executor rejected because the store is closing.
  private static @Nullable Void fail(CompletableFuture<Void> future, Throwable cause) {
    future.completeExceptionally(cause);
    return null;
  }

  /// Runs a task on the current database. Retains the database but not the state, since a pinned
  /// snapshot would prevent deleted rows from being dropped.
  void withCurrentDb(BiConsumer<StateDb, StateRecord> task) {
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

  /// Returns the published state, which the caller must release.
  PinnedState pinLatest() {
    return latestState.get();
  }

  @Override
  public void close() {
    try (errorPolls) {
      executor.close();
    }
  }
}
