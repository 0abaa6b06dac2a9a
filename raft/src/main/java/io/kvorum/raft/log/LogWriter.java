package io.kvorum.raft.log;

import io.kvorum.common.Invariant;
import io.kvorum.common.Threads;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Persist;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Runs the `log` thread, which group-commits queued storage commands in order with a single append
/// (raft-W7).
///
/// Commands accumulate while a sync is in progress, so higher load produces larger batches rather
/// than more syncs. The thread is private and never interrupted, since an interrupt would close its
/// files (raft-W12). After the first failure it executes and reports nothing further (raft-W8).
public final class LogWriter implements AutoCloseable {
  /// The maximum payload per append, which bounds the latency of later commands.
  private static final long MAX_BATCH_BYTES = 8L << 20;

  private final LogStore store;
  private final Listener listener;
  private final long maxEntries;
  private final long maxBytes;
  private final ConcurrentLinkedQueue<Task> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedEntries = new AtomicLong();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final Thread thread;
  private volatile boolean isIdle;

  private LogWriter(LogStore store, Limits limits, Listener listener) {
    this.store = store;
    this.listener = listener;
    this.maxEntries = limits.entries();
    this.maxBytes = limits.bytes();
    this.thread = Threads.factory("log").newThread(this::run);
  }

  /// Starts the writer thread, which takes ownership of `store`.
  public static LogWriter start(LogStore store, Limits limits, Listener listener) {
    LogWriter writer = new LogWriter(store, limits, listener);
    writer.thread.start();
    return writer;
  }

  /// Write queue limits.
  ///
  /// @param entries the maximum number of queued entries; a command without entries counts as one
  /// @param bytes the maximum queued payload
  public record Limits(long entries, long bytes) {
    /// A fast disk writes this much in well under a second.
    public static final Limits DEFAULT = new Limits(64 << 10, 64L << 20);

    public Limits {
      Invariant.check(
          entries > 0 && bytes > 0,
          "queue limits must be positive: %d entries, %d bytes",
          entries,
          bytes);
    }
  }

  /// Receives write completions. Called on the `log` thread and must not block.
  public interface Listener {
    /// Called when all commands up to `lastSequence` are durable.
    void onPersisted(long lastSequence);

    /// Called at most once, when the log fails. Commands not yet reported as persisted may or may
    /// not be on disk and will never be reported. The member must halt.
    void onFailure(Throwable cause);
  }

  /// Work on the log other than an append. An exception fails the log.
  @FunctionalInterface
  public interface Operation<T> {
    T applyTo(LogStore store) throws IOException;
  }

  private sealed interface Task {
    record Write(Persist command) implements Task {}

    record Call<T>(Operation<T> operation, CompletableFuture<T> result) implements Task {
      void run(LogStore store) throws IOException {
        result.complete(operation.applyTo(store));
      }
    }

    record Shutdown() implements Task {}
  }

  /// Whether the queue can accept another command, of any size. If not, the producer should wait
  /// for the next completion.
  public boolean hasCapacity() {
    return queuedEntries.get() < maxEntries && queuedBytes.get() < maxBytes;
  }

  /// Enqueues a command without blocking. Must be called by a single producer, in sequence order.
  ///
  /// @return false if the queue is full and the command was not enqueued
  public boolean offer(Persist command) {
    if (!hasCapacity()) {
      return false;
    }
    queuedEntries.addAndGet(entries(command));
    queuedBytes.addAndGet(bytes(command));
    enqueue(new Task.Write(command));
    return true;
  }

  /// Schedules [LogStore#dropPrefix] to run after all commands offered so far. Thread-safe.
  public void dropPrefix(long index) {
    var unused =
        call(store -> {
          store.dropPrefix(index);
          return index;
        });
  }

  /// Schedules an operation to run after all commands offered so far. The future never completes if
  /// the log fails or is closed first. Thread-safe.
  public <T> CompletableFuture<T> call(Operation<T> operation) {
    CompletableFuture<T> result = new CompletableFuture<>();
    enqueue(new Task.Call<>(operation, result));
    return result;
  }

  /// Executes the queued commands, closes the store and stops the thread. Blocks uninterruptibly
  /// until done. Must not be called on the `log` thread.
  @Override
  public void close() {
    enqueue(new Task.Shutdown());
    boolean wasInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        wasInterrupted = true; // returning early would leave the files open
      }
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void enqueue(Task task) {
    queue.add(task);
    if (isIdle) {
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    try {
      Batch batch = new Batch();
      while (!batch.isLast) {
        fill(batch);
        execute(batch);
      }
      store.close();
    } catch (Throwable e) {
      listener.onFailure(e);
      closeQuietly();
    }
  }

  /// Closes the store after a failure.
  private void closeQuietly() {
    try {
      store.close();
    } catch (Exception e) {
      return; // the original failure was already reported
    }
  }

  /// Waits for work, then fills the batch from the queue.
  private void fill(Batch batch) {
    batch.clear();
    while (queue.isEmpty()) {
      isIdle = true;
      if (queue.isEmpty()) {
        LockSupport.park(this);
      }
      isIdle = false;
    }
    while (batch.canAcceptMore()) {
      Task task = queue.poll();
      if (task == null) {
        return;
      }
      batch.add(task);
    }
  }

  private void execute(Batch batch) throws IOException {
    if (!batch.commands.isEmpty()) {
      store.append(batch.commands);
      queuedEntries.addAndGet(-batch.entries);
      queuedBytes.addAndGet(-batch.bytes);
      listener.onPersisted(batch.commands.getLast().sequence());
    }
    if (batch.call != null) {
      batch.call.run(store);
    }
  }

  private static long entries(Persist command) {
    return Math.max(1, command.entries().size());
  }

  private static long bytes(Persist command) {
    long bytes = 0;
    for (Entry entry : command.entries()) {
      bytes += entry.payloadBytes();
    }
    return bytes;
  }

  /// The work for one loop iteration: storage commands, followed by at most one operation.
  private static final class Batch {
    private final List<Persist> commands = new ArrayList<>();
    private long entries;
    private long bytes;
    private Task.@Nullable Call<?> call;
    private boolean isLast;

    void clear() {
      commands.clear();
      entries = 0;
      bytes = 0;
      call = null;
    }

    boolean canAcceptMore() {
      return bytes < MAX_BATCH_BYTES && call == null && !isLast;
    }

    void add(Task task) {
      switch (task) {
        case Task.Write(var command) -> {
          commands.add(command);
          entries += LogWriter.entries(command);
          bytes += LogWriter.bytes(command);
        }
        case Task.Call<?> next -> call = next;
        case Task.Shutdown shutdown -> isLast = true;
      }
    }
  }
}
