package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Runs several fuzzers against members concurrently for a fixed duration. A well-behaved client
/// keeps working meanwhile. A member must not exit, exceed its memory bound, leak connections, or
/// log an unexpected error.
///
/// `-Dkvorum.fuzz.seconds=900` sets the duration, `-Dkvorum.seed=…` reproduces the inputs of a run,
/// and `-Dkvorum.ledger=FILE` appends the result to a file.
final class FuzzRun {
  static final long SEED = Seeds.current();

  private static final int SAMPLE_MILLIS = 100;

  /// Well above what a member with a small heap needs. The GC collects most of the heap only when
  /// it is full.
  private static final long MAX_RSS_MIB = 400;

  private FuzzRun() {}

  /// A source of malformed input.
  interface Fuzzer {
    String name();

    /// Sends inputs until the deadline and returns the number sent.
    long run(long seed, long deadlineNanos) throws Exception;
  }

  /// Returns the duration of a run.
  ///
  /// @param defaultSeconds the default, used in regular builds
  static int seconds(int defaultSeconds) {
    return Integer.getInteger("kvorum.fuzz.seconds", defaultSeconds);
  }

  /// Runs the fuzzers, then checks that all members are healthy and never exceeded the memory
  /// limit.
  static void run(int seconds, List<FuzzedMember> members, List<? extends Fuzzer> fuzzers)
      throws Exception {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    List<Future<Long>> inputs = new ArrayList<>();
    long peakMib = 0;
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Fuzzer fuzzer : fuzzers) {
        long seed = SEED + inputs.size();
        inputs.add(threads.submit(() -> fuzzer.run(seed, deadlineNanos)));
      }
      while (System.nanoTime() < deadlineNanos) {
        for (FuzzedMember member : members) {
          peakMib = Math.max(peakMib, member.residentMib());
        }
        TimeUnit.MILLISECONDS.sleep(SAMPLE_MILLIS);
      }
    }

    List<Long> numbers = new ArrayList<>(List.of(peakMib));
    for (Future<Long> count : inputs) {
      numbers.add(count.get());
    }
    record(
        seconds,
        "MiB, " + fuzzers.stream().map(Fuzzer::name).collect(Collectors.joining(", ")),
        numbers);
    assertThat(peakMib).as("peak member RSS in MiB").isLessThan(MAX_RSS_MIB);
    for (FuzzedMember member : members) {
      member.check();
    }
  }

  /// Prints a result row and appends it to the results file.
  ///
  /// @param columns the labels for the numbers
  static void record(int seconds, String columns, List<? extends Number> numbers)
      throws IOException {
    StringBuilder row = new StringBuilder("| %d | %d |".formatted(SEED, seconds));
    numbers.forEach(number -> row.append(" %d |".formatted(number)));
    System.out.println("fuzzed: seed, seconds, " + columns + ": " + row);
    String ledger = System.getProperty("kvorum.ledger", "");
    if (!ledger.isEmpty()) {
      Files.writeString(
          Path.of(ledger), row + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
  }
}
