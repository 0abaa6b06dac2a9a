package io.kvorum.replica.maintenance;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/// Decides when the history is compacted automatically (spec/operations.md §5.8), and at which
/// revision. The caller passes the time and the store's revision.
///
/// Used by one thread.
public sealed interface CompactionSchedule {
  /// Returns the revision at which to compact now, or nothing if no compaction is due. Every member
  /// calls this method, so that a new leader already knows earlier revisions. Only the leader
  /// compacts.
  OptionalLong due(long nowNanos, long head);

  /// The compaction at `revision` has succeeded. After a failure this method is not called, so the
  /// compaction becomes due again.
  void succeeded(long revision, long nowNanos);

  /// The name of the mode in etcd's log messages.
  String mode();

  /// Keeps a fixed number of revisions. Every five minutes it compacts the older ones.
  final class ByRevision implements CompactionSchedule {
    private static final long INTERVAL_NANOS = Duration.ofMinutes(5).toNanos();

    private final long keptRevisions;
    private long nextLookNanos;
    private long lastRevision;

    /// @param keptRevisions how many revisions before the newest one are kept
    public ByRevision(long keptRevisions, long nowNanos) {
      if (keptRevisions < 1) {
        throw new IllegalArgumentException("history of " + keptRevisions + " revisions");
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

  /// Keeps the history of the last period. The interval between two compactions is one hour, or the
  /// period if that is shorter. The schedule notes the store's revision ten times per interval.
  /// Once a full period has passed, it compacts at the oldest noted revision, and again after every
  /// interval.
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

    /// @param period how much history is kept. All revisions noted in this time are kept in memory,
    ///   ten per hour if the period is long
    public ByTime(Duration period, long nowNanos) {
      if (period.compareTo(Duration.ofSeconds(1)) < 0) {
        throw new IllegalArgumentException("history of " + period);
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
