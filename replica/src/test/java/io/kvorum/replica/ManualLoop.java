package io.kvorum.replica;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/// An event loop whose tasks are run explicitly by the test.
public final class ManualLoop implements Executor {
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /// Returns the number of pending tasks.
  public int pendingTasks() {
    return tasks.size();
  }

  /// Runs all pending tasks, including any they add.
  public void runAll() {
    while (!tasks.isEmpty()) {
      runNext();
    }
  }

  /// Runs the oldest pending task.
  public void runNext() {
    tasks.remove().run();
  }
}
