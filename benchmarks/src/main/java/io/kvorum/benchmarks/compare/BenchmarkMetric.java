package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.Median;
import java.util.Collections;
import java.util.List;

/// A metric to compare.
enum BenchmarkMetric {
  THROUGHPUT("operations per second"),
  NODES("nodes"),
  SHORT_RUN_NODES("nodes in a short run"),
  SUSTAINABLE_RATE("sustainable requests per second"),
  GOODPUT("successes at twice that rate, in % of it"),
  EVENTS("events per second"),
  CPU("µs of server CPU per operation"),
  WAKE_UPS("thread wake-ups per operation"),
  DEVICE_WRITES("KiB written to the device per operation"),
  DIRECTORY("MiB in the data directory"),
  PEAK_RESIDENT("MiB resident at the peak"),
  API_SERVER_CPU("ms of API server CPU per read"),
  API_SERVER_LOAD("API server CPU, % of a core"),
  STORE_LOAD("store CPU, % of a core"),
  WRITE_RATE("writes per second"),
  MEAN("mean, ms"),
  P50("p50, ms"),
  P99("p99, ms"),
  READ_P50("reads: p50, ms"),
  READ_P99("reads: p99, ms"),
  WRITE_P50("writes: p50, ms"),
  WRITE_P99("writes: p99, ms"),
  WRITE_MAX("writes: maximum, ms"),
  WATCH_P50("watch lag: p50, ms"),
  WATCH_P99("watch lag: p99, ms"),
  STALENESS_P99("watch staleness: p99, ms"),
  P50_BEFORE("writes before the overload: p50, ms"),
  P50_AFTER("writes 10 s after the overload: p50, ms"),
  ABSENT_WRITE_P99("writes until ready: p99, ms"),
  OFFERED("requests sent, in % of the sustainable rate"),
  FAILURES("failed requests"),
  LOST_LEASES("lost leases"),
  COLD_LIST("list of all pods, ms"),
  LOADER_CPU("µs of client CPU per operation"),
  RESIDENT("MiB resident"),
  SECONDS("seconds until ready");

  final String label;

  BenchmarkMetric(String label) {
    this.label = label;
  }

  /// Combines the values of all rounds. Counts and maxima do not take the median, which would hide
  /// a rare event.
  double summarize(List<Double> rounds) {
    return switch (this) {
      case FAILURES, LOST_LEASES -> rounds.stream().mapToDouble(n -> n).sum();
      case WRITE_MAX -> Collections.max(rounds);
      default -> Median.of(rounds);
    };
  }
}
