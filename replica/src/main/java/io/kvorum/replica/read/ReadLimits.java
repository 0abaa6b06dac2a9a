package io.kvorum.replica.read;

import java.time.Duration;

/// Limits for waiting reads.
///
/// @param pending how many reads may wait; further ones fail with [ReadFailure#TOO_MANY_REQUESTS]
/// @param requestTimeout how long a read may wait
/// @param roundRetry how long to wait for the answer to a round before it is repeated under a new
///   token, since the answer may be lost (raft-RI6)
public record ReadLimits(int pending, Duration requestTimeout, Duration roundRetry) {
  /// The defaults with this request timeout: 64 Ki reads, and a retry after half a second.
  public static ReadLimits of(Duration requestTimeout) {
    return new ReadLimits(64 << 10, requestTimeout, Duration.ofMillis(500));
  }
}
