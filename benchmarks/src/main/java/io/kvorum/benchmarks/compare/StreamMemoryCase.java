package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.FanOutLoad;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.ProcessCost;
import io.kvorum.benchmarks.load.Progress;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Measures the memory that watch streams add to a restarted server after a short warm-up. All
/// streams watch the same key, which is written concurrently.
record StreamMemoryCase(String name, FanOutLoad one, FanOutLoad many, List<Bar> bars)
    implements Case {

  @Override
  public Map<Figure, Double> measure(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    ClusterMember member = cluster.member(0);
    member.stop();
    cluster.start();
    double before = residentAfter(member, one, time);
    double after = residentAfter(member, many, time);
    return Map.of(Figure.ADDED_MEMORY, after - before);
  }

  private static double residentAfter(ClusterMember member, FanOutLoad load, Duration time)
      throws IOException, InterruptedException {
    LoadPlan plan = LoadPlan.closed(List.of(member.endpoint()), 1, 1).lasting(Duration.ZERO, time);
    try (LoadGenerator generator = new LoadGenerator(plan, Progress.none())) {
      if (generator.run(load).total().operations() == 0) {
        throw new IOException("no events were delivered to " + load.watchers() + " watchers");
      }
      return ProcessCost.of(member.pid()).residentBytes() / (double) (1 << 20);
    }
  }
}
