package io.kvorum.benchmarks.calls;

import io.kvorum.benchmarks.Median;
import io.kvorum.benchmarks.calls.Row.Side;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Measures rows. The two sides of a row take turns, and get random requests of the same kind.
///
/// A round counts only if the JIT compilers were quiet. Any other is further warm-up.
final class RowTimer implements AutoCloseable {
  /// HotSpot passes a method to C2 after 5,000 calls. Before that, it can be quiet and still slow.
  private static final int WARM_OPERATIONS = 6_000;

  /// A call that is too slow for that many operations in this time spends most of it in loops,
  /// which reach C2 sooner, or in code that all calls share.
  private static final Duration WARM_UP = Duration.ofMillis(1_500);

  /// One and a half of the kernel's steps, because a short compilation can be counted as a whole
  /// one.
  private static final double QUIET_COMPILER_SECONDS = 0.015;

  /// The time for repeated rounds, which bounds that of a run. The first rows need most of it, for
  /// the code that all calls share.
  private static final Duration FIRST_REPETITIONS = Duration.ofSeconds(60);

  private static final Duration REPETITIONS_PER_ROW = Duration.ofMillis(300);

  private final Set<List<String>> warmCalls = new HashSet<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final long seed;
  private final SplittableRandom warmUpSeeds;
  private final int rounds;
  private final Duration roundTime;
  private long repetitionNanos = FIRST_REPETITIONS.toNanos(); // what is left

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
    this.warmUpSeeds = new SplittableRandom(~seed);
    this.rounds = rounds;
    this.roundTime = roundTime;
  }

  /// Gives the JVMs something to compile, at length if the call is new to this interface. etcd
  /// needs only its caches filled, which its first run does.
  void warmUp(Row row) throws IOException, InterruptedException {
    if (row.scope() == Call.Scope.ONCE || row.kvorum().pid() == Side.NO_PROCESS) {
      return;
    }
    long operations = warmCalls.add(List.of(row.call(), row.via())) ? 0 : WARM_OPERATIONS;
    long deadlineNanos = System.nanoTime() + WARM_UP.toNanos();
    do {
      operations +=
          run(row.kvorum(), row.clients(), roundTime, warmUpSeeds.nextLong()).operations();
    } while (operations < WARM_OPERATIONS && System.nanoTime() < deadlineNanos);
  }

  /// The first operation of each side is compared. It is also the result if the row runs only once.
  Result measure(Row row) throws IOException, InterruptedException {
    repetitionNanos += REPETITIONS_PER_ROW.toNanos();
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
                    : runUntilQuiet(sides.get(i), row.clients(), roundSeed));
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

  /// A repetition has other requests, so that it finds nothing of the discarded round in a cache.
  private Round runUntilQuiet(Side side, int clients, long roundSeed)
      throws IOException, InterruptedException {
    for (long requests = roundSeed; ; requests = warmUpSeeds.nextLong()) {
      double before = side.compilerSeconds();
      Round round = run(side, clients, roundTime, requests);
      double roundTimes = (double) round.nanos() / roundTime.toNanos();
      if (side.compilerSeconds() - before <= QUIET_COMPILER_SECONDS * roundTimes) {
        return round;
      }
      if (round.nanos() > repetitionNanos) {
        System.out.println("a round of the next row counts although a compiler was busy");
        return round;
      }
      repetitionNanos -= round.nanos();
    }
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
