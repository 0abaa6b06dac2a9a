package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.kubernetes.Stats;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/// Restarts the next member in each round, under a steady load. That member has a core to itself,
/// as it would have a machine, and the load generator shares the others with the rest of the
/// cluster.
///
/// The latencies are those of the time after the member has become ready, when all clients
/// reconnect to it at once. The failures are those of the whole round.
final class RollingRestartCase implements BenchmarkCase {
  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final String ALL_CORES = "0-" + (CORES - 1);
  private static final String SHARED_CORES = "0-" + Math.max(0, CORES - 2);

  /// The core on which every member must be launched.
  static final String OWN_CORE = Integer.toString(CORES - 1);

  private final String name;
  private final Shape shape;
  private final IdentityHashMap<Cluster, Integer> restarts = new IdentityHashMap<>();

  RollingRestartCase(String name, Shape shape) {
    this.name = name;
    this.shape = shape;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(
        BenchmarkMetric.WRITE_P50,
        BenchmarkMetric.WRITE_P99,
        BenchmarkMetric.READ_P99,
        BenchmarkMetric.FAILURES);
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    pin(cluster, ALL_CORES);
    new OrdinaryLoadCase(shape).warmUp(cluster, duration);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    ClusterMember member =
        cluster.member(restarts.merge(cluster, 1, Integer::sum) % cluster.members().size());
    pin(cluster, SHARED_CORES);
    pin(member.pid(), OWN_CORE);
    try (ControlPlane load = new ControlPlane(cluster.endpoints(), shape)) {
      load.setRate(shape.requestsPerSecond());
      var _ = load.measure(OrdinaryLoadCase.SETTLE_TIME);
      long startNanos = System.nanoTime();
      member.stop();
      member.restart();
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      Stats absence = load.takeStats();
      load.reconnect();
      Thread.sleep(duration);
      Stats stats = load.drain();

      Map<BenchmarkMetric, Double> metrics = OrdinaryLoadCase.latencies(stats);
      metrics.put(BenchmarkMetric.FAILURES, (double) absence.failures() + stats.failures());
      metrics.put(BenchmarkMetric.ABSENT_WRITE_P99, Stats.millis(absence.writes(), 99));
      metrics.put(BenchmarkMetric.SECONDS, seconds);
      return metrics;
    } finally {
      pin(cluster, ALL_CORES);
    }
  }

  /// Moves the members, and this process, to some cores.
  private static void pin(Cluster cluster, String cores) throws IOException, InterruptedException {
    pin(ProcessHandle.current().pid(), cores);
    for (long pid : OrdinaryLoadCase.pids(cluster)) {
      pin(pid, cores);
    }
  }

  /// Tries again if `taskset` fails, as it does when a thread exits meanwhile.
  private static void pin(long pid, String cores) throws IOException, InterruptedException {
    ProcessBuilder taskset =
        new ProcessBuilder("taskset", "--all-tasks", "--cpu-list", "--pid", cores, "" + pid)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD);
    for (int attempt = 0; attempt < 5; attempt++) {
      if (taskset.start().waitFor() == 0) {
        return;
      }
    }
    throw new IOException("failed: " + taskset.command());
  }
}
