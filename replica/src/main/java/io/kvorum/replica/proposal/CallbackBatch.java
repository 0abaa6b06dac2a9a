package io.kvorum.replica.proposal;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Batches callbacks into a single task per event loop, so that all of a connection's responses in
/// a batch are sent with one flush.
///
/// Not thread-safe: one thread adds the callbacks and then calls [#dispatch].
public final class CallbackBatch {
  /// One task per event loop. There are few loops, so a linear search is fast.
  private final List<EventLoopTask> eventLoopTasks = new ArrayList<>();

  /// Adds a callback to run on `eventLoop`, after those already added for it.
  @SuppressWarnings("ReferenceEquality") // event loops are compared by identity
  public void add(Executor eventLoop, Runnable callback) {
    for (EventLoopTask task : eventLoopTasks) {
      if (task.eventLoop == eventLoop) {
        task.callbacks.add(callback);
        return;
      }
    }
    EventLoopTask task = new EventLoopTask(eventLoop);
    task.callbacks.add(callback);
    eventLoopTasks.add(task);
  }

  /// Submits the batched callbacks to their event loops.
  public void dispatch() {
    for (EventLoopTask task : eventLoopTasks) {
      task.eventLoop.execute(task);
    }
    eventLoopTasks.clear();
  }

  private static final class EventLoopTask implements Runnable {
    private final Executor eventLoop;
    private final Queue<Runnable> callbacks = new ArrayDeque<>();

    EventLoopTask(Executor eventLoop) {
      this.eventLoop = eventLoop;
    }

    /// Runs all callbacks. If one throws, for example on out-of-memory, the rest are resubmitted:
    /// they belong to other clients, which would otherwise hang.
    @Override
    public void run() {
      while (!callbacks.isEmpty()) {
        try {
          callbacks.remove().run();
        } catch (Throwable failure) {
          if (!callbacks.isEmpty()) {
            eventLoop.execute(this);
          }
          throw failure;
        }
      }
    }
  }
}
