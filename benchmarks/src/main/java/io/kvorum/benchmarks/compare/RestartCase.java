package io.kvorum.benchmarks.compare;

import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/// Restarts a single member. Measures the time until it reports healthy, which involves a
/// linearizable read on both servers, and its memory usage shortly afterward.
///
/// @param workload the workload during which the member is killed; if empty, the idle member is
///   stopped gracefully
record RestartCase(String name, List<Workload> workload, List<Threshold> thresholds)
    implements BenchmarkCase {
  private static final Duration SETTLE_TIME = Duration.ofSeconds(2);
  private static final Executor THREAD_PER_TASK = task -> Thread.ofPlatform().daemon().start(task);

  @Override
  public Map<BenchmarkMetric, Double> measure(Cluster cluster, Duration duration)
      throws IOException, InterruptedException {
    ClusterMember member = cluster.member(0);
    if (workload.isEmpty()) {
      member.stop();
    } else {
      killUnderLoad(member, duration);
    }
    long startNanos = System.nanoTime();
    cluster.start();
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    Thread.sleep(SETTLE_TIME);
    double residentMib = ProcessUsage.of(member.pid()).residentBytes() / (double) (1 << 20);
    return Map.of(BenchmarkMetric.SECONDS, seconds, BenchmarkMetric.RESIDENT, residentMib);
  }

  private void killUnderLoad(ClusterMember member, Duration duration)
      throws IOException, InterruptedException {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(member.endpoint()), 4, 16)
            .withDurations(Duration.ZERO, duration.plusSeconds(1));
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      CompletableFuture<Void> loadFuture =
          CompletableFuture.runAsync(() -> run(generator), THREAD_PER_TASK);
      Thread.sleep(duration);
      if (loadFuture.isDone()) {
        throw new IOException("the workload finished before the server was killed");
      }
      member.kill();
      loadFuture.join();
    } catch (CompletionException e) {
      throw new IOException("the workload failed before the server was killed", e);
    }
  }

  private void run(LoadGenerator generator) {
    try {
      var _ = generator.run(workload.getFirst());
    } catch (IOException | InterruptedException e) {
      throw new CompletionException(e);
    }
  }
}
