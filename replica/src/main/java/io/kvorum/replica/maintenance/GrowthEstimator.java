package io.kvorum.replica.maintenance;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// Estimates how fast the store grows, from samples of its size. Thread-safe.
///
/// Periodic compaction makes the size a sawtooth, whose slope is positive almost everywhere even if
/// the store does not grow. The estimate therefore compares the peaks of the two halves of a
/// window, which also reflects a sudden increase at once.
final class GrowthEstimator {
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);

  /// One hour, so that each half spans several compactions at the usual intervals.
  private static final int MAX_SAMPLES = 360;

  /// One minute.
  private static final int MIN_SAMPLES = 6;

  /// Growth that takes longer than this to matter is noise.
  private static final Duration HORIZON = Duration.ofDays(365);

  @GuardedBy("this")
  private final Deque<Sample> samples = new ArrayDeque<>();

  private record Sample(long nanos, long bytes) {}

  /// Records the current size, unless the latest sample is recent enough.
  synchronized void sample(long nowNanos, long bytes) {
    if (!samples.isEmpty() && nowNanos - samples.getLast().nanos() < SAMPLE_INTERVAL.toNanos()) {
      return;
    }
    samples.addLast(new Sample(nowNanos, bytes));
    if (samples.size() > MAX_SAMPLES) {
      samples.removeFirst();
    }
  }

  /// Returns how long it will take to grow by `bytes`, or empty if the size is not growing or there
  /// are too few samples.
  synchronized Optional<Duration> timeToGrow(long bytes) {
    if (samples.size() < MIN_SAMPLES) {
      return Optional.empty();
    }
    List<Sample> window = List.copyOf(samples);
    List<Sample> older = window.subList(0, window.size() / 2);
    List<Sample> newer = window.subList(window.size() / 2, window.size());
    long grownBytes = peak(newer) - peak(older);
    if (grownBytes <= 0) {
      return Optional.empty();
    }
    long elapsedSeconds =
        Duration.ofNanos(newer.getLast().nanos() - older.getLast().nanos()).toSeconds();
    double seconds = (double) bytes * elapsedSeconds / grownBytes;
    return seconds > HORIZON.toSeconds()
        ? Optional.empty()
        : Optional.of(Duration.ofSeconds(Math.round(seconds)));
  }

  private static long peak(List<Sample> samples) {
    return samples.stream().mapToLong(Sample::bytes).max().orElseThrow();
  }
}
