package io.kvorum.raft.log;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/// Work on files that the thread `log` need not wait for. Steps run one after the other, and none
/// runs after a failure (raft-W8).
///
/// Owned by the thread `log`; the steps themselves run elsewhere.
final class BackgroundSteps {
  private final Executor executor;
  private CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
  private volatile boolean isClosed;

  BackgroundSteps(Executor executor) {
    this.executor = executor;
  }

  /// One piece of work.
  @FunctionalInterface
  interface Step {
    void run() throws IOException;
  }

  /// Adds a step, which runs after all earlier ones. Returns at once.
  void add(Step step) {
    last = last.thenRunAsync(() -> runUnchecked(step), executor);
  }

  /// Throws if a step has failed.
  void checkHealthy() throws IOException {
    if (last.isCompletedExceptionally()) {
      await();
    }
  }

  /// Waits until all steps are done. Throws if one has failed.
  void await() throws IOException {
    try {
      last.join();
    } catch (CompletionException e) {
      throw new IOException("work on the log's files has failed in the background", e.getCause());
    }
  }

  /// Waits for the running step, whether it succeeds or fails. No other step begins.
  void close() {
    isClosed = true;
    last.exceptionally(failure -> null).join();
  }

  private void runUnchecked(Step step) {
    if (isClosed) {
      return;
    }
    try {
      step.run();
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }
}
