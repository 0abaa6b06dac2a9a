package io.kvorum.mvcc.rocks;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.StampedLock;
import org.jspecify.annotations.Nullable;

/// Keeps checkpoints from capturing the [SpilledDeletes] of an unfinished batch (mvcc-W4).
/// Checkpoints do not exclude each other. Thread-safe.
final class CheckpointLock {
  private static final long POLL_MILLIS = 100;

  private final StampedLock lock = new StampedLock();
  private volatile @Nullable Thread writer;
  private volatile boolean abandoned;

  /// Waits for running checkpoints, and blocks new ones until [#endBatch].
  void beginBatch() {
    lock.asWriteLock().lock();
    writer = Thread.currentThread();
  }

  void endBatch() {
    writer = null;
    lock.asWriteLock().unlock();
  }

  /// Fails all waiting and future checkpoints, because the batch will never end.
  void abandonBatch() {
    abandoned = true;
  }

  /// Runs `checkpoint` once no batch has spilled deletes.
  void run(Runnable checkpoint) {
    Lock shared = lock.asReadLock();
    boolean interrupted = false;
    while (true) {
      try {
        if (shared.tryLock(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
          break;
        }
      } catch (InterruptedException e) {
        interrupted = true; // like the checkpoint itself, the wait cannot be interrupted
      }
      Thread current = writer;
      if (abandoned || (current != null && !current.isAlive())) {
        throw new IllegalStateException("the store stopped in the middle of a command");
      }
    }
    try {
      checkpoint.run();
    } finally {
      shared.unlock();
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
