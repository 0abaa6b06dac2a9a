package io.kvorum.replica.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.raft.Entry;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.replica.lease.LeaseTaskQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// The `apply` thread's work queue: committed entries, a snapshot, and tasks. The thread drains it
/// in a single operation.
///
/// The queue is bounded: Raft limits the size of unapplied entries, `maxRequests` limits client
/// requests, and internal tasks are only added for work that the member has already started. The
/// lock is held only to update the lists.
public final class ApplyInbox implements LeaseTaskQueue, Executor {
  private final int maxRequests;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition notEmpty = lock.newCondition();

  @GuardedBy("lock")
  private List<Entry> entries = new ArrayList<>();

  @GuardedBy("lock")
  private Optional<SnapshotMetadata> snapshot = Optional.empty();

  @GuardedBy("lock")
  private List<Task> tasks = new ArrayList<>();

  @GuardedBy("lock")
  private int requestCount;

  @GuardedBy("lock")
  private long oldestEntryNanos;

  @GuardedBy("lock")
  private boolean closed;

  ApplyInbox(int maxRequests) {
    this.maxRequests = maxRequests;
  }

  /// The drained contents of the queue.
  ///
  /// @param arrivalNanos when the first entry arrived
  /// @param snapshot must be installed after the entries
  /// @param closed whether the thread must exit after this work
  record PendingWork(
      List<Entry> entries,
      long arrivalNanos,
      Optional<SnapshotMetadata> snapshot,
      List<Task> tasks,
      boolean closed) {}

  void addCommitted(List<Entry> newEntries, long nowNanos) {
    lock.lock();
    try {
      if (entries.isEmpty()) {
        oldestEntryNanos = nowNanos;
      }
      entries.addAll(newEntries);
      notEmpty.signal();
    } finally {
      lock.unlock();
    }
  }

  /// Enqueues a snapshot, replacing any pending one. Raft delivers no entries until the snapshot is
  /// installed.
  void addSnapshot(SnapshotMetadata metadata) {
    lock.lock();
    try {
      snapshot = Optional.of(metadata);
      notEmpty.signal();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public OfferResult offer(Task request) {
    lock.lock();
    try {
      if (closed) {
        return OfferResult.CLOSED;
      }
      if (requestCount >= maxRequests) {
        return OfferResult.FULL;
      }
      requestCount++;
      tasks.add(request);
      notEmpty.signal();
      return OfferResult.ACCEPTED;
    } finally {
      lock.unlock();
    }
  }

  /// Enqueues an internal task. It never runs if the thread has exited.
  void put(Task task) {
    lock.lock();
    try {
      tasks.add(task);
      notEmpty.signal();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void execute(Runnable task) {
    put(nowNanos -> task.run());
  }

  /// Drains the queue, waiting up to `waitNanos` if it is empty. Called only by the `apply` thread.
  PendingWork take(long waitNanos) throws InterruptedException {
    lock.lock();
    try {
      long remainingNanos = waitNanos;
      while (isEmpty() && !closed && remainingNanos > 0) {
        remainingNanos = notEmpty.awaitNanos(remainingNanos);
      }
      PendingWork pendingWork = new PendingWork(entries, oldestEntryNanos, snapshot, tasks, closed);
      entries = new ArrayList<>();
      snapshot = Optional.empty();
      tasks = new ArrayList<>();
      requestCount = 0;
      return pendingWork;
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
      long skipped = Math.max(0, index + 1 - entries.getFirst().index());
      return List.copyOf(
          entries.subList(Math.toIntExact(Math.min(skipped, entries.size())), entries.size()));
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

  /// Drains the tasks without blocking, leaving entries and any snapshot queued. Called only by the
  /// `apply` thread.
  public List<Task> takeTasks() {
    lock.lock();
    try {
      List<Task> drained = tasks;
      if (!drained.isEmpty()) {
        tasks = new ArrayList<>();
        requestCount = 0;
      }
      return drained;
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private boolean isEmpty() {
    return entries.isEmpty() && snapshot.isEmpty() && tasks.isEmpty();
  }

  /// Signals the thread to exit once it has drained the queue.
  public void close() {
    lock.lock();
    try {
      closed = true;
      notEmpty.signal();
    } finally {
      lock.unlock();
    }
  }
}
