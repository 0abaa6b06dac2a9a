package io.kvorum.mvcc.watch;

/// How long the events of a [WatchLoop] take from their turn being due to being flushed.
///
/// One slow run, such as after a garbage collection, does not count. A measurement stays valid for
/// twice its length, by when a loop that is still busy has made another. Written by the event loop,
/// and read by any thread.
final class DispatchDelay {
  private record Measurement(long delayNanos, long atNanos) {}

  private long previousNanos;
  private volatile Measurement latest = new Measurement(0, 0);

  void record(long dueNanos, long nowNanos) {
    latest = new Measurement(Math.min(previousNanos, nowNanos - dueNanos), nowNanos);
    previousNanos = nowNanos - dueNanos;
  }

  long nanos(long nowNanos) {
    Measurement measurement = latest;
    return nowNanos - measurement.atNanos() < 2 * measurement.delayNanos()
        ? measurement.delayNanos()
        : 0;
  }
}
