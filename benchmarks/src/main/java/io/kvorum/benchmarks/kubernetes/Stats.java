package io.kvorum.benchmarks.kubernetes;

import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/// The latencies of the requests and events that ended in some period, in nanoseconds. A failure
/// counts as an hour.
///
/// @param watchLag from the time at which a write was due, so it includes the wait for admission
/// @param staleness from the first response or event, from any member, that showed that the store
///   had reached the event's revision
public record Stats(Histogram writes, Histogram reads, Histogram watchLag, Histogram staleness) {
  /// The latency that is recorded for a failed request.
  static final long FAILURE_NANOS = TimeUnit.HOURS.toNanos(1);

  public Stats() {
    this(new Histogram(3), new Histogram(3), new Histogram(3), new Histogram(3));
  }

  /// Returns a percentile in milliseconds, which is infinite if it falls on a failure.
  public static double millis(Histogram latencies, double percentile) {
    long nanos = latencies.getValueAtPercentile(percentile);
    return nanos >= FAILURE_NANOS ? Double.POSITIVE_INFINITY : nanos / 1e6;
  }

  public void add(Stats other) {
    writes.add(other.writes);
    reads.add(other.reads);
    watchLag.add(other.watchLag);
    staleness.add(other.staleness);
  }

  public long failures() {
    return writes.getCountBetweenValues(FAILURE_NANOS, Long.MAX_VALUE)
        + reads.getCountBetweenValues(FAILURE_NANOS, Long.MAX_VALUE);
  }

  public long successes() {
    return writes.getTotalCount() + reads.getTotalCount() - failures();
  }
}
