package io.kvorum.raft.snapshot;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/// Limits the combined throughput of all snapshot streams. Each caller waits until the time
/// allotted to all earlier bytes has elapsed. Thread-safe.
final class SnapshotRateLimiter {
  private final long bytesPerSecond;
  private final LongSupplier nanoClock;
  private final AtomicLong nextFreeNanos;

  SnapshotRateLimiter(long bytesPerSecond, LongSupplier nanoClock) {
    this.bytesPerSecond = bytesPerSecond;
    this.nanoClock = nanoClock;
    this.nextFreeNanos = new AtomicLong(nanoClock.getAsLong());
  }

  /// Blocks until `bytes` can be sent.
  void acquire(int bytes) {
    long startNanos = reserve(bytes);
    for (long remainingNanos = startNanos - nanoClock.getAsLong();
        remainingNanos > 0 && !Thread.currentThread().isInterrupted();
        remainingNanos = startNanos - nanoClock.getAsLong()) {
      LockSupport.parkNanos(this, remainingNanos);
    }
  }

  /// Reserves the next time slot for `bytes` and returns its start time. Unused time does not
  /// accumulate, so there are no bursts.
  long reserve(int bytes) {
    long nowNanos = nanoClock.getAsLong();
    long costNanos = TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
    long endNanos =
        nextFreeNanos.updateAndGet(free -> (free - nowNanos > 0 ? free : nowNanos) + costNanos);
    return endNanos - costNanos;
  }
}
