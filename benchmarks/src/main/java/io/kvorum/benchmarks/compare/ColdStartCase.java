package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.LoadResult.PerSecondStats;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Measures the first 30 seconds of a single member that starts with an empty data directory and is
/// put under load immediately.
record ColdStartCase(
    String name, Workload workload, int connections, int inFlight, List<BenchmarkMetric> ratios)
    implements BenchmarkCase {
  private static final Duration FIRST_PHASE = Duration.ofSeconds(10);
  private static final Duration SECOND_PHASE = Duration.ofSeconds(20);

  ColdStartCase(
      String name, Workload workload, int connections, int inFlight, BenchmarkMetric... ratios) {
    this(name, workload, connections, inFlight, List.of(ratios));
  }

  /// Warms up only the load generator. The member under test must be cold.
  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    var _ = run(cluster.member(0), Duration.ZERO, duration);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    ClusterMember member = cluster.member(0);
    member.wipe();
    long startNanos = System.nanoTime();
    cluster.start();
    double seconds = (System.nanoTime() - startNanos) / 1e9;

    long pid = member.pid();
    double startCpu = ProcessUsage.of(pid).cpuSeconds();
    double startJitCpu = jitCpuSeconds(ProcessUsage.cpuSecondsByThread(pid));
    LoadResult result = run(member, FIRST_PHASE, SECOND_PHASE);
    double firstPhaseCpu =
        ProcessUsage.of(pid).cpuSeconds() - startCpu - result.servers().cpuSeconds();
    double firstPhaseJitCpu =
        jitCpuSeconds(ProcessUsage.cpuSecondsByThread(pid))
            - startJitCpu
            - jitCpuSeconds(result.serverThreads());

    List<PerSecondStats> timeline = result.timeline();
    Map<BenchmarkMetric, Double> metrics = new EnumMap<>(BenchmarkMetric.class);
    metrics.put(BenchmarkMetric.SECONDS, seconds);
    metrics.put(BenchmarkMetric.START_CPU, startCpu);
    metrics.put(BenchmarkMetric.FIRST_10, operations(timeline, 10));
    metrics.put(BenchmarkMetric.FIRST_20, operations(timeline, 20));
    metrics.put(BenchmarkMetric.SECOND_1, (double) timeline.get(0).operations());
    metrics.put(BenchmarkMetric.SECOND_3, (double) timeline.get(2).operations());
    metrics.put(BenchmarkMetric.SECOND_5, (double) timeline.get(4).operations());
    metrics.put(BenchmarkMetric.SECOND_20, (double) timeline.get(19).operations());
    metrics.put(BenchmarkMetric.CPU, firstPhaseCpu * 1e6 / operations(timeline, 10));
    metrics.put(BenchmarkMetric.COMPILING, firstPhaseJitCpu);
    metrics.put(BenchmarkMetric.RESIDENT, result.servers().peakBytes() / (double) (1 << 20));
    return metrics;
  }

  private static double operations(List<PerSecondStats> timeline, int seconds) {
    return timeline.stream().limit(seconds).mapToLong(PerSecondStats::operations).sum();
  }

  /// Returns the CPU seconds of the JIT compiler threads. etcd has none.
  private static double jitCpuSeconds(Map<String, Double> secondsByThread) {
    return secondsByThread.entrySet().stream()
        .filter(thread -> thread.getKey().matches("C[12] .*"))
        .mapToDouble(Map.Entry::getValue)
        .sum();
  }

  private LoadResult run(ClusterMember member, Duration warmUpTime, Duration duration)
      throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(member.endpoint()), connections, inFlight)
            .withDurations(warmUpTime, duration)
            .withServerPids(List.of(member.pid()));
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      return generator.run(workload);
    }
  }
}
