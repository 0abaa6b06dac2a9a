package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.kubernetes.Stats;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.HdrHistogram.Histogram;

/// Finds the largest Kubernetes cluster that one member sustains, which means that 99% of the
/// writes and of the watch events take less than a second.
///
/// Short runs give an upper bound. A full run then adds the lists and compactions, on a new store.
/// If it fails, the next one tries a smaller cluster. There is no result if all of them fail.
final class NodeCountCase implements BenchmarkCase {
  private static final List<Integer> NODE_COUNTS =
      List.of(
          5_000, 10_000, 15_000, 20_000, 25_000, 30_000, 40_000, 50_000, 65_000, 80_000, 100_000);
  private static final Duration OBJECTIVE = Duration.ofSeconds(1);
  private static final Duration SHORT_RUN = Duration.ofSeconds(15);
  private static final Duration RAMP_UP_TIME = Duration.ofSeconds(30);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(15);
  private static final int MAX_FULL_RUNS = 3;

  /// A full run needs CPU time for those, so it starts this far below the bound.
  private static final int HEADROOM_STEPS = 1;

  private final Optional<Integer> fixedCount;

  /// @param fixedCount replaces the search with one full run
  NodeCountCase(Optional<Integer> fixedCount) {
    this.fixedCount = fixedCount;
  }

  @Override
  public String name() {
    return "Kubernetes nodes";
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(BenchmarkMetric.NODES);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    Map<BenchmarkMetric, Double> metrics = new EnumMap<>(BenchmarkMetric.class);
    List<Integer> counts = fixedCount.stream().toList();
    if (counts.isEmpty()) {
      int bound = search(cluster);
      metrics.put(BenchmarkMetric.SHORT_RUN_NODES, bound < 0 ? 0.0 : NODE_COUNTS.get(bound));
      int end = Math.max(0, bound - HEADROOM_STEPS) + 1;
      counts = NODE_COUNTS.subList(Math.max(0, end - MAX_FULL_RUNS), end).reversed();
    }
    for (int count : counts) {
      cluster.member(0).wipe();
      cluster.start();
      var result = runFull(cluster, Shape.large(count), duration);
      if (result.isPresent()) {
        metrics.putAll(result.get());
        break;
      }
    }
    cluster.member(0).wipe(); // leaves the disk and the page cache to the other server
    cluster.start();
    return metrics;
  }

  /// Returns the index of the largest node count that passes a short run, or -1.
  private static int search(Cluster cluster) throws IOException, InterruptedException {
    Shape previous = Shape.large(0);
    for (int step = 0; step < NODE_COUNTS.size(); step++) {
      Shape shape = Shape.large(NODE_COUNTS.get(step)).withoutPeriodicCalls();
      ControlPlane.grow(cluster.member(0).endpoint(), previous, shape);
      previous = shape;
      if (passesShortRun(cluster, shape)) {
        continue;
      }
      // The first attempt can suffer from the background work that the new objects have caused.
      if (!passesShortRun(cluster, shape)) {
        return step - 1;
      }
    }
    return NODE_COUNTS.size() - 1;
  }

  private static boolean passesShortRun(Cluster cluster, Shape shape) throws InterruptedException {
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), shape)) {
      load.setRate(shape.requestsPerSecond());
      Thread.sleep(SHORT_RUN);
      Stats stats = load.drain();
      print(shape, "short run", stats);
      return !exceedsBudget(stats, shape, SHORT_RUN);
    }
  }

  /// Returns the metrics of a run that passes. A run ends as soon as it can no longer pass.
  private static Optional<Map<BenchmarkMetric, Double>> runFull(
      Cluster cluster, Shape shape, Duration duration) throws IOException, InterruptedException {
    ClusterMember member = cluster.member(0);
    ControlPlane.grow(member.endpoint(), Shape.large(0), shape);
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), shape)) {
      load.setRate(shape.requestsPerSecond() / 2);
      var _ = load.measure(RAMP_UP_TIME);
      load.setRate(shape.requestsPerSecond());
      double cpuBefore = ProcessUsage.of(member.pid()).cpuSeconds();
      Stats total = new Stats();
      long intervals = duration.dividedBy(REPORT_INTERVAL);
      for (long interval = 1; interval <= intervals; interval++) {
        Thread.sleep(REPORT_INTERVAL);
        Stats stats = interval == intervals ? load.drain() : load.takeStats();
        print(shape, interval * REPORT_INTERVAL.toSeconds() + " s", stats);
        total.add(stats);
        if (exceedsBudget(total, shape, duration)) {
          return Optional.empty();
        }
      }
      ProcessUsage usage = ProcessUsage.of(member.pid()).minusCpuSeconds(cpuBefore);
      return Optional.of(
          Map.of(
              BenchmarkMetric.NODES,
              (double) shape.nodes(),
              BenchmarkMetric.WRITE_P50,
              Stats.millis(total.writes(), 50),
              BenchmarkMetric.WRITE_P99,
              Stats.millis(total.writes(), 99),
              BenchmarkMetric.WATCH_P99,
              Stats.millis(total.watchLag(), 99),
              BenchmarkMetric.FAILURES,
              (double) total.failures(),
              BenchmarkMetric.CPU,
              usage.cpuSeconds() * 1e6 / total.successes(),
              BenchmarkMetric.PEAK_RESIDENT,
              usage.peakBytes() / 1048576.0));
    }
  }

  /// Returns whether more than 1% of the writes or events of a whole run have missed the objective.
  private static boolean exceedsBudget(Stats stats, Shape shape, Duration duration) {
    double budget = shape.writesPerSecond() * duration.toSeconds() / 100;
    return countSlow(stats.writes()) > budget || countSlow(stats.watchLag()) > budget;
  }

  private static long countSlow(Histogram latencies) {
    return latencies.getCountBetweenValues(OBJECTIVE.toNanos(), Long.MAX_VALUE);
  }

  private static void print(Shape shape, String period, Stats stats) {
    System.out.printf(
        Locale.ROOT,
        "%,d nodes, %s: writes p50 %.1f ms, p99 %.0f ms, %d slow; watch lag p99 %.0f ms%n",
        shape.nodes(),
        period,
        Stats.millis(stats.writes(), 50),
        Stats.millis(stats.writes(), 99),
        countSlow(stats.writes()),
        Stats.millis(stats.watchLag(), 99));
  }
}
