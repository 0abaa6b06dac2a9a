package io.kvorum.benchmarks.steady;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.cluster.Chores;
import io.kvorum.benchmarks.load.LoadResult;
import io.kvorum.benchmarks.load.PutLoad;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Compares p99 put latency at half load before and during the compaction of a million old
/// versions.
final class Compacting {
  private static final int ROUNDS = 3;
  private static final int OLD_VERSIONS = 1_000_000;
  private static final Duration SETTLING = Duration.ofSeconds(5);
  private static final Duration WINDOW = Duration.ofSeconds(5);

  private Compacting() {}

  static List<Finding> measure(LoneMember lone) throws IOException, InterruptedException {
    List<Double> ratios = new ArrayList<>();
    StringBuilder details = new StringBuilder("p99 before → during the compaction, ms:");
    for (int round = 0; round < ROUNDS; round++) {
      lone.fill(LoneMember.FEW, OLD_VERSIONS);
      double before = puts(lone, () -> 0L).p99();
      Window with = puts(lone, () -> compact(lone));
      ratios.add(with.p99() / before);
      details.append(
          String.format(
              Locale.ROOT, " %.1f → %.1f (%d ms),", before, with.p99(), with.taskMillis()));
    }
    details.setLength(details.length() - 1);
    return List.of(
        new Finding(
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
  private static Window puts(LoneMember lone, Task task) throws IOException, InterruptedException {
    CompletableFuture<LoadResult> running =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return lone.runAt(
                    lone.halfLoad(),
                    new PutLoad(LoneMember.FEW, LoneMember.VALUES),
                    SETTLING,
                    WINDOW);
              } catch (IOException | InterruptedException e) {
                throw new CompletionException(e);
              }
            },
            LoneMember.OWN_THREAD);
    Thread.sleep(SETTLING.plusSeconds(1));
    long millis = task.run();
    try {
      return new Window(running.join().millisAt(99), millis);
    } catch (CompletionException e) {
      throw new IOException("the load failed", e);
    }
  }

  private static long compact(LoneMember lone) throws IOException {
    long begun = System.nanoTime();
    Chores.compact(lone.member());
    return Duration.ofNanos(System.nanoTime() - begun).toMillis();
  }
}
