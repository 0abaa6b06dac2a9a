package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.DiskUsage;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/// Runs a load against one member at a fixed rate and measures the mean size of its data directory.
/// At full speed, the faster server would hold more history. This case must be the first of its
/// stage, because etcd's database file never shrinks.
///
/// @param rate operations per second
record DirectorySizeCase(LoadCase load, int rate) implements BenchmarkCase {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(500);

  @Override
  public String name() {
    return load.name() + " at " + rate + "/s";
  }

  /// Includes the throughput, because the sizes are comparable only if both servers keep up.
  @Override
  public List<BenchmarkMetric> ratios() {
    return List.of(BenchmarkMetric.DIRECTORY, BenchmarkMetric.THROUGHPUT);
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    Path data = cluster.leader().dataDirectory();
    FutureTask<Double> meanBytes = new FutureTask<>(() -> meanBytes(data, duration));
    Thread.ofVirtual().start(meanBytes);
    LoadResult result =
        load.run(load.plan(cluster).withRate(rate).withDurations(Duration.ZERO, duration));
    try {
      Map<BenchmarkMetric, Double> metrics = LoadCase.metrics(result);
      metrics.put(BenchmarkMetric.DIRECTORY, meanBytes.get() / 1048576);
      metrics.put(BenchmarkMetric.PEAK_RESIDENT, result.servers().peakBytes() / 1048576.0);
      return metrics;
    } catch (ExecutionException e) {
      throw new IOException("cannot measure " + data, e);
    }
  }

  private static double meanBytes(Path directory, Duration duration)
      throws IOException, InterruptedException {
    LongSummaryStatistics sizes = new LongSummaryStatistics();
    long endNanos = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() < endNanos) {
      Thread.sleep(SAMPLE_INTERVAL);
      sizes.accept(DiskUsage.allocatedBytes(directory));
    }
    return sizes.getAverage();
  }
}
