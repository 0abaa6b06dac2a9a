package io.kvorum.benchmarks.load;

import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/// The results of a run.
///
/// @param seconds the measurement time
/// @param total the stats for that period
/// @param timeline per-second results since the first request, including the warm-up
/// @param client this process's CPU time during the measurement, and its memory
/// @param servers the same, summed over all server processes; zero if none were specified
/// @param serverThreads the servers' CPU seconds by thread name
public record LoadResult(
    LoadPlan plan,
    double seconds,
    LoadStats total,
    List<PerSecondStats> timeline,
    ProcessUsage client,
    ProcessUsage servers,
    Map<String, Double> serverThreads) {

  /// The results of one second. Latencies are in nanoseconds.
  public record PerSecondStats(long operations, long p50, long p99, long max) {
    static PerSecondStats of(LoadStats stats) {
      Histogram all = stats.combined();
      return new PerSecondStats(
          all.getTotalCount(),
          all.getValueAtPercentile(50),
          all.getValueAtPercentile(99),
          all.getMaxValue());
    }
  }

  public double operationsPerSecond() {
    return total.operations() / seconds;
  }

  public double unitsPerSecond() {
    return total.units() / seconds;
  }

  /// Server CPU time per operation, or NaN if there were no operations.
  public double serverMicrosPerOperation() {
    return servers.cpuSeconds() * 1e6 / total.operations();
  }

  public double clientMicrosPerOperation() {
    return client.cpuSeconds() * 1e6 / total.operations();
  }

  /// The latency at the given percentile.
  public double percentileMillis(double percentile) {
    return total.combined().getValueAtPercentile(percentile) / 1e6;
  }

  /// The latency of one operation type at the given percentile, or NaN if none succeeded.
  public double percentileMillis(String kind, double percentile) {
    Histogram latencies = total.latencies().get(kind);
    return latencies == null ? Double.NaN : latencies.getValueAtPercentile(percentile) / 1e6;
  }
}
