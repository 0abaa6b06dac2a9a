package io.kvorum.embedded.runtime;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.kvorum.embedded.EmbeddedException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;

/// Bounds an application thread's wait for the cluster. Its methods throw [EmbeddedException] once
/// the deadline has passed or the thread is interrupted.
final class WaitDeadline {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration RETRY_DELAY = Duration.ofMillis(5);

  private final String goal;
  private final long timeoutNanos;
  private final long startNanos = System.nanoTime();

  private WaitDeadline(String goal, long timeoutNanos) {
    this.goal = goal;
    this.timeoutNanos = timeoutNanos;
  }

  /// @param goal completes the phrase "waiting for"
  static WaitDeadline start(String goal) {
    return new WaitDeadline(goal, TIMEOUT.toNanos());
  }

  /// Like [#start], for a wait that ends only if the thread is interrupted.
  static WaitDeadline never(String goal) {
    return new WaitDeadline(goal, Long.MAX_VALUE);
  }

  void await(Future<?> future) throws ExecutionException {
    try {
      future.get(remainingNanos(), NANOSECONDS);
    } catch (TimeoutException e) {
      throw timedOut("a request is still pending");
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /// Pauses before the next attempt.
  ///
  /// @param reason why the last attempt failed
  void backOff(String reason) {
    if (remainingNanos() <= 0) {
      throw timedOut(reason);
    }
    try {
      Thread.sleep(RETRY_DELAY);
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private long remainingNanos() {
    return timeoutNanos - (System.nanoTime() - startNanos);
  }

  private EmbeddedException timedOut(String reason) {
    return new EmbeddedException(
        "timed out after " + TIMEOUT.toSeconds() + " seconds waiting for " + goal + ": " + reason);
  }

  private EmbeddedException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new EmbeddedException("interrupted while waiting for " + goal, cause);
  }
}
