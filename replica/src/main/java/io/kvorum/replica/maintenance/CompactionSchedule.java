package io.kvorum.replica.maintenance;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/// Decides when to run auto-compaction, and at which revision (spec/operations.md §5.8). The caller
/// supplies the time and the current revision.
///
/// Not thread-safe.
public sealed interface CompactionSchedule {
  /// Returns the revision to compact to, or empty if no compaction is due. Only the leader
  /// compacts, but every member calls this so that a new leader already has revision samples.
  OptionalLong due(long nowNanos, long head);

  /// Called when the compaction at `revision` succeeds. It is not called on failure, so a failed
  /// compaction becomes due again.
  void succeeded(long revision, long nowNanos);

  /// The mode name used in etcd's log messages.
  String mode();

  /// Retains a fixed number of revisions, compacting older ones every five minutes.
  final class ByRevision implements CompactionSchedule {
    private static final long INTERVAL_NANOS = Duration.ofMinutes(5).toNanos();

    private final long keptRevisions;
    private long nextLookNanos;
    private long lastRevision;

    /// @param keptRevisions the number of revisions to retain before the current one
    public ByRevision(long keptRevisions, long nowNanos) {
      if (keptRevisions < 1) {
        throw new IllegalArgumentException("invalid retention: " + keptRevisions + " revisions");
      }
      this.keptRevisions = keptRevisions;
      this.nextLookNanos = nowNanos + INTERVAL_NANOS;
    }

    @Override
    public OptionalLong due(long nowNanos, long head) {
      if (nowNanos - nextLookNanos < 0) {
        return OptionalLong.empty();
      }
      nextLookNanos = nowNanos + INTERVAL_NANOS;
      long revision = head - keptRevisions;
      return revision > 0 && revision != lastRevision
          ? OptionalLong.of(revision)
          : OptionalLong.empty();
    }

    @Override
    public void succeeded(long revision, long nowNanos) {
      lastRevision = revision;
    }

    @Override
    public String mode() {
      return "revision";
    }
  }

  /// Retains history for a fixed period. The compaction interval is the period or one hour,
  /// whichever is shorter, and the current revision is sampled ten times per interval. Once a full
  /// period has elapsed, compacts to the oldest sample at every interval.
  final class ByTime implements CompactionSchedule {
    private static final Duration LONGEST_INTERVAL = Duration.ofHours(1);
    private static final int SAMPLES_PER_INTERVAL = 10;

    private final long intervalNanos;
    private final long sampleNanos;
    private final long maxSamples;
    private final Deque<Long> samples = new ArrayDeque<>();
    private long waitNanos;
    private long lastSuccessNanos;
    private long nextSampleNanos;
    private OptionalLong lastRevision = OptionalLong.empty();

    /// @param period the retention period. All samples within it are held in memory: ten per hour
    ///   for long periods
    public ByTime(Duration period, long nowNanos) {
      if (period.compareTo(Duration.ofSeconds(1)) < 0) {
        throw new IllegalArgumentException("invalid retention: " + period);
      }
      Duration interval = period.compareTo(LONGEST_INTERVAL) < 0 ? period : LONGEST_INTERVAL;
      this.intervalNanos = interval.toNanos();
      this.sampleNanos = intervalNanos / SAMPLES_PER_INTERVAL;
      this.maxSamples = period.toNanos() / sampleNanos + 1;
      this.waitNanos = period.toNanos();
      this.lastSuccessNanos = nowNanos;
      this.nextSampleNanos = nowNanos;
    }

    @Override
    public OptionalLong due(long nowNanos, long head) {
      if (nowNanos - nextSampleNanos < 0) {
        return OptionalLong.empty();
      }
      OptionalLong due = dueOfSamples(nowNanos);
      nextSampleNanos = nowNanos + sampleNanos;
      samples.addLast(head);
      if (samples.size() > maxSamples) {
        samples.removeFirst();
      }
      return due;
    }

    private OptionalLong dueOfSamples(long nowNanos) {
      if (samples.isEmpty() || nowNanos - lastSuccessNanos < waitNanos) {
        return OptionalLong.empty();
      }
      OptionalLong oldest = OptionalLong.of(samples.getFirst());
      return oldest.equals(lastRevision) ? OptionalLong.empty() : oldest;
    }

    @Override
    public void succeeded(long revision, long nowNanos) {
      lastRevision = OptionalLong.of(revision);
      lastSuccessNanos = nowNanos;
      waitNanos = intervalNanos;
    }

    @Override
    public String mode() {
      return "periodic";
    }
  }
}
