package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.ConnectionSecurity;
import io.kvorum.benchmarks.load.GreedyClient;
import io.kvorum.benchmarks.load.GreedyWorkload;
import io.kvorum.benchmarks.load.LatencyProbe;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Measures the median latency of a well-behaved client alongside a greedy one. Auth is enabled,
/// and they run as different users.
///
/// @param workload the greedy client's workload; empty for the baseline
record NoisyNeighborCase(GreedyClient greedyClient, Optional<GreedyWorkload> workload)
    implements BenchmarkCase {
  private static final int PROBE_RATE = 20;
  private static final int WARM_UP_PROBE_RATE = 2_000;
  private static final Duration PUT_WARM_UP = Duration.ofSeconds(20);
  private static final Duration RAMP_UP = Duration.ofSeconds(1);

  private static final Duration IDLE_WINDOW = Duration.ofMillis(250);
  private static final double IDLE_CPU_SECONDS = 0.035;
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

  @Override
  public String name() {
    return workload.map(greedyWorkload -> "beside " + greedyWorkload.description()).orElse("alone");
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(BenchmarkMetric.LIST, BenchmarkMetric.KEEP_ALIVE);
  }

  /// Warms up the measured requests and the greedy puts. The other greedy workloads are skipped,
  /// because a single request can take many seconds on etcd.
  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    if (workload.equals(Optional.of(GreedyWorkload.PUTS))) {
      var _ = measure(cluster, PUT_WARM_UP);
    }
    try (AuthFixture auth = new AuthFixture(cluster.member(0));
        LatencyProbe probe = newProbe(cluster.member(0), auth)) {
      var _ = probe.run(WARM_UP_PROBE_RATE, duration);
    }
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    ClusterMember member = cluster.member(0);
    Map<BenchmarkMetric, Double> metrics = new EnumMap<>(BenchmarkMetric.class);
    try (AuthFixture auth = new AuthFixture(member);
        LatencyProbe probe = newProbe(member, auth)) {
      if (workload.isPresent()) {
        String token = auth.neighborToken();
        awaitIdle(member);
        greedyClient.start(workload.get(), member.endpoint(), token);
        Thread.sleep(RAMP_UP);
      }
      LatencyProbe.Result latencies = probe.run(PROBE_RATE, duration);
      metrics.put(BenchmarkMetric.LIST, latencies.lists().median());
      metrics.put(BenchmarkMetric.KEEP_ALIVE, latencies.keepAlives().median());
      metrics.put(BenchmarkMetric.FAILED_LISTS, latencies.lists().failedPercent());
      metrics.put(BenchmarkMetric.FAILED_KEEP_ALIVES, latencies.keepAlives().failedPercent());
      if (workload.isPresent()) {
        GreedyClient.Result greedyResult = greedyClient.stop();
        metrics.put(BenchmarkMetric.GREEDY_THROUGHPUT, greedyResult.operationsPerSecond());
        metrics.put(BenchmarkMetric.GREEDY_ERRORS, (double) greedyResult.errors());
        probe.awaitWritable(IDLE_TIMEOUT);
      }
      awaitIdle(member);
    }
    return metrics;
  }

  private static LatencyProbe newProbe(ClusterMember member, AuthFixture auth) {
    return new LatencyProbe(
        member.endpoint(), ConnectionSecurity.withToken(auth.token()), GreedyWorkload.KEYS);
  }

  /// Waits until the server has finished its background work. In particular, it may keep working on
  /// requests that have timed out, which would take CPU time from the other server's round.
  private static void awaitIdle(ClusterMember member) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + IDLE_TIMEOUT.toNanos();
    while (System.nanoTime() - deadline < 0) {
      double before = ProcessUsage.of(member.pid()).cpuSeconds();
      Thread.sleep(IDLE_WINDOW);
      if (ProcessUsage.of(member.pid()).cpuSeconds() - before < IDLE_CPU_SECONDS) {
        return;
      }
    }
    throw new IOException("timed out waiting for the server to become idle");
  }
}
