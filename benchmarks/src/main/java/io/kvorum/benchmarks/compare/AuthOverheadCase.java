package io.kvorum.benchmarks.compare;

import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Measures auth overhead. Each round runs the workload three times: without auth, as a user
/// subject to permission checks, and without auth again. This cancels out drift in machine speed
/// and warm-up effects.
record AuthOverheadCase(LoadCase load) implements BenchmarkCase {
  @Override
  public String name() {
    return load.name() + " of a user";
  }

  @Override
  public List<Threshold> thresholds() {
    return load.thresholds();
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    Duration half = duration.dividedBy(2);
    load.warmUp(cluster, half);
    try (AuthFixture auth = new AuthFixture(cluster.member(0))) {
      load.withToken(auth.token()).warmUp(cluster, half);
    }
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    Duration half = duration.dividedBy(2);
    double before = cpu(load.measure(cluster, half));
    Map<BenchmarkMetric, Double> metrics;
    try (AuthFixture auth = new AuthFixture(cluster.member(0))) {
      metrics = new EnumMap<>(load.withToken(auth.token()).measure(cluster, duration));
    }
    double after = cpu(load.measure(cluster, half));
    metrics.put(BenchmarkMetric.ADDED_CPU, cpu(metrics) - (before + after) / 2);
    return metrics;
  }

  private static double cpu(Map<BenchmarkMetric, Double> metrics) {
    return metrics.getOrDefault(BenchmarkMetric.CPU, Double.NaN);
  }
}
