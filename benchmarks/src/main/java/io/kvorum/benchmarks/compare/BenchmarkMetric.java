package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.Median;
import java.util.Collections;
import java.util.List;

/// A metric to compare, and whether higher is better.
enum BenchmarkMetric {
  THROUGHPUT("operations per second", true),
  NODES("nodes", true),
  SHORT_RUN_NODES("nodes in a short run", true),
  SUSTAINABLE_RATE("sustainable requests per second", true),
  GOODPUT("successes at twice that rate, in % of it", true),
  EVENTS("events per second", true),
  CPU("µs of server CPU per operation", false),
  WAKE_UPS("thread wake-ups per operation", false),
  DEVICE_WRITES("KiB written to the device per operation", false),
  DIRECTORY("MiB in the data directory", false),
  PEAK_RESIDENT("MiB resident at the peak", false),
  P50("p50, ms", false),
  P99("p99, ms", false),
  READ_P50("reads: p50, ms", false),
  READ_P99("reads: p99, ms", false),
  WRITE_P50("writes: p50, ms", false),
  WRITE_P99("writes: p99, ms", false),
  WRITE_MAX("writes: maximum, ms", false),
  WATCH_P50("watch lag: p50, ms", false),
  WATCH_P99("watch lag: p99, ms", false),
  STALENESS_P99("watch staleness: p99, ms", false),
  P50_BEFORE("writes before the overload: p50, ms", false),
  P50_AFTER("writes 10 s after the overload: p50, ms", false),
  SLOW_WRITES("writes over 100 ms", false),
  OFFERED("requests sent, in % of the sustainable rate", true),
  FAILURES("failed requests", false),
  LOST_LEASES("lost leases", false),
  BACKUP("backup, s", false),
  COLD_LIST("list of all pods, ms", false),
  LOADER_CPU("µs of client CPU per operation", false),
  LIST("median list of 50 keys, ms", false),
  KEEP_ALIVE("median keep-alive, ms", false),
  FAILED_LISTS("% of lists failed", false),
  FAILED_KEEP_ALIVES("% of keep-alives failed", false),
  GREEDY_THROUGHPUT("greedy operations per second", true),
  GREEDY_ERRORS("greedy errors", false),
  RESIDENT("MiB resident", false),
  SECONDS("seconds until ready", false),
  START_CPU("s of CPU until ready", false),
  FIRST_10("operations in the first 10 s", true),
  FIRST_20("operations in the first 20 s", true),
  SECOND_1("operations in second 1", true),
  SECOND_3("operations in second 3", true),
  SECOND_5("operations in second 5", true),
  SECOND_20("operations in second 20", true),
  COMPILING("s of JIT CPU in the first 10 s", false);

  final String label;
  final boolean higherIsBetter;

  BenchmarkMetric(String label, boolean higherIsBetter) {
    this.label = label;
    this.higherIsBetter = higherIsBetter;
  }

  /// Combines the values of all rounds. Counts and maxima do not take the median, which would hide
  /// a rare event.
  double summarize(List<Double> rounds) {
    return switch (this) {
      case FAILURES, LOST_LEASES, SLOW_WRITES -> rounds.stream().mapToDouble(n -> n).sum();
      case WRITE_MAX -> Collections.max(rounds);
      default -> Median.of(rounds);
    };
  }
}
