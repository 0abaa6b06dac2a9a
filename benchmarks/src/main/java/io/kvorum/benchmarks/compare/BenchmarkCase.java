package io.kvorum.benchmarks.compare;

import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// A benchmark case. The two servers take turns running it in each round.
interface BenchmarkCase {
  String name();

  /// The metrics to report as ratios, in table order.
  List<BenchmarkMetric> ratios();

  /// Returns how long the case runs, unless the command line says otherwise.
  default Schedule schedule(Schedule ofSuite) {
    return ofSuite;
  }

  /// Called once, before the warm-up.
  default void prepare(Cluster kvorum, Cluster etcd) throws IOException, InterruptedException {}

  /// Warms up a server by running the same workload before the measurement.
  default void warmUp(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {}

  /// Runs the case once against one server.
  Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException;

  /// Called after all cases of the stage, even if one has failed, and before the servers stop.
  default void finish() {}
}
