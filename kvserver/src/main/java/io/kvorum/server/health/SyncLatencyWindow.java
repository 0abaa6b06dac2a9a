package io.kvorum.server.health;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/// The durations of the latest syncs of the Raft log. Thread-safe.
final class SyncLatencyWindow {
  static final int MAX_SAMPLES = 32;
  static final Duration MAX_AGE = Duration.ofMinutes(1);

  @GuardedBy("this")
  private final Deque<Sample> samples = new ArrayDeque<>();

  private record Sample(long timeNanos, long durationNanos) {}

  /// @param count the number of samples that are recent enough to count
  /// @param medianNanos their median, which a single outlier does not affect. On an idle member, it
  ///   is the duration of the last sync, if any
  record Summary(int count, long medianNanos) {}

  synchronized void add(long nowNanos, long durationNanos) {
    if (samples.size() == MAX_SAMPLES) {
      samples.removeFirst();
    }
    samples.addLast(new Sample(nowNanos, durationNanos));
  }

  Summary summarize(long nowNanos) {
    List<Sample> all;
    synchronized (this) {
      all = List.copyOf(samples);
    }
    long[] recent =
        all.stream()
            .filter(sample -> nowNanos - sample.timeNanos() <= MAX_AGE.toNanos())
            .mapToLong(Sample::durationNanos)
            .sorted()
            .toArray();
    if (recent.length == 0) {
      return new Summary(0, all.isEmpty() ? 0 : all.getLast().durationNanos());
    }
    return new Summary(recent.length, recent[(recent.length - 1) / 2]);
  }
}
