package io.kvorum.archive;

import io.kvorum.archive.ArchiveObject.Base;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/// Keeps one member from writing bases continuously, whatever the listings show. Not thread-safe.
final class BasePacer {
  private final BaseSchedule schedule;
  private final Archiver.Sources sources;

  /// The minimum time from this member's last base to a repair. It grows with each consecutive
  /// repair, up to the shortest interval between bases, and a scheduled base resets it. Without it,
  /// a bucket that keeps losing objects would receive one full backup after another.
  private Duration repairBackoff = Duration.ZERO;

  /// When this member last finished a base. Valid only if [#hasWrittenBase].
  private long lastBaseNanos;

  private boolean hasWrittenBase;

  BasePacer(BaseSchedule schedule, Archiver.Sources sources) {
    this.schedule = schedule;
    this.sources = sources;
  }

  boolean allowsRepair() {
    return repairBackoff.isZero() || sinceLastBase().compareTo(repairBackoff) >= 0;
  }

  /// Returns whether the schedule calls for a base after `newest`.
  ///
  /// A base that is dated a whole interval in the future is also replaced, because waiting for a
  /// wrong date could take arbitrarily long. On an idle cluster, that base can still sort after its
  /// replacement. A member therefore also waits for one interval after its own last base, or it
  /// would write bases continuously.
  boolean isDue(Base newest, BaseSchedule.Changes changes) {
    Duration dated = Duration.ofMillis(Math.abs(sources.clock().millis() - newest.timeMillis()));
    Duration age = hasWrittenBase ? Collections.min(List.of(dated, sinceLastBase())) : dated;
    return schedule.isDue(newest, age, changes);
  }

  void onWritten(boolean isRepair) {
    Duration step = schedule.checkInterval(BaseSchedule.Changes.NONE).dividedBy(4);
    Duration longer = repairBackoff.multipliedBy(2).plus(step);
    repairBackoff =
        isRepair ? Collections.min(List.of(longer, schedule.minInterval())) : Duration.ZERO;
    lastBaseNanos = sources.nanoClock().getAsLong();
    hasWrittenBase = true;
  }

  private Duration sinceLastBase() {
    return Duration.ofNanos(sources.nanoClock().getAsLong() - lastBaseNanos);
  }
}
