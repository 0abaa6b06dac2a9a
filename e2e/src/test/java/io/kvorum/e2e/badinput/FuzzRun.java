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

/// A time in which members get malformed input from several sides at once.
///
/// `-Dkvorum.fuzz.seconds=900` sets how long it takes, `-Dkvorum.seed=…` repeats the inputs of a
/// run, and `-Dkvorum.ledger=FILE` appends the result to a file.
final class FuzzRun {
  static final long SEED = Seeds.forThisRun();

  private static final int SAMPLE_MILLIS = 100;

  /// Far above what a member with a small heap needs. The collector cleans most of the heap only
  /// when it is full.
  private static final long MOST_MIB = 400;

  private FuzzRun() {}

  /// One of the sides from which the input comes.
  interface Attack {
    String name();

    /// Sends inputs until the time is over, and returns how many there were.
    long run(long seed, long deadlineNanos) throws Exception;
  }

  /// Returns how long a run takes.
  ///
  /// @param usual how long it takes in each build
  static int seconds(int usual) {
    return Integer.getInteger("kvorum.fuzz.seconds", usual);
  }

  /// Runs the attacks. Afterwards, checks that all members are well, and have never needed too much
  /// memory.
  static void run(int seconds, List<FuzzedMember> members, List<? extends Attack> attacks)
      throws Exception {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    List<Future<Long>> inputs = new ArrayList<>();
    long peakMib = 0;
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Attack attack : attacks) {
        long seed = SEED + inputs.size();
        inputs.add(threads.submit(() -> attack.run(seed, deadlineNanos)));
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
        "MiB, " + attacks.stream().map(Attack::name).collect(Collectors.joining(", ")),
        numbers);
    assertThat(peakMib).as("MiB of a member").isLessThan(MOST_MIB);
    for (FuzzedMember member : members) {
      member.check();
    }
  }

  /// Prints a row for the ledger, and appends it to the file.
  ///
  /// @param columns says what the numbers mean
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
