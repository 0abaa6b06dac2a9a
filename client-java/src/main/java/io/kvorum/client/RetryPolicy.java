package io.kvorum.client;

import java.time.Duration;
import java.util.random.RandomGenerator;

/// Exponential backoff between passes over the endpoints. The delay starts at `firstDelay` and
/// doubles after each pass, up to `maxDelay`. Random jitter shortens it by up to half, so that
/// clients do not retry in lockstep.
///
/// The number of retries is unbounded: a call retries until its deadline, and a watch until it is
/// closed.
public record RetryPolicy(Duration firstDelay, Duration maxDelay) {
  public static final RetryPolicy STANDARD =
      new RetryPolicy(Duration.ofMillis(50), Duration.ofSeconds(2));

  public RetryPolicy {
    if (firstDelay.isNegative() || firstDelay.isZero() || maxDelay.compareTo(firstDelay) < 0) {
      throw new IllegalArgumentException("invalid delay range: " + firstDelay + " to " + maxDelay);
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
    long full = firstDelay.toNanos();
    for (int i = 0; i < round && full < limit; i++) {
      full = Math.min(full * 2, limit);
    }
    return full - random.nextLong(full / 2 + 1);
  }
}
