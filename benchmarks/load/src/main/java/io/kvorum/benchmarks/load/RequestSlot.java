package io.kvorum.benchmarks.load;

import io.grpc.Status;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Keeps one operation in flight. The next one starts when the previous one completes or, at a
/// fixed rate, at its scheduled time. Latency is measured from the scheduled time, which avoids
/// coordinated omission: a server stall counts against every operation it delays. Confined to its
/// connection's event loop, but can be stopped from any thread.
final class RequestSlot implements OperationCallback {
  private static final long FAILURE_BACKOFF_MILLIS = 10;

  private final Connection connection;
  private final LoadWorker worker;
  private final long intervalNanos; // 0 for a closed loop
  private final CountDownLatch finished;
  private long startNanos;
  private @Nullable Future<?> scheduledOperation;
  private boolean stopped;

  /// Creates a slot.
  ///
  /// @param finished counted down when the last operation completes after [#stop]
  RequestSlot(
      Connection connection, LoadWorker worker, long intervalNanos, CountDownLatch finished) {
    this.connection = connection;
    this.worker = worker;
    this.intervalNanos = intervalNanos;
    this.finished = finished;
  }

  /// Starts the slot.
  ///
  /// @param delayNanos an offset that staggers the slots evenly across the interval
  void start(long delayNanos) {
    startNanos = System.nanoTime() + delayNanos - intervalNanos;
    connection.loop().execute(this::scheduleNext);
  }

  /// Lets the operation in flight complete, and cancels one that is not due yet.
  void stop() {
    connection
        .loop()
        .execute(() -> {
          stopped = true;
          if (scheduledOperation != null && scheduledOperation.cancel(false)) {
            finished.countDown();
          }
        });
  }

  @Override
  public void onSuccess(String kind, long units) {
    connection.recorder().recordSuccess(kind, System.nanoTime() - startNanos, units);
    scheduleNext();
  }

  @Override
  public void onFailure(Status status) {
    connection.recorder().recordFailure(status);
    var _ =
        connection
            .loop()
            .schedule(this::scheduleNext, FAILURE_BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void scheduleNext() {
    if (stopped) {
      finished.countDown();
      return;
    }
    long now = System.nanoTime();
    if (intervalNanos == 0) {
      startNanos = now;
      worker.startOperation(this);
      return;
    }
    startNanos += intervalNanos;
    if (startNanos <= now) {
      worker.startOperation(this);
    } else {
      scheduledOperation =
          connection
              .loop()
              .schedule(() -> worker.startOperation(this), startNanos - now, TimeUnit.NANOSECONDS);
    }
  }
}
