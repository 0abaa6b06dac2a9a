package io.kvorum.replica.proposal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Collects answers on one thread and passes them to each event loop as a single task. All answers
/// of a batch to one connection are then sent with one flush.
///
/// One thread adds the answers and then calls [#dispatch].
public final class LoopTasks {
  /// One task per event loop. There are few event loops, so searching a list is fast.
  private final List<LoopTask> loops = new ArrayList<>();

  /// Adds an answer that `loop` will run after the answers added for it before.
  @SuppressWarnings("ReferenceEquality") // an event loop is its own identity
  public void add(Executor loop, Runnable answer) {
    for (LoopTask task : loops) {
      if (task.loop == loop) {
        task.answers.add(answer);
        return;
      }
    }
    LoopTask task = new LoopTask(loop);
    task.answers.add(answer);
    loops.add(task);
  }

  /// Passes the collected answers to their event loops.
  public void dispatch() {
    for (LoopTask task : loops) {
      task.loop.execute(task);
    }
    loops.clear();
  }

  private static final class LoopTask implements Runnable {
    private final Executor loop;
    private final Queue<Runnable> answers = new ArrayDeque<>();

    LoopTask(Executor loop) {
      this.loop = loop;
    }

    /// Runs all answers. If one throws, for example because memory is short, the remaining ones run
    /// in a new task: they belong to other clients, which would otherwise wait for ever.
    @Override
    public void run() {
      while (!answers.isEmpty()) {
        try {
          answers.remove().run();
        } catch (Throwable failure) {
          if (!answers.isEmpty()) {
            loop.execute(this);
          }
          throw failure;
        }
      }
    }
  }
}
