package io.kvorum.server.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.invariant.Invariant;
import io.kvorum.server.propose.LoopTasks;
import java.util.Comparator;
import java.util.PriorityQueue;

/// The last log index whose effects readers of this member see, and the reads that wait until it
/// reaches theirs.
///
/// Some reads need not wait for a slow command or a backlog: see [Foresight].
///
/// The thread `apply` advances the index after a batch has become visible; any thread may read it.
/// The lock guards the queue only, and no callback runs while it is held.
public final class AppliedIndex {
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final PriorityQueue<WaitingRead> queue =
      new PriorityQueue<>(Comparator.comparingLong(WaitingRead::index));

  private volatile long index;
  private volatile Foresight foresight = Foresight.NONE;

  public AppliedIndex(long index) {
    this.index = index;
  }

  public long get() {
    return index;
  }

  public boolean hasWaitingReads() {
    synchronized (lock) {
      return !queue.isEmpty();
    }
  }

  /// Publishes that readers see the effects of all entries up to `applied`. Adds the callbacks of
  /// the reads that waited for this to `tasks`.
  public void advanceTo(long applied, LoopTasks tasks) {
    Invariant.check(applied >= index, "applied index falls from %d to %d", index, applied);
    synchronized (lock) {
      index = applied;
      while (!queue.isEmpty() && queue.element().index() <= applied) {
        queue.remove().read().succeed(tasks);
      }
    }
  }

  /// Publishes what is known about the committed entries that are not applied yet. Adds the
  /// callbacks of the reads that need no more than this to `tasks`.
  public void foresee(Foresight newest, LoopTasks tasks) {
    if (newest.equals(foresight)) {
      return;
    }
    synchronized (lock) {
      foresight = newest;
      queue.removeIf(waiting -> waiting.read().succeedAhead(waiting.index(), newest, tasks));
    }
  }

  /// Adds the callback of the read to `tasks` if the entry at `atIndex` is applied. Otherwise the
  /// read waits for it.
  void release(long atIndex, PendingRead read, LoopTasks tasks) {
    synchronized (lock) {
      if (atIndex > index) {
        if (!read.succeedAhead(atIndex, foresight, tasks)) {
          queue.add(new WaitingRead(atIndex, read));
        }
        return;
      }
    }
    read.succeed(tasks);
  }

  /// Fails the reads that have waited for `timeoutNanos`, and adds their callbacks to `tasks`.
  void failOverdue(long timeoutNanos, long nowNanos, LoopTasks tasks) {
    synchronized (lock) {
      queue.removeIf(waiting -> waiting.read().failIfOverdue(timeoutNanos, nowNanos, tasks));
    }
  }

  /// Fails all waiting reads, and adds their callbacks to `tasks`.
  void failAll(ReadFailure failure, LoopTasks tasks) {
    synchronized (lock) {
      queue.forEach(waiting -> waiting.read().fail(failure, tasks));
      queue.clear();
    }
  }

  private record WaitingRead(long index, PendingRead read) {}
}
