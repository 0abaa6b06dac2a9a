package io.kvorum.standby;

import java.time.Duration;

/// The limits of a standby that have no setting.
///
/// @param chunkBytes the size at which events are proposed. An entry holds less than twice as much,
///   plus one event
/// @param pageKeys the number of keys that one step removes, or that one request compares
/// @param verificationPause the time from the end of one verification to the start of the next
public record StandbyLimits(int chunkBytes, int pageKeys, Duration verificationPause) {
  public static final StandbyLimits DEFAULT =
      new StandbyLimits(256 << 10, 1_000, Duration.ofMinutes(1));
}
