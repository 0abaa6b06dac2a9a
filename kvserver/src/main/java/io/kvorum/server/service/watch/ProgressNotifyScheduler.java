package io.kvorum.server.service.watch;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/// Schedules periodic progress notifications, with one timer per watch stream (spec/api.md §3.3).
/// Up to 10% jitter is added to the configured interval, so that streams opened together do not
/// fire together.
final class ProgressNotifyScheduler {
  private static final double MAX_JITTER = 0.1;

  private final ScheduledExecutorService timer;
  private final DoubleSupplier jitter;
  private final Duration interval;

  /// @param timer used only to dispatch tasks to event loops; should have remove-on-cancel enabled
  /// @param jitter returns a random number in [0, 1); may be called from any thread
  ProgressNotifyScheduler(
      ScheduledExecutorService timer, DoubleSupplier jitter, Duration interval) {
    this.timer = timer;
    this.jitter = jitter;
    this.interval = interval;
  }

  /// Runs `tick` periodically on `loop` until stopped. Must be called on that event loop.
  Ticker start(Executor loop, Runnable tick) {
    long nanos = (long) (interval.toNanos() * (1 + MAX_JITTER * jitter.getAsDouble()));
    Ticker ticker = new Ticker(loop, tick, nanos);
    ticker.schedule();
    return ticker;
  }

  /// One stream's timer. Confined to the stream's event loop.
  final class Ticker {
    private final Executor loop;
    private final Runnable tick;
    private final long periodNanos;

    // Null once stopped.
    private @Nullable Future<?> nextTick;

    private Ticker(Executor loop, Runnable tick, long periodNanos) {
      this.loop = loop;
      this.tick = tick;
      this.periodNanos = periodNanos;
    }

    private void schedule() {
      nextTick = timer.schedule(() -> loop.execute(this::fire), periodNanos, TimeUnit.NANOSECONDS);
    }

    /// Reschedules only after running the task, so that ticks do not pile up on a busy event loop.
    private void fire() {
      if (nextTick != null) {
        tick.run();
        schedule();
      }
    }

    void stop() {
      if (nextTick != null) {
        nextTick.cancel(false);
        nextTick = null;
      }
    }
  }
}
