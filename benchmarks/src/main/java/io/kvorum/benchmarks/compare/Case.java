package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.LoadResult.Second;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// One case of the comparison. Both servers run it by turns, round after round.
interface Case {
  String name();

  /// The required ratios, in the order of the table.
  List<Bar> bars();

  /// Runs the same load before the measurement, so that both servers are warm.
  ///
  /// @return the results of each second
  default List<Second> warm(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    return List.of();
  }

  /// Runs the case once with one of the servers.
  Map<Figure, Double> measure(Cluster cluster, Duration time)
      throws IOException, InterruptedException;
}
