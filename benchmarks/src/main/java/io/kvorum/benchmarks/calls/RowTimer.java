package io.kvorum.benchmarks.calls;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.calls.Row.Side;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Measures rows. The two sides of a row take turns, and get the same random requests.
final class RowTimer implements AutoCloseable {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final long seed;
  private final int rounds;
  private final Duration roundTime;

  /// @param millis the time of an operation: with several clients, the interval between two
  ///   completions
  /// @param cpuMillis the CPU time of an operation
  record Timing(double millis, double cpuMillis) {}

  /// @param difference how the responses differed, if they did
  record Result(Row row, Timing kvorum, Optional<Timing> baseline, Optional<String> difference) {
    /// Returns how many times faster Kvorum is, or NaN without a baseline.
    double speed() {
      return baseline.map(timing -> timing.millis() / kvorum.millis()).orElse(Double.NaN);
    }
  }

  private record Round(
      long operations, long nanos, double cpuSeconds, List<? extends Response<?>> responses) {}

  RowTimer(long seed, int rounds, Duration roundTime) {
    this.seed = seed;
    this.rounds = rounds;
    this.roundTime = roundTime;
  }

  /// Gives the JVMs something to compile. etcd needs only its caches filled, which its first run
  /// does.
  void warmUp(Row row, Duration duration) throws IOException, InterruptedException {
    if (row.scope() != Call.Scope.ONCE) {
      run(row.kvorum(), row.clients(), duration, ~seed);
    }
  }

  /// The first operation of each side is compared. It is also the result if the row runs only once.
  Result measure(Row row) throws IOException, InterruptedException {
    List<Side> sides = Stream.concat(Stream.of(row.kvorum()), row.baseline().stream()).toList();
    List<List<Round>> measured = sides.stream().<List<Round>>map(_ -> new ArrayList<>()).toList();
    for (int round = 0; round <= (row.scope() == Call.Scope.ONCE ? 0 : rounds); round++) {
      long roundSeed = seed + 31L * row.name().hashCode() + round;
      for (int i = 0; i < sides.size(); i++) {
        measured
            .get(i)
            .add(
                round == 0
                    ? run(sides.get(i), 1, Duration.ZERO, roundSeed)
                    : run(sides.get(i), row.clients(), roundTime, roundSeed));
      }
    }
    return new Result(
        row,
        summarize(measured.getFirst()),
        row.baseline().map(_ -> summarize(measured.getLast())),
        row.baseline()
            .flatMap(_ ->
                row.check()
                    .findDifference(
                        measured.getLast().getFirst().responses(),
                        measured.getFirst().getFirst().responses())));
  }

  /// CPU time is summed, because the kernel counts it in steps of 10 ms.
  private static Timing summarize(List<Round> all) {
    List<Round> timed = all.size() == 1 ? all : all.subList(1, all.size());
    return new Timing(
        Median.of(timed.stream().map(round -> round.nanos() / 1e6 / round.operations()).toList()),
        1e3
            * timed.stream().mapToDouble(Round::cpuSeconds).sum()
            / timed.stream().mapToLong(Round::operations).sum());
  }

  /// Each client completes at least one operation.
  private Round run(Side side, int clients, Duration duration, long roundSeed)
      throws IOException, InterruptedException {
    SplittableRandom seeds = new SplittableRandom(roundSeed);
    AtomicLong operations = new AtomicLong();
    double cpuBefore = side.cpuSeconds();
    long startNanos = System.nanoTime();
    List<Future<List<? extends Response<?>>>> tasks = new ArrayList<>();
    for (int i = 0; i < clients; i++) {
      int client = i;
      SplittableRandom random = seeds.split();
      tasks.add(
          threads.submit(() -> {
            List<? extends Response<?>> responses;
            do {
              responses = side.task().run(client, random);
              operations.incrementAndGet();
            } while (System.nanoTime() - startNanos < duration.toNanos());
            return duration.isZero() ? responses : List.of();
          }));
    }
    List<? extends Response<?>> responses = List.of();
    try {
      for (var task : tasks) {
        responses = task.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("an operation failed", e);
    }
    long nanos = System.nanoTime() - startNanos;
    return new Round(operations.get(), nanos, side.cpuSeconds() - cpuBefore, responses);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
