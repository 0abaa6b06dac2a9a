package io.kvorum.e2e.proxy;

import java.time.Duration;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// One direction of the network between two places. It can be blocked or delayed.
///
/// TCP loses no data: what is sent while the link is blocked arrives after it is healed, as after a
/// short network failure.
public final class Link {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private boolean isBlocked;
  private long delayNanos;

  /// Holds back all data until the link is healed.
  public void block() {
    change(() -> isBlocked = true);
  }

  /// Delays all data by `delay`.
  public void delay(Duration delay) {
    change(() -> delayNanos = delay.toNanos());
  }

  /// Ends the blocking and the delay. Data that was held back is delivered.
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
