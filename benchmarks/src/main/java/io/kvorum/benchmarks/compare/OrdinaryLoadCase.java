package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.kubernetes.Stats;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Measures CPU time and latency under the load of a small Kubernetes cluster, which leaves the
/// members mostly idle.
record OrdinaryLoadCase(Shape shape) implements BenchmarkCase {
  /// Lets the connections and watches be established.
  static final Duration SETTLE_TIME = Duration.ofSeconds(2);

  @Override
  public String name() {
    return "%d requests per second".formatted(10 * Math.round(shape.requestsPerSecond() / 10));
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(
        BenchmarkMetric.CPU,
        BenchmarkMetric.WRITE_P50,
        BenchmarkMetric.READ_P50,
        BenchmarkMetric.WATCH_P50);
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    ControlPlane.grow(cluster.leader().endpoint(), Shape.small(0), shape);
    var _ = measure(cluster, duration);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    List<Long> pids = pids(cluster);
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), shape)) {
      load.setRate(shape.requestsPerSecond());
      Thread.sleep(SETTLE_TIME);
      double cpuBefore = ProcessUsage.of(pids).cpuSeconds();
      Map<Path, Long> wakeUpsBefore = ProcessUsage.wakeUpsByThread(pids);
      Stats stats = load.measure(duration);
      ProcessUsage usage = ProcessUsage.of(pids).minusCpuSeconds(cpuBefore);
      long wakeUps =
          ProcessUsage.wakeUpsByThread(pids).entrySet().stream()
              .mapToLong(
                  thread -> thread.getValue() - wakeUpsBefore.getOrDefault(thread.getKey(), 0L))
              .sum();
      double requests = stats.successes();

      Map<BenchmarkMetric, Double> metrics = latencies(stats);
      metrics.put(BenchmarkMetric.CPU, usage.cpuSeconds() * 1e6 / requests);
      metrics.put(BenchmarkMetric.WAKE_UPS, wakeUps / requests);
      metrics.put(BenchmarkMetric.RESIDENT, usage.residentBytes() / 1048576.0 / pids.size());
      return metrics;
    }
  }

  static List<Long> pids(Cluster cluster) throws IOException {
    List<Long> pids = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      pids.add(member.pid());
    }
    return pids;
  }

  static Map<BenchmarkMetric, Double> latencies(Stats stats) {
    return new EnumMap<>(
        Map.of(
            BenchmarkMetric.WRITE_P50, Stats.millis(stats.writes(), 50),
            BenchmarkMetric.WRITE_P99, Stats.millis(stats.writes(), 99),
            BenchmarkMetric.WRITE_MAX, Stats.millis(stats.writes(), 100),
            BenchmarkMetric.READ_P50, Stats.millis(stats.reads(), 50),
            BenchmarkMetric.READ_P99, Stats.millis(stats.reads(), 99),
            BenchmarkMetric.WATCH_P50, Stats.millis(stats.watchLag(), 50),
            BenchmarkMetric.WATCH_P99, Stats.millis(stats.watchLag(), 99),
            BenchmarkMetric.FAILURES, (double) stats.failures()));
  }
}
