package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Sends 750 reads and 250 writes per second, and measures their latencies separately.
record ReadsBesideWritesCase(
    String name, Workload reads, Workload writes, List<BenchmarkMetric> ratios)
    implements BenchmarkCase {
  private static final int RATE = 1_000;

  /// So many that a slow operation rarely delays the next one of its worker.
  private static final int IN_FLIGHT = 64;

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    var _ = measure(cluster, duration);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    Workload mix = // the fourth connection writes
        (connection, index, random) ->
            (index % 4 == 3 ? writes : reads).newWorker(connection, index, random);
    LoadCase load = new LoadCase(name, mix, 4, IN_FLIGHT);
    LoadResult result =
        load.run(load.plan(cluster).withRate(RATE).withDurations(Duration.ofSeconds(1), duration));
    return Map.of(
        BenchmarkMetric.THROUGHPUT, result.operationsPerSecond(),
        BenchmarkMetric.READ_P50, result.percentileMillis("range", 50),
        BenchmarkMetric.READ_P99, result.percentileMillis("range", 99),
        BenchmarkMetric.WRITE_P50, result.percentileMillis("put", 50),
        BenchmarkMetric.WRITE_P99, result.percentileMillis("put", 99));
  }
}
