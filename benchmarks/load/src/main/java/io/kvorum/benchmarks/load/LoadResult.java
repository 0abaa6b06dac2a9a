package io.kvorum.benchmarks.load;

import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/// The results of a run.
///
/// @param seconds the measurement time
/// @param total the stats for that period
/// @param timeline per-second results since the first request, including the warm-up
/// @param clientCpuSeconds this process's CPU time during the measurement
/// @param servers the CPU time and the memory, summed over all server processes; zero if none were
///   specified
/// @param serverThreads the servers' CPU seconds by thread name
public record LoadResult(
    LoadPlan plan,
    double seconds,
    LoadStats total,
    List<PerSecondStats> timeline,
    double clientCpuSeconds,
    ProcessUsage servers,
    Map<String, Double> serverThreads) {
  /// A smaller change of the latency within a run is noise.
  private static final double WARM_UP_GAIN = 1.15;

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

  /// Returns whether the median latency was still falling: it was clearly higher in the first third
  /// of the measurement than in the last.
  public boolean wasWarmingUp() {
    List<PerSecondStats> measured =
        timeline.subList((int) plan.warmUp().toSeconds(), timeline.size());
    int third = Math.ceilDiv(measured.size(), 3);
    return sumOfMedians(measured.subList(0, third))
        > WARM_UP_GAIN * sumOfMedians(measured.reversed().subList(0, third));
  }

  private static long sumOfMedians(List<PerSecondStats> seconds) {
    return seconds.stream().mapToLong(PerSecondStats::p50).sum();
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
    return clientCpuSeconds * 1e6 / total.operations();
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
