package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.kubernetes.Stats;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Restarts one member after another under an ordinary load. As in a StatefulSet, the next one
/// stops a few seconds after the previous one has become healthy.
record RollingRestartCase(Shape shape) implements BenchmarkCase {
  private static final Duration MIN_READY_TIME = Duration.ofSeconds(3);
  private static final Duration SLOW = Duration.ofMillis(100);

  @Override
  public String name() {
    return "rolling restart";
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(
        BenchmarkMetric.WRITE_P50,
        BenchmarkMetric.WRITE_P99,
        BenchmarkMetric.WRITE_MAX,
        BenchmarkMetric.FAILURES);
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    new OrdinaryLoadCase(shape).warmUp(cluster, duration);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), shape)) {
      load.setRate(shape.requestsPerSecond());
      var _ = load.measure(OrdinaryLoadCase.SETTLE_TIME);
      long startNanos = System.nanoTime();
      for (ClusterMember member : cluster.members()) {
        member.stop();
        member.restart();
        Thread.sleep(MIN_READY_TIME);
      }
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      Stats stats = load.drain();
      Map<BenchmarkMetric, Double> metrics = OrdinaryLoadCase.latencies(stats);
      // Unlike the percentiles, this does not improve if the restart takes longer.
      metrics.put(
          BenchmarkMetric.SLOW_WRITES,
          (double) stats.writes().getCountBetweenValues(SLOW.toNanos(), Long.MAX_VALUE));
      metrics.put(BenchmarkMetric.SECONDS, seconds);
      return metrics;
    }
  }
}
