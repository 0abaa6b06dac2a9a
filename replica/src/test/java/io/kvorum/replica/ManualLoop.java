package io.kvorum.replica;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/// An event loop that runs its tasks when the test says so.
public final class ManualLoop implements Executor {
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /// The number of waiting tasks.
  public int waitingTasks() {
    return tasks.size();
  }

  /// Runs all waiting tasks, and those that they add.
  public void runAll() {
    while (!tasks.isEmpty()) {
      runNext();
    }
  }

  /// Runs the task that has waited for longest.
  public void runNext() {
    tasks.remove().run();
  }
}
