package io.kvorum.mvcc.watch;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;

/// An executor that runs tasks on demand, on the test thread.
final class TaskQueue implements Executor {
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  boolean isEmpty() {
    return tasks.isEmpty();
  }

  /// Runs the oldest task. Returns false if there was none.
  boolean runOne() {
    Runnable task = tasks.poll();
    if (task == null) {
      return false;
    }
    task.run();
    return true;
  }

  /// Runs tasks, including newly submitted ones, until all queues are empty.
  static void runAll(TaskQueue... queues) {
    boolean ran = true;
    while (ran) {
      ran = runRound(queues);
    }
  }

  /// Runs the oldest task of each queue. Returns false if there was none.
  static boolean runRound(TaskQueue... queues) {
    boolean ran = false;
    for (TaskQueue queue : queues) {
      ran |= queue.runOne();
    }
    return ran;
  }
}
