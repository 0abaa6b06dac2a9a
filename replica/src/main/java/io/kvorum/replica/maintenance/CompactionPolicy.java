package io.kvorum.replica.maintenance;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/// Decides when to run auto-compaction, and at which revision (spec/operations.md §5.8). The caller
/// supplies the time and the current revision.
///
/// Not thread-safe.
public sealed interface CompactionPolicy {
  /// Returns the revision to compact to, or empty if no compaction is due. Only the leader
  /// compacts, but every member calls this so that a new leader already has revision samples.
  OptionalLong nextCompactRevision(long nowNanos, long currentRevision);

  /// Called when the compaction at `revision` succeeds. It is not called on failure, so a failed
  /// compaction becomes due again.
  void onSuccess(long revision, long nowNanos);

  /// The mode name used in etcd's log messages.
  String mode();

  /// Retains a fixed number of revisions, compacting older ones every five minutes.
  final class RevisionBased implements CompactionPolicy {
    private static final long INTERVAL_NANOS = Duration.ofMinutes(5).toNanos();

    private final long retainedRevisions;
    private long nextCheckNanos;
    private long lastRevision;

    /// @param retainedRevisions the number of revisions to retain before the current one
    public RevisionBased(long retainedRevisions, long nowNanos) {
      if (retainedRevisions < 1) {
        throw new IllegalArgumentException(
            "invalid retention: " + retainedRevisions + " revisions");
      }
      this.retainedRevisions = retainedRevisions;
      this.nextCheckNanos = nowNanos + INTERVAL_NANOS;
    }

    @Override
    public OptionalLong nextCompactRevision(long nowNanos, long currentRevision) {
      if (nowNanos - nextCheckNanos < 0) {
        return OptionalLong.empty();
      }
      nextCheckNanos = nowNanos + INTERVAL_NANOS;
      long revision = currentRevision - retainedRevisions;
      return revision > 0 && revision != lastRevision
          ? OptionalLong.of(revision)
          : OptionalLong.empty();
    }

    @Override
    public void onSuccess(long revision, long nowNanos) {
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
  final class Periodic implements CompactionPolicy {
    private static final Duration MAX_INTERVAL = Duration.ofHours(1);
    private static final int SAMPLES_PER_INTERVAL = 10;

    private final long intervalNanos;
    private final long sampleIntervalNanos;
    private final long maxSamples;
    private final Deque<Long> samples = new ArrayDeque<>();
    private long waitNanos;
    private long lastSuccessNanos;
    private long nextSampleNanos;
    private OptionalLong lastRevision = OptionalLong.empty();

    /// @param period the retention period. All samples within it are held in memory: ten per hour
    ///   for long periods
    public Periodic(Duration period, long nowNanos) {
      if (period.compareTo(Duration.ofSeconds(1)) < 0) {
        throw new IllegalArgumentException("invalid retention: " + period);
      }
      Duration interval = period.compareTo(MAX_INTERVAL) < 0 ? period : MAX_INTERVAL;
      this.intervalNanos = interval.toNanos();
      this.sampleIntervalNanos = intervalNanos / SAMPLES_PER_INTERVAL;
      this.maxSamples = period.toNanos() / sampleIntervalNanos + 1;
      this.waitNanos = period.toNanos();
      this.lastSuccessNanos = nowNanos;
      this.nextSampleNanos = nowNanos;
    }

    @Override
    public OptionalLong nextCompactRevision(long nowNanos, long currentRevision) {
      if (nowNanos - nextSampleNanos < 0) {
        return OptionalLong.empty();
      }
      OptionalLong due = oldestDueSample(nowNanos);
      nextSampleNanos = nowNanos + sampleIntervalNanos;
      samples.addLast(currentRevision);
      if (samples.size() > maxSamples) {
        samples.removeFirst();
      }
      return due;
    }

    private OptionalLong oldestDueSample(long nowNanos) {
      if (samples.isEmpty() || nowNanos - lastSuccessNanos < waitNanos) {
        return OptionalLong.empty();
      }
      OptionalLong oldest = OptionalLong.of(samples.getFirst());
      return oldest.equals(lastRevision) ? OptionalLong.empty() : oldest;
    }

    @Override
    public void onSuccess(long revision, long nowNanos) {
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
