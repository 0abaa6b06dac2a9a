package io.kvorum.raft.log;

import io.kvorum.invariant.Invariant;
import io.kvorum.raft.Entry;
import io.kvorum.raft.Persist;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// The thread `log`: takes all storage commands that wait, and executes them in order with one
/// append (raft-W7).
///
/// While one sync runs, the next commands collect, so load makes batches larger instead of slower.
/// Nobody else has access to the thread, and it is never interrupted, because an interrupt would
/// close its files (raft-W12). After the first failure it executes and reports nothing more
/// (raft-W8).
public final class LogWriter implements AutoCloseable {
  /// The most payload in one append, which limits how long later commands wait.
  private static final long GROUP_BYTES = 8L << 20;

  private final LogStore store;
  private final Listener listener;
  private final long limitEntries;
  private final long limitBytes;
  private final ConcurrentLinkedQueue<Task> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedEntries = new AtomicLong();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final Thread thread;
  private volatile boolean isIdle;

  private LogWriter(LogStore store, Limits limits, Listener listener) {
    this.store = store;
    this.listener = listener;
    this.limitEntries = limits.entries();
    this.limitBytes = limits.bytes();
    this.thread = Thread.ofPlatform().name("log").unstarted(this::run);
  }

  /// Starts the thread, which owns `store` from now on.
  public static LogWriter start(LogStore store, Limits limits, Listener listener) {
    LogWriter writer = new LogWriter(store, limits, listener);
    writer.thread.start();
    return writer;
  }

  /// How much may wait to be written.
  ///
  /// @param entries waiting entries; a command without any counts as one
  /// @param bytes waiting payload
  public record Limits(long entries, long bytes) {
    /// A fast disk writes this much in well under a second.
    public static final Limits DEFAULT = new Limits(64 << 10, 64L << 20);

    public Limits {
      Invariant.check(
          entries > 0 && bytes > 0,
          "the limits of %d entries and %d bytes must be above zero",
          entries,
          bytes);
    }
  }

  /// Is told about completed commands, on the thread `log`. Must not block.
  public interface Listener {
    /// All commands up to this sequence are durable.
    void persisted(long lastSequence);

    /// The log has failed. Commands that were not reported as persisted may or may not be on the
    /// disk, and none will be reported later. Called at most once. The member must halt.
    void failed(Throwable cause);
  }

  private sealed interface Task {
    record Write(Persist command) implements Task {}

    record DropPrefix(long index) implements Task {}

    record End() implements Task {}
  }

  /// Whether another command may be offered. A producer that sees false waits for the next
  /// completion. One that sees true may offer one command of any size.
  public boolean hasRoom() {
    return queuedEntries.get() < limitEntries && queuedBytes.get() < limitBytes;
  }

  /// Enqueues a command and returns at once. There is only one producer, and sequences ascend.
  ///
  /// @return false if there is no room; the command was not enqueued then
  public boolean offer(Persist command) {
    if (!hasRoom()) {
      return false;
    }
    queuedEntries.addAndGet(entries(command));
    queuedBytes.addAndGet(bytes(command));
    enqueue(new Task.Write(command));
    return true;
  }

  /// Asks for [LogStore#dropPrefix] after all commands offered so far. Any thread.
  public void dropPrefix(long index) {
    enqueue(new Task.DropPrefix(index));
  }

  /// Executes the offered commands, closes the store and ends the thread. Returns when that is
  /// done, even if the caller is interrupted in the meantime. Must not be called on the thread
  /// `log`.
  @Override
  public void close() {
    enqueue(new Task.End());
    boolean wasInterrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        wasInterrupted = true; // half a close would leave the files in use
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
      Group group = new Group();
      while (!group.isLast) {
        fill(group);
        execute(group);
      }
      store.close();
    } catch (Throwable e) {
      listener.failed(e);
      abandon();
    }
  }

  /// Closes the files of a store that has failed.
  private void abandon() {
    try {
      store.close();
    } catch (Exception e) {
      return; // the failure that matters has been reported
    }
  }

  /// Waits for work, and takes as much as fits a group.
  private void fill(Group group) {
    group.clear();
    while (queue.isEmpty()) {
      isIdle = true;
      if (queue.isEmpty()) {
        LockSupport.park(this);
      }
      isIdle = false;
    }
    while (group.takesMore()) {
      Task task = queue.poll();
      if (task == null) {
        return;
      }
      group.add(task);
    }
  }

  private void execute(Group group) throws IOException {
    if (!group.commands.isEmpty()) {
      store.append(group.commands);
      queuedEntries.addAndGet(-group.entries);
      queuedBytes.addAndGet(-group.bytes);
      listener.persisted(group.commands.getLast().sequence());
    }
    if (group.dropIndex > 0) {
      store.dropPrefix(group.dropIndex);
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

  /// The work of one turn of the thread: commands, then at most one drop of the prefix.
  private static final class Group {
    private final List<Persist> commands = new ArrayList<>();
    private long entries;
    private long bytes;
    private long dropIndex;
    private boolean isLast;

    void clear() {
      commands.clear();
      entries = 0;
      bytes = 0;
      dropIndex = 0;
    }

    boolean takesMore() {
      return bytes < GROUP_BYTES && dropIndex == 0 && !isLast;
    }

    void add(Task task) {
      switch (task) {
        case Task.Write(var command) -> {
          commands.add(command);
          entries += LogWriter.entries(command);
          bytes += LogWriter.bytes(command);
        }
        case Task.DropPrefix(var index) -> dropIndex = index;
        case Task.End end -> isLast = true;
      }
    }
  }
}
