package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.cluster.MaintenanceOps;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.PutWorkload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Compares p99 put latency at half load before and during the compaction of a million old
/// versions.
final class CompactionImpact {
  private static final int ROUNDS = 3;
  private static final int OLD_VERSIONS = 1_000_000;
  private static final Duration SETTLE_TIME = Duration.ofSeconds(5);
  private static final Duration WINDOW = Duration.ofSeconds(5);

  private CompactionImpact() {}

  static List<MeasurementResult> measure(SingleMemberFixture server)
      throws IOException, InterruptedException {
    List<Double> ratios = new ArrayList<>();
    StringBuilder details = new StringBuilder("p99 before → during the compaction, ms:");
    for (int round = 0; round < ROUNDS; round++) {
      server.fill(SingleMemberFixture.SMALL_KEYSPACE, OLD_VERSIONS);
      double before = measurePuts(server, () -> 0L).p99();
      Window duringCompaction = measurePuts(server, () -> compact(server));
      ratios.add(duringCompaction.p99() / before);
      details.append(
          String.format(
              Locale.ROOT,
              " %.1f → %.1f (%d ms),",
              before,
              duringCompaction.p99(),
              duringCompaction.taskMillis()));
    }
    details.setLength(details.length() - 1);
    return List.of(
        new MeasurementResult(
            "p99 of puts while 1 M old versions are compacted, median of %d".formatted(ROUNDS),
            details.toString(),
            Median.of(ratios),
            1.3,
            "×"));
  }

  private record Window(double p99, long taskMillis) {}

  private interface Task {
    long run() throws IOException;
  }

  /// Runs puts and starts the task partway through the measurement.
  private static Window measurePuts(SingleMemberFixture server, Task task)
      throws IOException, InterruptedException {
    CompletableFuture<LoadResult> loadFuture =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return server.runAtRate(
                    server.halfLoadRate(),
                    new PutWorkload(SingleMemberFixture.SMALL_KEYSPACE, SingleMemberFixture.VALUES),
                    SETTLE_TIME,
                    WINDOW);
              } catch (IOException | InterruptedException e) {
                throw new CompletionException(e);
              }
            },
            SingleMemberFixture.THREAD_PER_TASK);
    Thread.sleep(SETTLE_TIME.plusSeconds(1));
    long millis = task.run();
    try {
      return new Window(loadFuture.join().percentileMillis(99), millis);
    } catch (CompletionException e) {
      throw new IOException("the workload failed", e);
    }
  }

  private static long compact(SingleMemberFixture server) throws IOException {
    long startNanos = System.nanoTime();
    MaintenanceOps.compact(server.member());
    return Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
  }
}
