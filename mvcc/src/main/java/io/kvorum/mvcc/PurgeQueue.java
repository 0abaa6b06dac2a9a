package io.kvorum.mvcc;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Passes row deletions from the `state-files` thread to the `apply` thread, which is the only
/// writer. Holds at most one task; the next is offered only after the previous one completes.
final class PurgeQueue implements AutoCloseable {
  private final Queue<Slice> slices = new ConcurrentLinkedQueue<>();
  private volatile Runnable pendingListener = () -> {};
  private volatile boolean closed;

  /// A set of rows to delete, with a future that completes once the deletion is committed.
  static final class Slice {
    private final Consumer<ApplierView> removal;
    private final CompletableFuture<Void> completion = new CompletableFuture<>();

    Slice(Consumer<ApplierView> removal) {
      this.removal = removal;
    }

    /// Creates a task that purges the tombstones for these keys, provided they are still below the
    /// compacted revision when it runs.
    static Slice ofTombstones(List<byte[]> keys) {
      return new Slice(view -> keys.forEach(view.keys::purge));
    }

    void applyTo(ApplierView view) {
      removal.accept(view);
    }

    CompletableFuture<Void> completion() {
      return completion;
    }
  }

  /// Sets the listener to notify when a task is waiting for the next commit.
  void onPending(Runnable listener) {
    pendingListener = listener;
  }

  void offer(Slice slice) {
    slices.add(slice);
    if (closed) {
      cancelAll();
    } else {
      pendingListener.run();
    }
  }

  /// Returns the pending task, which remains queued until [#complete(Slice)] is called.
  @Nullable Slice peek() {
    return slices.peek();
  }

  void complete(Slice slice) {
    if (slices.remove(slice)) {
      slice.completion().complete(null);
    }
  }

  @Override
  public void close() {
    closed = true;
    cancelAll();
  }

  private void cancelAll() {
    for (Slice slice = slices.poll(); slice != null; slice = slices.poll()) {
      slice.completion().completeExceptionally(new CancellationException("the store is closing"));
    }
  }
}
