package io.kvorum.mvcc.rocks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Keeps a flush from making entries durable that the Raft log could still lose (mvcc-W5).
///
/// A flush first fixes its contents, and then waits here for the log to reach every entry that may
/// have been applied by then. A store without a log reports nothing, and never waits. Thread-safe.
public final class FlushGate {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private volatile long appliedIndex;

  @GuardedBy("lock")
  private long logIndex;

  @GuardedBy("lock")
  private boolean isLogStopped;

  /// Must precede every write for the entries up to `index`.
  public void beforeApplying(long index) {
    appliedIndex = index;
  }

  /// Reports that the log has durably stored the committed entries up to `index`.
  public void onLogDurable(long index) {
    lock.lock();
    try {
      logIndex = Math.max(logIndex, index);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Returns the last committed entry that the log is known to have stored durably.
  public long logIndex() {
    lock.lock();
    try {
      return logIndex;
    } finally {
      lock.unlock();
    }
  }

  /// Reports that the log will store nothing more.
  public void onLogStopped() {
    lock.lock();
    try {
      isLogStopped = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Returns true once the writes so far may become durable, or false if they never may.
  public boolean await() {
    long index = appliedIndex;
    lock.lock();
    try {
      while (logIndex < index && !isLogStopped) {
        changed.awaitUninterruptibly();
      }
      return logIndex >= index;
    } finally {
      lock.unlock();
    }
  }
}
