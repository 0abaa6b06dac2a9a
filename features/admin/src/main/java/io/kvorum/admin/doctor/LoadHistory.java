package io.kvorum.admin.doctor;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.proto.admin.LoadSample;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.replica.proto.peer.HealthReport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// The cluster's load in the last hour, derived from the counters in the members' health reports
/// (spec/admin.md §6). Thread-safe.
final class LoadHistory {
  static final Duration INTERVAL = Duration.ofSeconds(5);

  /// The samples of one hour. At this limit, the oldest is dropped.
  static final int MAX_SAMPLES = 720;

  @GuardedBy("this")
  private final Deque<LoadSample> samples = new ArrayDeque<>();

  @GuardedBy("this")
  private List<HealthReport> previous = List.of();

  @GuardedBy("this")
  private long previousNanos;

  /// Takes a sample if one is due.
  synchronized void record(List<HealthReport> reports, long nowNanos, long wallClockMillis) {
    if (!previous.isEmpty()) {
      long elapsedNanos = nowNanos - previousNanos;
      if (elapsedNanos < INTERVAL.toNanos()) {
        return;
      }
      // The samples stay in order if the clock is set back.
      samples.removeIf(sample -> sample.getTimeMillis() >= wallClockMillis);
      if (samples.size() == MAX_SAMPLES) {
        samples.removeFirst();
      }
      samples.addLast(
          compare(previous, reports, elapsedNanos).setTimeMillis(wallClockMillis).build());
    }
    previous = reports;
    previousNanos = nowNanos;
  }

  /// Returns the samples that are later than a time, oldest first.
  synchronized List<LoadSample> after(long timeMillis) {
    return samples.stream().filter(sample -> sample.getTimeMillis() > timeMillis).toList();
  }

  /// Derives a sample from the increase of each member's counters between two polls. A member that
  /// missed either poll, or restarted in between, adds no requests or latencies.
  private static LoadSample.Builder compare(
      List<HealthReport> earlier, List<HealthReport> later, long elapsedNanos) {
    LoadSample.Builder sample = LoadSample.newBuilder();
    NavigableMap<Long, Long> reads = new TreeMap<>();
    NavigableMap<Long, Long> writes = new TreeMap<>();
    long requests = 0;
    for (HealthReport now : later) {
      sample.setSizeBytes(Math.max(sample.getSizeBytes(), now.getHealth().getSizeBytes()));
      for (HealthReport then : earlier) {
        if (isSameProcess(then.getHealth(), now.getHealth())) {
          requests += now.getHealth().getRequests() - then.getHealth().getRequests();
          addIncrease(reads, then.getReadLatenciesMap(), now.getReadLatenciesMap());
          addIncrease(writes, then.getWriteLatenciesMap(), now.getWriteLatenciesMap());
        }
      }
    }
    latency(reads).ifPresent(sample::setReads);
    latency(writes).ifPresent(sample::setWrites);
    return sample.setRequests(requests).setWindowMillis(Duration.ofNanos(elapsedNanos).toMillis());
  }

  /// Returns whether two reports come from the same run of the same member. Only then can their
  /// counters be subtracted, because a restart resets them.
  private static boolean isSameProcess(MemberHealth then, MemberHealth now) {
    return then.getMember().getId() == now.getMember().getId()
        && then.getUptimeMillis() <= now.getUptimeMillis()
        && then.getRequests() <= now.getRequests();
  }

  private static void addIncrease(Map<Long, Long> sum, Map<Long, Long> then, Map<Long, Long> now) {
    now.forEach((bound, count) ->
        sum.merge(bound, Math.max(0, count - then.getOrDefault(bound, 0L)), Long::sum));
  }

  private static Optional<LoadSample.Latency> latency(NavigableMap<Long, Long> buckets) {
    long total = buckets.values().stream().mapToLong(Long::longValue).sum();
    return total == 0
        ? Optional.empty()
        : Optional.of(
            LoadSample.Latency.newBuilder()
                .setP50Micros(microsAt(buckets, 0.5 * total))
                .setP99Micros(microsAt(buckets, 0.99 * total))
                .build());
  }

  /// Returns the latency of the request with the given rank, interpolating within its bucket as
  /// Prometheus' `histogram_quantile` does. For example, if 60 requests took up to 1,000 µs and 40
  /// more took up to 2,000 µs, rank 80 is halfway through the second bucket, at 1,500 µs.
  ///
  /// @param buckets the number of requests in each bucket, not cumulative, by its upper bound
  private static long microsAt(NavigableMap<Long, Long> buckets, double rank) {
    long lowerBound = 0;
    long countBelow = 0;
    for (Map.Entry<Long, Long> bucket : buckets.entrySet()) {
      if (countBelow + bucket.getValue() >= rank) {
        double fraction = (rank - countBelow) / bucket.getValue();
        return lowerBound + Math.round(fraction * (bucket.getKey() - lowerBound));
      }
      lowerBound = bucket.getKey();
      countBelow += bucket.getValue();
    }
    return lowerBound;
  }
}
