package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.load.LateWatchLoad;
import io.kvorum.benchmarks.load.LoadGenerator;
import io.kvorum.benchmarks.load.LoadPlan;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.Progress;
import io.kvorum.benchmarks.load.PutLoad;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Compares put throughput with and without a series of unsynced watchers that each replay 500,000
/// revisions.
final class LateWatching {
  private static final int ROUNDS = 3;
  private static final int BEHIND = 500_000;
  private static final Duration SETTLING = Duration.ofSeconds(2);
  private static final Duration WINDOW = Duration.ofSeconds(6);

  private LateWatching() {}

  static List<Finding> measure(LoneMember lone) throws IOException, InterruptedException {
    long from = lone.revision() + 1;
    lone.fill(LoneMember.FEW, BEHIND, 1);
    return List.of(
        measure(lone, from, lone.halfLoad(), "at half load"),
        measure(lone, from, 0, "at full load, where puts and watchers share the cores"));
  }

  /// Measures at one rate.
  ///
  /// @param rate puts per second, or 0 for a closed loop
  private static Finding measure(LoneMember lone, long from, double rate, String how)
      throws IOException, InterruptedException {
    List<Double> rates = new ArrayList<>();
    StringBuilder details = new StringBuilder("puts per s, p50 ms, result is the median:");
    for (int round = 0; round < ROUNDS; round++) {
      LoadResult alone = puts(lone, rate);
      CompletableFuture<LoadResult> watching =
          CompletableFuture.supplyAsync(() -> watch(lone, from), LoneMember.OWN_THREAD);
      LoadResult with = puts(lone, rate);
      LoadResult watched = watching.join();
      rates.add(alone.operationsPerSecond() / with.operationsPerSecond());
      details.append(
          String.format(
              Locale.ROOT,
              " %,.0f, %.2f → %,.0f, %.2f beside %,.0f events per s;",
              alone.operationsPerSecond(),
              alone.millisAt(50),
              with.operationsPerSecond(),
              with.millisAt(50),
              watched.unitsPerSecond()));
    }
    details.setLength(details.length() - 1);
    return new Finding(
        "puts without watchers, divided by puts while watchers read 500,000 old revisions, %s"
            .formatted(how),
        details.toString(),
        Median.of(rates),
        1.1,
        "×");
  }

  private static LoadResult puts(LoneMember lone, double rate)
      throws IOException, InterruptedException {
    return lone.runAt(rate, new PutLoad(LoneMember.FEW, LoneMember.VALUES), SETTLING, WINDOW);
  }

  private static LoadResult watch(LoneMember lone, long from) {
    LoadPlan plan =
        LoadPlan.closed(List.of(lone.member().endpoint()), 1, 1).lasting(SETTLING, WINDOW);
    try (LoadGenerator generator = new LoadGenerator(plan, Progress.none())) {
      return generator.run(new LateWatchLoad(LoneMember.FEW, from, BEHIND));
    } catch (IOException | InterruptedException e) {
      throw new CompletionException(e);
    }
  }
}
