package io.kvorum.e2e.proxy;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// One direction of a network path, which can be blocked or delayed.
///
/// It never drops data: as with TCP during a brief outage, data sent while the link is blocked
/// arrives once it heals.
public final class Link {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private boolean isBlocked;
  private long delayNanos;

  /// Blocks all data until the link is healed.
  public void block() {
    change(() -> isBlocked = true);
  }

  /// Adds `delay` of latency.
  public void delay(Duration delay) {
    change(() -> delayNanos = delay.toNanos());
  }

  /// Removes the block and the delay, and delivers any buffered data.
  public void heal() {
    change(
        () -> {
          isBlocked = false;
          delayNanos = 0;
        });
  }

  private void change(Runnable change) {
    lock.lock();
    try {
      change.run();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Waits until data that arrived at `arrivedNanos` may be delivered.
  void await(long arrivedNanos) throws InterruptedException {
    lock.lock();
    try {
      long left = arrivedNanos + delayNanos - System.nanoTime();
      while (isBlocked || left > 0) {
        if (isBlocked) {
          changed.await();
        } else {
          var _ = changed.awaitNanos(left);
        }
        left = arrivedNanos + delayNanos - System.nanoTime();
      }
    } finally {
      lock.unlock();
    }
  }
}
