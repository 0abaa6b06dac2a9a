package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.LoadResult.Second;
import io.kvorum.benchmarks.load.ProcessCost;
import io.kvorum.benchmarks.load.Progress;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/// Measures the first 30 seconds of a single member that starts with an empty data directory and is
/// put under load immediately.
record ColdCase(String name, Workload load, int connections, int inFlight, List<Bar> bars)
    implements Case {
  private static final Duration FIRST = Duration.ofSeconds(10);
  private static final Duration REST = Duration.ofSeconds(20);

  ColdCase(String name, Workload load, int connections, int inFlight, Bar... bars) {
    this(name, load, connections, inFlight, List.of(bars));
  }

  /// Warms up only the load generator. The member under test must be cold.
  @Override
  public List<Second> warm(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    var _ = run(cluster.member(0), Duration.ZERO, time);
    return List.of();
  }

  @Override
  public Map<Figure, Double> measure(Cluster cluster, Duration time)
      throws IOException, InterruptedException {
    ClusterMember member = cluster.member(0);
    member.wipe();
    long begun = System.nanoTime();
    cluster.start();
    double seconds = (System.nanoTime() - begun) / 1e9;

    long pid = member.pid();
    double startCpu = ProcessCost.of(pid).cpuSeconds();
    double startCompiling = compiling(ProcessCost.threads(pid));
    LoadResult result = run(member, FIRST, REST);
    double firstCpu = ProcessCost.of(pid).cpuSeconds() - startCpu - result.servers().cpuSeconds();
    double firstCompiling =
        compiling(ProcessCost.threads(pid)) - startCompiling - compiling(result.serverThreads());

    List<Second> timeline = result.timeline();
    Map<Figure, Double> figures = new EnumMap<>(Figure.class);
    figures.put(Figure.SECONDS, seconds);
    figures.put(Figure.START_CPU, startCpu);
    figures.put(Figure.FIRST_10, operations(timeline, 10));
    figures.put(Figure.FIRST_20, operations(timeline, 20));
    figures.put(Figure.SECOND_1, (double) timeline.get(0).operations());
    figures.put(Figure.SECOND_3, (double) timeline.get(2).operations());
    figures.put(Figure.SECOND_5, (double) timeline.get(4).operations());
    figures.put(Figure.SECOND_20, (double) timeline.get(19).operations());
    figures.put(Figure.CPU, firstCpu * 1e6 / operations(timeline, 10));
    figures.put(Figure.COMPILING, firstCompiling);
    figures.put(Figure.RESIDENT, result.servers().peakBytes() / (double) (1 << 20));
    return figures;
  }

  private static double operations(List<Second> timeline, int seconds) {
    return timeline.stream().limit(seconds).mapToLong(Second::operations).sum();
  }

  /// Returns the CPU seconds of the JIT compiler threads. etcd has none.
  private static double compiling(Map<String, Double> secondsByThread) {
    return secondsByThread.entrySet().stream()
        .filter(thread -> thread.getKey().matches("C[12] .*"))
        .mapToDouble(Map.Entry::getValue)
        .sum();
  }

  private LoadResult run(ClusterMember member, Duration settling, Duration time)
      throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closed(List.of(member.endpoint()), connections, inFlight)
            .lasting(settling, time)
            .measuring(List.of(member.pid()));
    try (LoadGenerator generator = new LoadGenerator(plan, Progress.none())) {
      return generator.run(load);
    }
  }
}
