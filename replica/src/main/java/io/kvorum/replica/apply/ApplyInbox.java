package io.kvorum.replica.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.raft.Entry;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.replica.lease.LeaseTaskQueue;
import io.kvorum.replica.proposal.ApplyBacklog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// The queue of the thread `apply`: committed entries, a snapshot, and tasks. The thread takes
/// everything at once.
///
/// The queue is bounded. Raft limits the size of entries that are not applied yet, and
/// `maxRequests` limits the requests of clients. The member itself adds a task only for work that
/// it has started. The lock is held only while the lists change.
public final class ApplyInbox implements LeaseTaskQueue, Executor {
  private final int maxRequests;
  private final ApplyBacklog backlog;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition filled = lock.newCondition();

  @GuardedBy("lock")
  private List<Entry> entries = new ArrayList<>();

  @GuardedBy("lock")
  private Optional<SnapshotMarker> snapshot = Optional.empty();

  @GuardedBy("lock")
  private List<Task> tasks = new ArrayList<>();

  @GuardedBy("lock")
  private int requests;

  @GuardedBy("lock")
  private long oldestEntryNanos;

  @GuardedBy("lock")
  private boolean closed;

  ApplyInbox(int maxRequests, ApplyBacklog backlog) {
    this.maxRequests = maxRequests;
    this.backlog = backlog;
  }

  /// Everything that was queued.
  ///
  /// @param arrivedNanos when the first of the entries arrived
  /// @param snapshot has to be installed after the entries
  /// @param closed whether the thread has to end after this work
  record Work(
      List<Entry> entries,
      long arrivedNanos,
      Optional<SnapshotMarker> snapshot,
      List<Task> tasks,
      boolean closed) {}

  void committed(List<Entry> more, long nowNanos) {
    long bytes = 0;
    for (Entry entry : more) {
      bytes += entry.payloadBytes();
    }
    backlog.committed(bytes);
    lock.lock();
    try {
      if (entries.isEmpty()) {
        oldestEntryNanos = nowNanos;
      }
      entries.addAll(more);
      filled.signal();
    } finally {
      lock.unlock();
    }
  }

  /// Adds a snapshot. It replaces an earlier one that still waits. Raft delivers no entries until
  /// the snapshot is installed.
  void install(SnapshotMarker newest) {
    lock.lock();
    try {
      snapshot = Optional.of(newest);
      filled.signal();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Offer offer(Task request) {
    lock.lock();
    try {
      if (closed) {
        return Offer.CLOSED;
      }
      if (requests >= maxRequests) {
        return Offer.FULL;
      }
      requests++;
      tasks.add(request);
      filled.signal();
      return Offer.ACCEPTED;
    } finally {
      lock.unlock();
    }
  }

  /// Adds a task of the member itself. The task never runs if the thread has ended.
  void put(Task task) {
    lock.lock();
    try {
      tasks.add(task);
      filled.signal();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void execute(Runnable task) {
    put(nowNanos -> task.run());
  }

  /// Takes everything that is queued. If nothing is, it waits for at most `waitNanos`. Only the
  /// thread `apply` calls this method.
  Work take(long waitNanos) throws InterruptedException {
    lock.lock();
    try {
      long left = waitNanos;
      while (isEmpty() && !closed && left > 0) {
        left = filled.awaitNanos(left);
      }
      Work work = new Work(entries, oldestEntryNanos, snapshot, tasks, closed);
      entries = new ArrayList<>();
      snapshot = Optional.empty();
      tasks = new ArrayList<>();
      requests = 0;
      return work;
    } finally {
      lock.unlock();
    }
  }

  /// Returns the queued entries after `index`, without removing them.
  List<Entry> entriesAfter(long index) {
    lock.lock();
    try {
      if (entries.isEmpty()) {
        return List.of();
      }
      long known = Math.max(0, index + 1 - entries.getFirst().index());
      return List.copyOf(
          entries.subList(Math.toIntExact(Math.min(known, entries.size())), entries.size()));
    } finally {
      lock.unlock();
    }
  }

  boolean hasTasks() {
    lock.lock();
    try {
      return !tasks.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /// Takes only the tasks, without waiting. Entries and a snapshot stay in the queue. Only the
  /// thread `apply` calls this method.
  public List<Task> takeTasks() {
    lock.lock();
    try {
      List<Task> taken = tasks;
      if (!taken.isEmpty()) {
        tasks = new ArrayList<>();
        requests = 0;
      }
      return taken;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private boolean isEmpty() {
    return entries.isEmpty() && snapshot.isEmpty() && tasks.isEmpty();
  }

  /// Tells the thread to end after it has taken everything that is queued.
  public void close() {
    lock.lock();
    try {
      closed = true;
      filled.signal();
    } finally {
      lock.unlock();
    }
  }
}
