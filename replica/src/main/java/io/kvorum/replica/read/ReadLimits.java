package io.kvorum.replica.read;

import java.time.Duration;

/// Limits on pending reads.
///
/// @param maxPending the maximum number of pending reads; further reads fail with
///   [ReadFailure#TOO_MANY_REQUESTS]
/// @param requestTimeout the maximum time a read can wait
/// @param retryInterval how long to wait before retrying a round with a new token, since responses
///   can be lost (raft-RI6)
public record ReadLimits(int maxPending, Duration requestTimeout, Duration retryInterval) {
  /// Returns the defaults for a request timeout: 65,536 pending reads and a 500 ms retry interval.
  public static ReadLimits of(Duration requestTimeout) {
    return new ReadLimits(64 << 10, requestTimeout, Duration.ofMillis(500));
  }
}
