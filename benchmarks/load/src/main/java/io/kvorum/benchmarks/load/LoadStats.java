package io.kvorum.benchmarks.load;

import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/// Operation statistics for one interval.
///
/// @param latencies in nanoseconds, by operation type
/// @param units see [OperationCallback#onSuccess]
/// @param failures failure counts by status code
public record LoadStats(Map<String, Histogram> latencies, long units, Map<String, Long> failures) {

  public static LoadStats empty() {
    return new LoadStats(Map.of(), 0, Map.of());
  }

  /// Returns the sum of these stats and `other`.
  public LoadStats plus(LoadStats other) {
    Map<String, Histogram> sum = new TreeMap<>();
    latencies.forEach((kind, histogram) -> sum.put(kind, histogram.copy()));
    other.latencies.forEach((kind, histogram) -> getOrCreateHistogram(sum, kind).add(histogram));
    Map<String, Long> failed = new TreeMap<>(failures);
    other.failures.forEach((code, count) -> failed.merge(code, count, Long::sum));
    return new LoadStats(sum, units + other.units, failed);
  }

  static Histogram getOrCreateHistogram(Map<String, Histogram> latencies, String kind) {
    return latencies.computeIfAbsent(kind, _ -> new Histogram(3));
  }

  /// The number of successful operations.
  public long operations() {
    return latencies.values().stream().mapToLong(Histogram::getTotalCount).sum();
  }

  public long failed() {
    return failures.values().stream().mapToLong(Long::longValue).sum();
  }

  /// Returns the latencies of all operation types combined.
  public Histogram combined() {
    Histogram combined = new Histogram(3);
    latencies.values().forEach(combined::add);
    return combined;
  }
}
