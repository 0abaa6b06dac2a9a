package io.kvorum.standby;

import java.time.Duration;

/// The limits of a standby that have no flag.
///
/// @param chunkBytes the size at which collected events are proposed as a step. A step holds less
///   than twice as much, plus one event. Only one step is in flight at a time, so much smaller
///   steps would limit the throughput, and much larger ones would hold up the standby's log
/// @param pageKeys the number of keys that one request compares with the source, or that one step
///   removes when a snapshot replaces the copy. No events are applied while a page is compared, so
///   much larger pages would add lag, and much smaller ones would add round trips
/// @param verificationPause the time from the end of one verification to the start of the next. A
///   verification reads every key from every member of the source, so a shorter pause adds load
///   there. A longer one delays both the detection of a difference and the standby's compactions
public record StandbyLimits(int chunkBytes, int pageKeys, Duration verificationPause) {
  public static final StandbyLimits DEFAULT =
      new StandbyLimits(256 << 10, 1_000, Duration.ofMinutes(1));
}
