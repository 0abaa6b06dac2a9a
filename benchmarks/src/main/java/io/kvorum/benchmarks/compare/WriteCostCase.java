package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.DiskUsage;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.e2e.cluster.Cluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Runs a load against one member at full speed and measures its whole cost. CPU time and device
/// writes are counted until the member is idle again, so work that it defers is included.
record WriteCostCase(LoadCase load) implements BenchmarkCase {
  @Override
  public String name() {
    return load.name();
  }

  @Override
  public List<BenchmarkMetric> ratios() {
    return load.ratios();
  }

  @Override
  public void warmUp(Cluster cluster, Duration duration) throws IOException, InterruptedException {
    load.warmUp(cluster, duration);
    ProcessUsage.awaitIdle(cluster.leader().pid());
  }

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    long pid = cluster.leader().pid();
    Path data = cluster.leader().dataDirectory();
    long bytesBefore = DiskUsage.deviceBytesWritten(data);
    double cpuBefore = ProcessUsage.of(pid).cpuSeconds();

    LoadResult result = load.run(load.plan(cluster).withDurations(Duration.ZERO, duration));
    ProcessUsage.awaitIdle(pid);

    ProcessUsage usage = ProcessUsage.of(pid).minusCpuSeconds(cpuBefore);
    long bytes = DiskUsage.deviceBytesWritten(data) - bytesBefore;
    long operations = result.total().operations();
    Map<BenchmarkMetric, Double> metrics = LoadCase.metrics(result);
    metrics.put(BenchmarkMetric.CPU, usage.cpuSeconds() * 1e6 / operations);
    metrics.put(BenchmarkMetric.DEVICE_WRITES, bytes / 1024.0 / operations);
    metrics.put(BenchmarkMetric.PEAK_RESIDENT, usage.peakBytes() / 1048576.0);
    if (result.total().latencies().containsKey("list")) {
      metrics.put(BenchmarkMetric.COLD_LIST, result.percentileMillis("list", 50));
    }
    return metrics;
  }
}
