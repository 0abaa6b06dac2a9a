package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.cluster.MaintenanceOps;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.ValueGenerator;
import io.kvorum.benchmarks.load.Workload;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;

/// A fresh single-member Kvorum cluster, warmed up with puts and otherwise idle, to run workloads
/// against. Not thread-safe.
final class SingleMemberFixture implements AutoCloseable {
  static final BenchmarkKeys SMALL_KEYSPACE = BenchmarkKeys.of(10_000);
  static final ValueGenerator VALUES = ValueGenerator.random(256);

  static final Executor THREAD_PER_TASK = task -> Thread.ofPlatform().daemon().start(task);

  private static final int CONNECTIONS = 16;
  private static final int IN_FLIGHT = 16;
  private static final int PUTS_PER_TXN = 100;
  private static final Duration WARM_UP = Duration.ofSeconds(40);
  private static final List<String> FLAGS = List.of("--quota-backend-bytes=68719476736");

  private final Path directory;
  private final Cluster cluster;
  private final double halfLoadRate; // puts per second

  SingleMemberFixture() throws IOException, InterruptedException {
    directory = Files.createTempDirectory("steady");
    cluster = Cluster.builder(directory).size(1).flags(FLAGS).start();
    halfLoadRate =
        run(new PutWorkload(SMALL_KEYSPACE, VALUES), WARM_UP, Duration.ofSeconds(5))
                .operationsPerSecond()
            / 2;
  }

  ClusterMember member() {
    return cluster.member(0);
  }

  /// Half of the member's peak put throughput with 16 connections and 16 in-flight operations each.
  double halfLoadRate() {
    return halfLoadRate;
  }

  long revision() {
    return MaintenanceOps.revision(member());
  }

  /// Cycles through the keys until `puts` values are written.
  void fill(BenchmarkKeys benchmarkKeys, int puts) throws IOException, InterruptedException {
    fill(benchmarkKeys, puts, PUTS_PER_TXN);
  }

  void fill(BenchmarkKeys benchmarkKeys, int puts, int putsPerTxn)
      throws IOException, InterruptedException {
    new BulkWriter("filling", member().endpoint(), VALUES).write(benchmarkKeys, puts, putsPerTxn);
  }

  LoadResult run(Workload workload, Duration warmUp, Duration duration)
      throws IOException, InterruptedException {
    return run(workload, plan(warmUp, duration));
  }

  LoadResult runAtRate(double rate, Workload workload, Duration warmUp, Duration duration)
      throws IOException, InterruptedException {
    return run(workload, plan(warmUp, duration).withRate(rate));
  }

  private LoadPlan plan(Duration warmUp, Duration duration) throws IOException {
    return LoadPlan.closedLoop(List.of(member().endpoint()), CONNECTIONS, IN_FLIGHT)
        .withDurations(warmUp, duration)
        .withServerPids(List.of(member().pid()));
  }

  private static LoadResult run(Workload workload, LoadPlan plan)
      throws IOException, InterruptedException {
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      LoadResult result = generator.run(workload);
      if (result.total().failed() > 0) {
        throw new IOException("operations failed: " + result.total().failures());
      }
      return result;
    }
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    Directories.delete(directory);
  }
}
