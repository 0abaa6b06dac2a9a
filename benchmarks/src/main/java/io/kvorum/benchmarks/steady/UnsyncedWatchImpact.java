package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.ProgressBar;
import io.kvorum.benchmarks.load.PutWorkload;
import io.kvorum.benchmarks.load.UnsyncedWatchWorkload;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Compares put throughput with and without a series of unsynced watchers that each replay 500,000
/// revisions.
final class UnsyncedWatchImpact {
  private static final int ROUNDS = 3;
  private static final int LAG_REVISIONS = 500_000;
  private static final Duration SETTLE_TIME = Duration.ofSeconds(2);
  private static final Duration WINDOW = Duration.ofSeconds(6);

  private UnsyncedWatchImpact() {}

  static List<MeasurementResult> measure(SingleMemberFixture server)
      throws IOException, InterruptedException {
    long fromRevision = server.revision() + 1;
    server.fill(SingleMemberFixture.SMALL_KEYSPACE, LAG_REVISIONS, 1);
    return List.of(
        measure(server, fromRevision, server.halfLoadRate(), "at half load"),
        measure(server, fromRevision, 0, "at full load, where puts and watchers share the cores"));
  }

  /// Measures at one rate.
  ///
  /// @param rate puts per second, or 0 for a closed loop
  private static MeasurementResult measure(
      SingleMemberFixture server, long fromRevision, double rate, String loadLevel)
      throws IOException, InterruptedException {
    List<Double> ratios = new ArrayList<>();
    StringBuilder details =
        new StringBuilder("puts/s and p50 in ms per round (the result is the median):");
    for (int round = 0; round < ROUNDS; round++) {
      LoadResult baseline = measurePuts(server, rate);
      CompletableFuture<LoadResult> watchFuture =
          CompletableFuture.supplyAsync(
              () -> watch(server, fromRevision), SingleMemberFixture.THREAD_PER_TASK);
      LoadResult withWatchers = measurePuts(server, rate);
      LoadResult watchResult = watchFuture.join();
      ratios.add(baseline.operationsPerSecond() / withWatchers.operationsPerSecond());
      details.append(
          String.format(
              Locale.ROOT,
              " %,.0f, %.2f → %,.0f, %.2f with %,.0f events/s;",
              baseline.operationsPerSecond(),
              baseline.percentileMillis(50),
              withWatchers.operationsPerSecond(),
              withWatchers.percentileMillis(50),
              watchResult.unitsPerSecond()));
    }
    details.setLength(details.length() - 1);
    return new MeasurementResult(
        "put slowdown while watchers replay 500,000 revisions, %s".formatted(loadLevel),
        details.toString(),
        Median.of(ratios),
        1.1,
        "×");
  }

  private static LoadResult measurePuts(SingleMemberFixture server, double rate)
      throws IOException, InterruptedException {
    return server.runAtRate(
        rate,
        new PutWorkload(SingleMemberFixture.SMALL_KEYSPACE, SingleMemberFixture.VALUES),
        SETTLE_TIME,
        WINDOW);
  }

  private static LoadResult watch(SingleMemberFixture server, long fromRevision) {
    LoadPlan plan =
        LoadPlan.closedLoop(List.of(server.member().endpoint()), 1, 1)
            .withDurations(SETTLE_TIME, WINDOW);
    try (LoadGenerator generator = new LoadGenerator(plan, ProgressBar.none())) {
      return generator.run(
          new UnsyncedWatchWorkload(
              SingleMemberFixture.SMALL_KEYSPACE, fromRevision, LAG_REVISIONS));
    } catch (IOException | InterruptedException e) {
      throw new CompletionException(e);
    }
  }
}
