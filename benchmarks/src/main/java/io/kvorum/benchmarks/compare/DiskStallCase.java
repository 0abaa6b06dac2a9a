package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.emulation.SlowDisks;
import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Stalls the disk of one member for the length of a round, under an ordinary load. Counts the
/// requests that fail, and how many of 30 leases are lost. Each member has a third of the clients.
///
/// @param victim selects the member
record DiskStallCase(Shape shape, Function<Cluster, ClusterMember> victim)
    implements BenchmarkCase {
  private static final Duration TTL = Duration.ofSeconds(5);
  private static final int SESSIONS_PER_MEMBER = 10;
  private static final Duration RECOVERY_TIME = Duration.ofSeconds(3);

  @Override
  public String name() {
    return "disk stall";
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(BenchmarkMetric.FAILURES, BenchmarkMetric.LOST_LEASES);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), shape);
        Sessions sessions = new Sessions(TTL)) {
      cluster.members().forEach(member -> sessions.open(member.channel(), SESSIONS_PER_MEMBER));
      load.setRate(shape.requestsPerSecond());
      var _ = load.measure(OrdinaryLoadCase.SETTLE_TIME);
      SlowDisks.stall(victim.apply(cluster), duration);
      Thread.sleep(duration.plus(RECOVERY_TIME));
      Map<BenchmarkMetric, Double> metrics = OrdinaryLoadCase.latencies(load.drain());
      metrics.put(BenchmarkMetric.LOST_LEASES, (double) sessions.lost());
      return metrics;
    }
  }
}
