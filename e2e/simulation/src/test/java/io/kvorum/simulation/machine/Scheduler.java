package io.kvorum.simulation.machine;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Runs events in virtual time, one at a time. An event is a timer, the arrival of a packet, or a
/// thread's turn, which lasts until the thread blocks. The seed decides every delay, and thus the
/// order. Only one scheduler is active in a JVM.
public final class Scheduler {
  private static final long MAX_WAKEUP_NANOS = 60_000;
  private static final long MAX_STALL_NANOS = 300_000_000;

  private static @Nullable Scheduler current;

  private final SplittableRandom random;
  private final Timeline timeline;
  private final TreeSet<Event> events = new TreeSet<>();
  private final List<SimulatedThread> threads = new ArrayList<>();
  private long nowNanos;
  private long sequence;
  private long eventCount;
  private long trace;
  private long maxWakeupNanos = MAX_WAKEUP_NANOS;
  private double stallProbability;
  private @Nullable Throwable failure;

  /// Extends [CompletableFuture] only to be a [Future] that can be canceled.
  @SuppressWarnings("serial")
  private final class Event extends CompletableFuture<Void> implements Comparable<Event> {
    final long timeNanos;
    final long order = sequence++;
    final Runnable action;

    Event(long timeNanos, Runnable action) {
      this.timeNanos = timeNanos;
      this.action = action;
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
      return events.remove(this);
    }

    @Override
    public int compareTo(Event other) {
      return timeNanos == other.timeNanos
          ? Long.compare(order, other.order)
          : Long.compare(timeNanos, other.timeNanos);
    }
  }

  private Scheduler(long seed, Timeline timeline) {
    this.random = new SplittableRandom(seed);
    this.timeline = timeline;
  }

  /// Makes a new scheduler the active one.
  @CanIgnoreReturnValue
  public static Scheduler activate(long seed, Timeline timeline) {
    Scheduler scheduler = new Scheduler(seed, timeline);
    current = scheduler;
    Clocks.set(
        () -> SimulatedProcess.current().host().monotonicNanos(),
        () -> SimulatedProcess.current().host().unixNanos());
    Redirects.reset();
    SeededSecureRandom.install();
    return scheduler;
  }

  public static Scheduler current() {
    return requireNonNull(current);
  }

  public RandomGenerator random() {
    return random;
  }

  public boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  /// Returns a number in `[min, max]` whose logarithm is uniformly distributed.
  public long logUniform(long min, long max) {
    return Math.round(min * StrictMath.pow((double) max / min, random.nextDouble()));
  }

  /// Returns the true time, which no process can see.
  public long nowNanos() {
    return nowNanos;
  }

  public Timeline timeline() {
    return timeline;
  }

  /// Returns a hash of the times and the order of all events so far.
  public long trace() {
    return trace;
  }

  /// Sets how often a thread is kept off the CPU for up to 300 ms when it wakes up.
  public void setStallProbability(double probability) {
    stallProbability = probability;
  }

  /// Lets threads wait longer for a CPU, as on a busy machine, so that they work in larger batches.
  public void slowDown(int factor) {
    maxWakeupNanos = MAX_WAKEUP_NANOS + (factor - 1) * MAX_WAKEUP_NANOS / 4;
  }

  long wakeupDelayNanos() {
    return chance(stallProbability)
        ? logUniform(MAX_WAKEUP_NANOS, MAX_STALL_NANOS)
        : 1 + random.nextLong(maxWakeupNanos);
  }

  /// Runs `action` outside of any process. It must not block.
  @CanIgnoreReturnValue
  Future<?> after(long delayNanos, Runnable action) {
    Event event = new Event(nowNanos + Math.min(delayNanos, Long.MAX_VALUE / 2), action);
    events.add(event);
    return event;
  }

  /// Blocks the calling thread for at least `nanos` of true time, even if it is interrupted.
  public void sleep(long nanos) {
    long deadlineNanos = nowNanos + nanos;
    boolean wasInterrupted = false;
    while (nowNanos < deadlineNanos) {
      wasInterrupted |= Thread.interrupted();
      LockSupport.parkNanos(deadlineNanos - nowNanos);
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /// Sleeps for a [#logUniform] time.
  public void sleepMillis(long min, long max) {
    sleep(logUniform(min * 1_000_000, max * 1_000_000));
  }

  /// Polls `condition` on the calling thread, and returns whether it held within `timeout`.
  public boolean await(Duration timeout, BooleanSupplier condition) {
    long deadlineNanos = nowNanos + timeout.toNanos();
    while (!condition.getAsBoolean()) {
      if (nowNanos >= deadlineNanos) {
        return false;
      }
      sleepMillis(50, 200);
    }
    return true;
  }

  /// Ends the run after the current event. Only the first failure is kept.
  public void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
    }
  }

  /// Runs events until `isDone`, and returns the failure if there is one before.
  public Optional<Throwable> run(long maxEvents, BooleanSupplier isDone) {
    while (failure == null && !isDone.getAsBoolean()) {
      Event event = requireNonNull(events.pollFirst(), "every thread is blocked for good");
      nowNanos = event.timeNanos;
      trace = (trace ^ nowNanos ^ event.order << 32) * 0x9e3779b97f4a7c15L + (trace >>> 40);
      event.action.run();
      if (++eventCount == maxEvents) {
        fail(new IllegalStateException("the run does not end"));
      }
    }
    threads.forEach(SimulatedThread::discard);
    return Optional.ofNullable(failure);
  }

  void register(SimulatedThread thread) {
    threads.add(thread);
  }
}
