package io.kvorum.replica.data;

import io.kvorum.mvcc.rocks.RevisionMetadata;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.LongSupplier;

/// The time by which history expires. It believes a forward jump of the clock only once that has
/// lasted for a while, and until then advances with the monotonic clock. Not thread-safe.
final class ExpiryClock {
  private final InstantSource clock;
  private final Duration probation;
  private Optional<Reading> trusted = Optional.empty();

  private record Reading(long millis, long nanos) {}

  ExpiryClock(InstantSource clock, Duration probation) {
    this.clock = clock;
    this.probation = probation;
  }

  /// Returns milliseconds since the Unix epoch.
  ///
  /// @param lastWriteMillis what the first call compares the clock with, or 0 if it is unknown
  long millis(long nowNanos, LongSupplier lastWriteMillis) {
    Reading now = new Reading(clock.millis(), nowNanos);
    Reading last =
        trusted
            .or(() -> Optional.of(new Reading(lastWriteMillis.getAsLong(), nowNanos)))
            .filter(it -> it.millis() != 0)
            .orElse(now);
    Duration elapsed = Duration.ofNanos(nowNanos - last.nanos());
    long expectedMillis = last.millis() + elapsed.toMillis();
    boolean isBelieved =
        now.millis() <= expectedMillis + RevisionMetadata.MAX_SKEW_MILLIS
            || elapsed.compareTo(probation) >= 0;
    trusted = Optional.of(isBelieved ? now : last);
    return isBelieved ? now.millis() : expectedMillis;
  }
}
