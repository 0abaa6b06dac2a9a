package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/// Decides when the next base is due. A base costs as much as the store is large, but saves a
/// restore only the replay of the changes since the previous one. So between the two bounds, a
/// large store gets a base only once those changes are worth it.
///
/// @param minInterval the time from one base to the next, at least
/// @param maxInterval the same, at most
/// @param smallBytes a base up to this size, before compression, is cheap enough to write at every
///   opportunity
record BaseSchedule(Duration minInterval, Duration maxInterval, long smallBytes) {
  static final BaseSchedule BY_CHANGE =
      new BaseSchedule(Duration.ofHours(1), Duration.ofDays(1), 128L << 20);

  /// A chain must fit in a listing. The rest is room for it to grow while the base is written.
  private static final int MAX_SEGMENTS = TimelineWriter.MAX_LISTED / 8 * 7;

  /// The usual time between listings of the archive. A longer one would leave lost objects
  /// unnoticed for longer, and a shorter one would cost more requests.
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

  /// How many segments are listed per [#CHECK_INTERVAL], at most. That is an hour's worth.
  private static final int SEGMENTS_PER_CHECK_INTERVAL = 3_600;

  private static final int MIN_CHECKS_PER_BASE = 4;

  /// What follows the newest base.
  ///
  /// @param segments how many segments a listing has to cover, including those that were merged
  /// @param bytes the size of those that a restore would replay, before compression
  record Changes(int segments, long bytes) {
    static final Changes NONE = new Changes(0, 0);

    static Changes of(Timeline.Plan latest) {
      long listed =
          latest.timeline().segments().stream()
              .filter(it -> it.position().index() > latest.base().position().index())
              .count();
      return new Changes(
          (int) listed,
          latest.segments().stream().mapToLong(it -> bytesAfter(latest.base(), it)).sum());
    }

    /// Estimates by its revisions how much of a segment is not in the base yet.
    private static long bytesAfter(Base base, Segment segment) {
      long bytes = segment.content().rawBytes();
      if (segment.afterRevision() >= base.revision()) {
        return bytes;
      }
      double later = Math.max(0, segment.revision() - base.revision());
      return (long) (bytes * later / Math.max(1, segment.revision() - segment.afterRevision()));
    }
  }

  static BaseSchedule every(Duration interval) {
    return new BaseSchedule(interval, interval, 0);
  }

  boolean isFixed() {
    return minInterval.equals(maxInterval);
  }

  boolean isDue(Base newest, Duration age, Changes changes) {
    long baseBytes = newest.content().rawBytes();
    boolean isWorthIt =
        baseBytes <= smallBytes
            || changes.bytes() >= baseBytes / 2
            || changes.segments() >= MAX_SEGMENTS;
    return age.compareTo(isWorthIt ? minInterval : maxInterval) >= 0;
  }

  /// Returns the time until the next listing. A listing covers all segments since the newest base,
  /// so a long chain is listed less often: that of a whole day every 24 minutes.
  Duration checkInterval(Changes changes) {
    return Collections.min(
        List.of(
            CHECK_INTERVAL.multipliedBy(
                Math.max(1, changes.segments() / SEGMENTS_PER_CHECK_INTERVAL)),
            maxInterval.dividedBy(MIN_CHECKS_PER_BASE)));
  }
}
