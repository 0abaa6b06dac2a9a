package io.kvorum.raft.log;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/// Runs file operations in the background so that the `log` thread does not block on them. Tasks
/// run sequentially, and none runs after a failure (raft-W8).
///
/// Confined to the `log` thread; the tasks themselves run on the executor.
final class BackgroundTaskQueue {
  private final Executor executor;
  private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
  private volatile boolean isClosed;

  BackgroundTaskQueue(Executor executor) {
    this.executor = executor;
  }

  /// A background file operation.
  @FunctionalInterface
  interface Task {
    void run() throws IOException;
  }

  /// Queues a task to run after all earlier ones. Does not block.
  void submit(Task task) {
    last = last.thenRunAsync(() -> runUnchecked(task), executor);
  }

  /// Throws if a task has failed.
  void checkHealthy() throws IOException {
    if (last.isCompletedExceptionally()) {
      await();
    }
  }

  /// Returns whether all tasks have completed, and none has failed. Does not block.
  boolean hasSucceeded() {
    return last.isDone() && !last.isCompletedExceptionally();
  }

  /// Waits for all tasks to complete. Throws if one has failed.
  void await() throws IOException {
    try {
      last.join();
    } catch (CompletionException e) {
      throw new IOException("background log file operation failed", e.getCause());
    }
  }

  /// Waits for the running task, ignoring its outcome, and skips the rest.
  void close() {
    isClosed = true;
    last.exceptionally(failure -> null).join();
  }

  private void runUnchecked(Task task) {
    if (isClosed) {
      return;
    }
    try {
      task.run();
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }
}
