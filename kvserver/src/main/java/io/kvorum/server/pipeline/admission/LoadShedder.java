package io.kvorum.server.pipeline.admission;

import java.time.Duration;
import java.util.OptionalLong;

/// Decides which of a connection's key-value calls have waited too long to execute (decision 13).
///
/// A call may spend a third of its timeout in queues. If one does, the connection sends more than
/// the member can process, and the excess is rejected no matter how long it waits. The limit then
/// drops to [#OVERLOADED_WAIT_NANOS], which keeps the queues short, until the rejections have
/// stopped. It also returns to normal if no call meets it, as when the network is the bottleneck.
///
/// Thread-safe.
final class LoadShedder {
  private static final long OVERLOADED_WAIT_NANOS = Duration.ofMillis(100).toNanos();
  private static final long RECOVERY_NANOS = Duration.ofSeconds(10).toNanos();

  private volatile OptionalLong lastRejectionNanos = OptionalLong.empty();
  private volatile boolean hasMetLimit; // since then

  boolean tryShed(long waitedNanos, long timeoutNanos, long nowNanos) {
    boolean isLate = waitedNanos > timeoutNanos / 3;
    if (waitedNanos <= OVERLOADED_WAIT_NANOS) {
      hasMetLimit = true;
      return isLate;
    }
    boolean isShed = isLate || isOverloaded(nowNanos);
    if (isShed && hasMetLimit) {
      lastRejectionNanos = OptionalLong.of(nowNanos);
      hasMetLimit = false;
    }
    return isShed;
  }

  private boolean isOverloaded(long nowNanos) {
    OptionalLong last = lastRejectionNanos;
    return last.isPresent() && nowNanos - last.getAsLong() < RECOVERY_NANOS;
  }
}
