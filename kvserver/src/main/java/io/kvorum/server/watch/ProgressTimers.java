package io.kvorum.server.watch;

import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/// Starts the timers of periodic progress notices, one per watch stream (spec/api.md §3.3). The
/// period is the configured interval plus a random part of up to a tenth, so that streams that were
/// opened together do not send their notices together.
public final class ProgressTimers {
  private static final double MAX_JITTER = 0.1;

  private final ScheduledExecutorService timer;
  private final DoubleSupplier jitter;
  private final Duration interval;

  /// @param timer only passes tasks to event loops; it should remove cancelled tasks
  /// @param jitter returns a random number in [0, 1); called by any thread
  public ProgressTimers(ScheduledExecutorService timer, DoubleSupplier jitter, Duration interval) {
    this.timer = timer;
    this.jitter = jitter;
    this.interval = interval;
  }

  /// Runs `tick` periodically on `loop` until the result is stopped. The caller must be on that
  /// event loop.
  Ticking start(Executor loop, Runnable tick) {
    long nanos = (long) (interval.toNanos() * (1 + MAX_JITTER * jitter.getAsDouble()));
    Ticking ticking = new Ticking(loop, tick, nanos);
    ticking.schedule();
    return ticking;
  }

  /// The timer of one stream. Owned by the event loop of the stream.
  final class Ticking {
    private final Executor loop;
    private final Runnable tick;
    private final long periodNanos;

    // Null after the timer was stopped.
    private @Nullable Future<?> next;

    private Ticking(Executor loop, Runnable tick, long periodNanos) {
      this.loop = loop;
      this.tick = tick;
      this.periodNanos = periodNanos;
    }

    private void schedule() {
      next = timer.schedule(() -> loop.execute(this::fire), periodNanos, TimeUnit.NANOSECONDS);
    }

    /// Runs the task and only then schedules the next tick, so ticks do not pile up on a busy event
    /// loop.
    private void fire() {
      if (next != null) {
        tick.run();
        schedule();
      }
    }

    void stop() {
      if (next != null) {
        next.cancel(false);
        next = null;
      }
    }
  }
}
