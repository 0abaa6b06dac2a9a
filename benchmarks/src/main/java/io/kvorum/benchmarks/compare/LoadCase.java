package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.cluster.MaintenanceOps;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Runs a workload against a running cluster and measures throughput, latency and the CPU time of
/// all members.
record LoadCase(
    String name, Workload workload, int connections, int inFlight, List<BenchmarkMetric> ratios)
    implements BenchmarkCase {
  private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

  LoadCase(
      String name, Workload workload, int connections, int inFlight, BenchmarkMetric... ratios) {
    this(name, workload, connections, inFlight, List.of(ratios));
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    var _ = run(plan(cluster).withDurations(Duration.ZERO, duration));
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    MaintenanceOps.compact(cluster.leader());
    return metrics(run(plan(cluster).withDurations(SETTLE_TIME, duration)));
  }

  static Map<BenchmarkMetric, Double> metrics(LoadResult result) {
    Map<BenchmarkMetric, Double> metrics = new EnumMap<>(BenchmarkMetric.class);
    metrics.put(BenchmarkMetric.THROUGHPUT, result.operationsPerSecond());
    metrics.put(BenchmarkMetric.EVENTS, result.unitsPerSecond());
    metrics.put(BenchmarkMetric.CPU, result.serverMicrosPerOperation());
    metrics.put(BenchmarkMetric.P50, result.percentileMillis(50));
    metrics.put(BenchmarkMetric.P99, result.percentileMillis(99));
    metrics.put(BenchmarkMetric.LOADER_CPU, result.clientMicrosPerOperation());
    return metrics;
  }

  LoadPlan plan(Cluster cluster) throws IOException {
    List<Long> serverPids = new ArrayList<>();
    for (ClusterMember member : cluster.members()) {
      serverPids.add(member.pid());
    }
    return LoadPlan.closedLoop(cluster.endpoints(), connections, inFlight)
        .withServerPids(serverPids);
  }

  LoadResult run(LoadPlan plan) throws IOException, InterruptedException {
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      LoadResult result = generator.run(workload);
      if (result.total().failed() > 0) {
        throw new IOException(name + ": operations failed: " + result.total().failures());
      }
      return result;
    }
  }
}
