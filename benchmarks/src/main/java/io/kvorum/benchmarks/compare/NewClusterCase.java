package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.kubernetes.Stats;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Starts three members with empty data directories, and puts them under the load of a Kubernetes
/// cluster as soon as they are healthy.
final class NewClusterCase implements BenchmarkCase {
  /// Chooses the requests per second.
  @FunctionalInterface
  interface Rate {
    double choose(Cluster etcd) throws IOException, InterruptedException;
  }

  private final String name;
  private final Shape shape;
  private final Rate rate;
  private double requestsPerSecond;

  NewClusterCase(String name, Shape shape, Rate rate) {
    this.name = name;
    this.shape = shape;
    this.rate = rate;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(BenchmarkMetric.CPU, BenchmarkMetric.WRITE_P50, BenchmarkMetric.WRITE_P99);
  }

  @Override
  public void prepare(Cluster kvorum, Cluster etcd) throws IOException, InterruptedException {
    requestsPerSecond = rate.choose(etcd);
  }

  /// Warms up only the load generator, since each round replaces the members.
  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    var _ = run(cluster, duration);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    for (ClusterMember member : cluster.members()) {
      member.wipe();
    }
    return run(cluster.start(), duration);
  }

  private Map<BenchmarkMetric, Double> run(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    List<Long> pids = OrdinaryLoadCase.pids(cluster);
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), shape)) {
      double cpuBefore = ProcessUsage.of(pids).cpuSeconds();
      load.setRate(requestsPerSecond);
      Thread.sleep(duration);
      ProcessUsage usage = ProcessUsage.of(pids).minusCpuSeconds(cpuBefore);
      Stats stats = load.drain();
      Map<BenchmarkMetric, Double> metrics = OrdinaryLoadCase.latencies(stats);
      metrics.put(BenchmarkMetric.THROUGHPUT, 1e3 * stats.successes() / duration.toMillis());
      metrics.put(BenchmarkMetric.CPU, usage.cpuSeconds() * 1e6 / stats.successes());
      metrics.put(BenchmarkMetric.RESIDENT, usage.residentBytes() / 1048576.0 / pids.size());
      return metrics;
    }
  }
}
