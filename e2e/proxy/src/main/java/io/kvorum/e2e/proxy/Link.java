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
    update(() -> isBlocked = true);
  }

  /// Adds `delay` of latency.
  public void delay(Duration delay) {
    update(() -> delayNanos = delay.toNanos());
  }

  /// Removes the block and the delay, and delivers any buffered data.
  public void heal() {
    update(() -> {
      isBlocked = false;
      delayNanos = 0;
    });
  }

  private void update(Runnable action) {
    lock.lock();
    try {
      action.run();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Waits until data that arrived at `arrivalNanos` may be delivered.
  void await(long arrivalNanos) throws InterruptedException {
    lock.lock();
    try {
      long remainingNanos = arrivalNanos + delayNanos - System.nanoTime();
      while (isBlocked || remainingNanos > 0) {
        if (isBlocked) {
          changed.await();
        } else {
          var _ = changed.awaitNanos(remainingNanos);
        }
        remainingNanos = arrivalNanos + delayNanos - System.nanoTime();
      }
    } finally {
      lock.unlock();
    }
  }
}
