package io.kvorum.raft.log;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;

/// A direct executor that can defer the tasks submitted by an action until the test runs them or
/// closes the executor.
final class DeferringExecutor implements Executor, AutoCloseable {
  private final Deque<Runnable> held = new ArrayDeque<>();
  private boolean isHolding;

  /// An action that submits background tasks.
  interface Action {
    void run() throws IOException;
  }

  @Override
  public void execute(Runnable task) {
    if (isHolding) {
      held.add(task);
    } else {
      task.run();
    }
  }

  void deferTasksOf(Action action) throws IOException {
    isHolding = true;
    try {
      action.run();
    } finally {
      isHolding = false;
    }
  }

  /// Runs the oldest deferred task, if any. Tasks that it submits are also deferred.
  void runNext() throws IOException {
    if (!held.isEmpty()) {
      deferTasksOf(held.remove()::run);
    }
  }

  @Override
  public void close() {
    while (!held.isEmpty()) {
      held.remove().run();
    }
  }
}
