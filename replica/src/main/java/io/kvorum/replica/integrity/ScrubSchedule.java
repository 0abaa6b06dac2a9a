package io.kvorum.replica.integrity;

import java.time.Duration;
import java.util.OptionalLong;

/// Decides when a member scrubs. Wall-clock time is divided into turns that go to the members in
/// rotation, and a scrub that is due starts in the first half of the member's next turn. Members
/// thus avoid each other without communicating, even if all of them are overdue after an outage.
///
/// @param position this member's position in the member list, from 0
record ScrubSchedule(Duration interval, int position, int memberCount) {
  /// Long enough for the clock ticks not to miss a turn.
  private static final long MIN_TURN_MILLIS = 500;

  /// Twice as long as the [ScrubThrottle] can prolong a scrub.
  private static final long MAX_TURN_MILLIS = 2 * ScrubThrottle.MAX_THROTTLED_TIME.toMillis();

  /// Returns the start of the current turn if a scrub should start now.
  ///
  /// @param lastMillis the turn of the previous scrub. It is in the future if the clock has been
  ///   set back, in which case a scrub is due
  OptionalLong dueTurn(long nowMillis, long lastMillis) {
    long turnMillis =
        Math.clamp(
            Math.ceilDiv(interval.toMillis(), memberCount), MIN_TURN_MILLIS, MAX_TURN_MILLIS);
    long turn = nowMillis / turnMillis;
    long startMillis = turn * turnMillis;
    boolean isOwnTurn = turn % memberCount == position && nowMillis - startMillis < turnMillis / 2;
    boolean isDue =
        startMillis - lastMillis >= Math.max(1, interval.toMillis()) || lastMillis > nowMillis;
    return isOwnTurn && isDue ? OptionalLong.of(startMillis) : OptionalLong.empty();
  }
}
