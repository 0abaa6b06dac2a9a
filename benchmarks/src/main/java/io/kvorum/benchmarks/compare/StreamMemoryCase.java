package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.FanOutWorkload;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Measures the memory that watch streams add to a restarted server after a short warm-up. All
/// streams watch the same key, which is written concurrently.
record StreamMemoryCase(
    String name, FanOutWorkload baseline, FanOutWorkload fanOut, List<Threshold> thresholds)
    implements BenchmarkCase {

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    ClusterMember member = cluster.member(0);
    member.stop();
    cluster.start();
    double before = measureResidentMib(member, baseline, duration);
    double after = measureResidentMib(member, fanOut, duration);
    return Map.of(BenchmarkMetric.ADDED_MEMORY, after - before);
  }

  private static double measureResidentMib(
      ClusterMember member, FanOutWorkload workload, Duration duration)
      throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(member.endpoint()), 1, 1)
            .withDurations(Duration.ZERO, duration);
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      if (generator.run(workload).total().operations() == 0) {
        throw new IOException("no events were delivered to " + workload.watchers() + " watchers");
      }
      return ProcessUsage.of(member.pid()).residentBytes() / (double) (1 << 20);
    }
  }
}
