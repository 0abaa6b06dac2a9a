package io.kvorum.benchmarks.load;

import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/// The results of a run.
///
/// @param seconds the measurement time
/// @param total the stats for that period
/// @param timeline per-second results since the first request, including the warm-up
/// @param loader this process's CPU time during the measurement, and its memory
/// @param servers the same, summed over all server processes; zero if none were specified
/// @param serverThreads the servers' CPU seconds by thread name
public record LoadResult(
    LoadPlan plan,
    double seconds,
    Tally total,
    List<Second> timeline,
    ProcessCost loader,
    ProcessCost servers,
    Map<String, Double> serverThreads) {

  /// The results of one second. Latencies are in nanoseconds.
  public record Second(long operations, long p50, long p99, long max) {
    static Second of(Tally tally) {
      Histogram all = tally.all();
      return new Second(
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

  public double loaderMicrosPerOperation() {
    return loader.cpuSeconds() * 1e6 / total.operations();
  }

  /// The latency at the given percentile.
  public double millisAt(double percentile) {
    return total.all().getValueAtPercentile(percentile) / 1e6;
  }
}
