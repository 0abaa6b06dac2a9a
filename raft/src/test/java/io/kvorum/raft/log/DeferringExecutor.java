package io.kvorum.raft.log;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;

/// A direct executor that can defer the tasks submitted by an action until the test runs them or
/// closes the executor.
final class DeferringExecutor implements Executor, AutoCloseable {
  private final Deque<Runnable> deferred = new ArrayDeque<>();
  private boolean isDeferring;

  /// An action that submits background tasks.
  interface Action {
    void run() throws IOException;
  }

  @Override
  public void execute(Runnable task) {
    if (isDeferring) {
      deferred.add(task);
    } else {
      task.run();
    }
  }

  void deferTasksOf(Action action) throws IOException {
    isDeferring = true;
    try {
      action.run();
    } finally {
      isDeferring = false;
    }
  }

  /// Runs the oldest deferred task, if any. Tasks that it submits are also deferred.
  void runNext() throws IOException {
    if (!deferred.isEmpty()) {
      deferTasksOf(deferred.remove()::run);
    }
  }

  @Override
  public void close() {
    while (!deferred.isEmpty()) {
      deferred.remove().run();
    }
  }
}
