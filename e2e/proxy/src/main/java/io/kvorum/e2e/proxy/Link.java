package io.kvorum.e2e.proxy;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// One direction of a network path, which can be blocked, delayed or throttled.
///
/// It never drops data: as with TCP during a brief outage, data sent while the link is blocked
/// arrives once it heals.
public final class Link {
  /// How much unused time a throttled link may make up for. Threads wake up late on a busy machine.
  private static final long BURST_NANOS = Duration.ofMillis(10).toNanos();

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private boolean isBlocked;
  private long delayNanos;
  private double nanosPerByte;
  private long busyUntilNanos = System.nanoTime();

  /// Blocks all data until the link is healed.
  public void block() {
    update(() -> isBlocked = true);
  }

  /// Adds `delay` of latency.
  public void delay(Duration delay) {
    update(() -> delayNanos = delay.toNanos());
  }

  /// Limits the rate that all connections share.
  void throttle(double bitsPerSecond) {
    update(() -> nanosPerByte = 8e9 / bitsPerSecond);
  }

  /// Removes all faults, and delivers any buffered data.
  public void heal() {
    update(() -> {
      isBlocked = false;
      delayNanos = 0;
      nanosPerByte = 0;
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

  /// Waits until `bytes` that arrived at `arrivalNanos` may be delivered.
  void await(int bytes, long arrivalNanos) throws InterruptedException {
    long sentNanos;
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
      busyUntilNanos =
          Math.max(busyUntilNanos, System.nanoTime() - BURST_NANOS) + (long) (bytes * nanosPerByte);
      sentNanos = busyUntilNanos;
    } finally {
      lock.unlock();
    }
    TimeUnit.NANOSECONDS.sleep(sentNanos - System.nanoTime());
  }
}
