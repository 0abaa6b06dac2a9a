package io.kvorum.raft.snapshot;

import io.kvorum.common.Invariant;
import java.time.Duration;

/// Limits and timeouts for sending snapshots.
///
/// @param chunkBytes the chunk payload size; each stream buffers one chunk in addition to what the
///   connection buffers
/// @param bytesPerSecond the combined rate limit for all streams
/// @param reservationTimeout how long a checkpoint stays reserved for a member if the core does not
///   offer it
/// @param resumeTimeout how long a receiver can be away and still resume; see also
///   [SnapshotPeers#isWorthResuming]. It must outlast a reboot. A much longer one would keep
///   deleted data on disk for a member that is not coming back
/// @param retryBackoff the backoff after a checkpoint or stream fails
public record SnapshotLimits(
    int chunkBytes,
    long bytesPerSecond,
    Duration reservationTimeout,
    Duration resumeTimeout,
    Duration retryBackoff) {
  public SnapshotLimits {
    Invariant.check(
        chunkBytes > 0 && bytesPerSecond >= chunkBytes,
        "rate limit of %d bytes per second is below the chunk size",
        bytesPerSecond);
    Invariant.check(
        reservationTimeout.isPositive() && resumeTimeout.isPositive() && retryBackoff.isPositive(),
        "all timeouts must be positive");
  }

  /// Returns the default limits, sized for a 10 Gbit/s network. Slower networks and disks throttle
  /// a stream through backpressure.
  public static SnapshotLimits defaults() {
    return new SnapshotLimits(
        256 << 10, 1L << 30, Duration.ofSeconds(10), Duration.ofMinutes(30), Duration.ofSeconds(1));
  }
}
