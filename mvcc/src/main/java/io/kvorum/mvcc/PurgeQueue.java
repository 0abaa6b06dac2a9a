package io.kvorum.mvcc;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Passes row deletions from the `state-files` thread to the `apply` thread, which runs one with
/// each commit. A compaction or defragmentation offers its next task only after the previous one
/// completes.
final class PurgeQueue implements AutoCloseable {
  private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
  private volatile Runnable pendingListener = () -> {};
  private volatile boolean closed;

  /// A set of rows to delete, with a future that completes once the deletion is committed.
  static final class Task {
    private final Consumer<ApplierView> action;
    private final CompletableFuture<Void> completion = new CompletableFuture<>();

    Task(Consumer<ApplierView> action) {
      this.action = action;
    }

    /// Creates a task that purges the tombstones for these keys, provided they are still below the
    /// compacted revision when it runs.
    static Task forTombstones(List<byte[]> keys) {
      return new Task(view -> keys.forEach(view.keyWriter::purge));
    }

    void applyTo(ApplierView view) {
      action.accept(view);
    }

    CompletableFuture<Void> completion() {
      return completion;
    }
  }

  /// Sets the listener to notify when a task is waiting for the next commit.
  void setPendingListener(Runnable listener) {
    pendingListener = listener;
  }

  void offer(Task task) {
    tasks.add(task);
    if (closed) {
      cancelAll();
    } else {
      pendingListener.run();
    }
  }

  /// Returns the pending task, which remains queued until [#complete(Task)] is called.
  @Nullable Task peek() {
    return tasks.peek();
  }

  void complete(Task task) {
    if (tasks.remove(task)) {
      task.completion().complete(null);
    }
  }

  @Override
  public void close() {
    closed = true;
    cancelAll();
  }

  private void cancelAll() {
    for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
      task.completion().completeExceptionally(new CancellationException("the store is closing"));
    }
  }
}
