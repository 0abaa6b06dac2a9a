package io.kvorum.client.core;

import java.time.Duration;
import java.util.random.RandomGenerator;

/// Exponential backoff between passes over the endpoints. The delay starts at `initialDelay` and
/// doubles after each pass, up to `maxDelay`. Random jitter shortens it by up to half, so that
/// clients do not retry in lockstep.
///
/// The number of retries is unbounded: a call retries until its deadline, and a watch until it is
/// closed.
public record RetryPolicy(Duration initialDelay, Duration maxDelay) {
  public static final RetryPolicy DEFAULT =
      new RetryPolicy(Duration.ofMillis(50), Duration.ofSeconds(2));

  public RetryPolicy {
    if (initialDelay.isNegative()
        || initialDelay.isZero()
        || maxDelay.compareTo(initialDelay) < 0) {
      throw new IllegalArgumentException(
          "invalid delay range: " + initialDelay + " to " + maxDelay);
    }
  }

  /// Returns the delay after `failures` consecutive failures across `endpoints` endpoints. It is
  /// zero until every endpoint has been tried.
  long delayNanos(int failures, int endpoints, RandomGenerator random) {
    int round = failures / endpoints - 1;
    if (round < 0) {
      return 0;
    }
    long limit = maxDelay.toNanos();
    long backoff = initialDelay.toNanos();
    for (int i = 0; i < round && backoff < limit; i++) {
      backoff = Math.min(backoff * 2, limit);
    }
    return backoff - random.nextLong(backoff / 2 + 1);
  }
}
