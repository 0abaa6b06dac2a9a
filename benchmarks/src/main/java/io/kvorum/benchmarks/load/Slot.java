package io.kvorum.benchmarks.load;

import io.grpc.Status;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Keeps one operation in flight. The next one starts when the previous one completes or, at a
/// fixed rate, at its scheduled time. Latency is measured from the scheduled time, which avoids
/// coordinated omission: a server stall counts against every operation it delays. Confined to its
/// connection's event loop, but can be stopped from any thread.
final class Slot implements Completion {
  private static final long AFTER_FAILURE_MILLIS = 10;

  private final Connection connection;
  private final Caller caller;
  private final long intervalNanos; // 0 for a closed loop
  private final CountDownLatch ended;
  private long begunNanos;
  private volatile boolean stopped;

  /// Creates a slot.
  ///
  /// @param ended counted down when the last operation completes after [#stop]
  Slot(Connection connection, Caller caller, long intervalNanos, CountDownLatch ended) {
    this.connection = connection;
    this.caller = caller;
    this.intervalNanos = intervalNanos;
    this.ended = ended;
  }

  /// Starts the slot.
  ///
  /// @param delayNanos an offset that staggers the slots evenly across the interval
  void start(long delayNanos) {
    begunNanos = System.nanoTime() + delayNanos - intervalNanos;
    connection.loop().execute(this::next);
  }

  void stop() {
    stopped = true;
  }

  @Override
  public void succeeded(String kind, long units) {
    connection.meter().succeeded(kind, System.nanoTime() - begunNanos, units);
    next();
  }

  @Override
  public void failed(Status status) {
    connection.meter().failed(status);
    var _ = connection.loop().schedule(this::next, AFTER_FAILURE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void next() {
    if (stopped) {
      ended.countDown();
      return;
    }
    long now = System.nanoTime();
    if (intervalNanos == 0) {
      begunNanos = now;
      caller.begin(this);
      return;
    }
    begunNanos += intervalNanos;
    if (begunNanos <= now) {
      caller.begin(this);
    } else {
      var _ =
          connection
              .loop()
              .schedule(() -> caller.begin(this), begunNanos - now, TimeUnit.NANOSECONDS);
    }
  }
}
