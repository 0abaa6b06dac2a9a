package io.kvorum.simulation.machine;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A group of threads on a [SimulatedHost]. Killing it abandons the threads wherever they are, so
/// that no `finally` block runs.
public final class SimulatedProcess {
  private static final long MONITOR_POLL_NANOS = 5_000_000;
  private static final long PAUSE_POLL_NANOS = 500_000_000;
  private static final int MAX_LOG_CHARS = 10_000;

  private static @Nullable SimulatedProcess current;

  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedHost host;
  private final List<SimulatedThread> monitorWaiters = new ArrayList<>();
  private String log = "";
  private boolean isPollScheduled;
  private boolean isAlive = true;
  private long pausedUntilNanos;

  SimulatedProcess(SimulatedHost host) {
    this.host = host;
  }

  /// Returns the process of the calling thread.
  public static SimulatedProcess current() {
    return requireNonNull(current, "not called on a simulated thread");
  }

  public SimulatedHost host() {
    return host;
  }

  public boolean isAlive() {
    return isAlive;
  }

  /// Returns the end of what the process has logged.
  public String log() {
    return log;
  }

  public void appendToLog(String line) {
    log = log.substring(Math.max(0, log.length() - MAX_LOG_CHARS)) + line + "\n";
  }

  /// Starts a thread. An exception that it does not catch fails the run.
  @CanIgnoreReturnValue
  public Thread start(String name, Runnable task) {
    Thread thread = newThread(name, task);
    thread.start();
    return thread;
  }

  public Thread newThread(String name, Runnable task) {
    return new SimulatedThread(this, host.carrier(), name, task).thread();
  }

  /// Runs `task` on a new thread, after a delay on the host's clock.
  void schedule(long localNanos, Runnable task) {
    scheduler.after(host.toTrueNanos(localNanos), () -> start("timer", task));
  }

  /// Stops all threads for a while, as SIGSTOP does. The kernel still accepts connections and data.
  public void pause(long nanos) {
    pausedUntilNanos = scheduler.nowNanos() + nanos;
  }

  /// Returns how long to wait before asking again, since a pause can be cut short.
  long remainingPauseNanos() {
    return Math.min(pausedUntilNanos - scheduler.nowNanos(), PAUSE_POLL_NANOS);
  }

  /// Ends the process, as SIGKILL does. Its sockets are closed, and what it has written stays in
  /// the page cache. If one of its own threads calls this, that thread runs until it blocks.
  public void kill() {
    isAlive = false;
    host.network().closeSocketsOf(this);
  }

  void runAsCurrent(Runnable turn) {
    current = this;
    turn.run();
    current = null;
  }

  /// The JVM does not say synchronously when a monitor is released, so the threads that need one
  /// try again after each turn of another.
  void afterTurn(SimulatedThread thread, boolean isStillBlocked) {
    if (!isStillBlocked) {
      retryMonitors(thread);
    } else if (!isPollScheduled) {
      isPollScheduled = true;
      scheduler.after(
          MONITOR_POLL_NANOS,
          () -> {
            isPollScheduled = false;
            retryMonitors(null);
          });
    }
    if (thread.needsMonitor() && !monitorWaiters.contains(thread)) {
      monitorWaiters.add(thread);
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private void retryMonitors(@Nullable SimulatedThread except) {
    for (int i = monitorWaiters.size() - 1; i >= 0; i--) {
      SimulatedThread waiter = monitorWaiters.get(i);
      if (waiter != except) {
        waiter.retryMonitor();
      }
      if (!waiter.needsMonitor()) {
        monitorWaiters.remove(i);
      }
    }
  }
}
