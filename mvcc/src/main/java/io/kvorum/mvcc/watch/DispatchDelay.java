package io.kvorum.mvcc.watch;

import java.util.OptionalLong;

/// How long the events of a [WatchLoop] take from their turn being due to being flushed.
///
/// A pending flush counts in full. Past ones count through a moving peak, which rises over a few
/// runs and falls slowly, so that the writes that it has held back do not return in one burst.
/// Written by the event loop, and read by any thread.
final class DispatchDelay {
  /// Bounds the time to recover. Writes have reached their floor by this delay.
  private static final long MAX_NANOS = 200_000_000;

  private static final int RISE_DIVISOR = 4;
  private static final int DECAY_DIVISOR = 16;

  private record Peak(long delayNanos, long atNanos) {}

  private long previousNanos;
  private volatile Peak peak;
  private volatile OptionalLong unflushedSinceNanos = OptionalLong.empty();

  DispatchDelay(long nowNanos) {
    this.peak = new Peak(0, nowNanos);
  }

  void onSent(long dueNanos) {
    unflushedSinceNanos = OptionalLong.of(dueNanos);
  }

  /// One slow run, such as after a garbage collection, is not remembered.
  void onFlushed(long dueNanos, long nowNanos) {
    unflushedSinceNanos = OptionalLong.empty();
    long delayNanos = Math.min(previousNanos, nowNanos - dueNanos);
    previousNanos = nowNanos - dueNanos;
    long remembered = remembered(nowNanos);
    long rise = Math.clamp(delayNanos, remembered, MAX_NANOS) - remembered;
    peak = new Peak(remembered + rise / RISE_DIVISOR, nowNanos);
  }

  long nanos(long nowNanos) {
    return Math.max(remembered(nowNanos), nowNanos - unflushedSinceNanos.orElse(nowNanos));
  }

  private long remembered(long nowNanos) {
    Peak last = peak;
    return Math.clamp(
        last.delayNanos() - (nowNanos - last.atNanos()) / DECAY_DIVISOR, 0, MAX_NANOS);
  }
}
