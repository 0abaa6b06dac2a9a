package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Persist;
import io.kvorum.raft.log.FaultyFiles.CrashedException;
import io.kvorum.raft.log.UnusableLogException.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/// Compares the log with a list model across crashes. Acknowledged commands are never lost,
/// unacknowledged ones are atomic, and the recovered state is durable (raft-W4, raft-W9, raft-I9,
/// raft-I22).
class LogCrashTest {
  @Test
  void randomCommands_crashAtEveryStep_recoverToAnAcknowledgedState() throws IOException {
    for (long seed = 1; seed <= 40; seed++) {
      long steps = new Run(seed, Long.MAX_VALUE).runUntilCrash();
      for (long step = 1; step <= steps; step++) {
        new Run(seed, step).runAndRecover();
      }
    }
  }

  @Test
  void randomCommands_repeatedCrashes_recoverToAnAcknowledgedState() throws IOException {
    for (long seed = 1000; seed <= 1250; seed++) {
      RandomGenerator random = new Random(seed);
      Run run = new Run(seed, 1 + random.nextInt(60));
      for (int incarnation = 0; incarnation < 8; incarnation++) {
        run.runAndRecover();
        run.crashAfter(1 + random.nextInt(60));
      }
    }
  }

  /// One disk used by successive processes.
  private static final class Run {
    private static final int GROUPS = 12;

    private final long seed;
    private final RandomGenerator random;
    private final RandomCommands commands;
    private final DeferringExecutor background = new DeferringExecutor();
    private final LogOptions options =
        LogFixture.OPTIONS.withSegmentBytes(4096).withBackgroundExecutor(background);
    private FaultyFiles files;
    private long crashAtStep;

    /// The possible states after the next crash: the latest synced one, then each unsynced one.
    private final List<ModelLog> possibleStates = new ArrayList<>();

    Run(long seed, long crashAtStep) throws IOException {
      this.seed = seed;
      this.random = new Random(seed);
      this.commands = new RandomCommands(random);
      this.files = LogFixture.bootstrapped();
      this.crashAtStep = crashAtStep;
      possibleStates.add(ModelLog.bootstrapped());
    }

    void crashAfter(long steps) {
      crashAtStep = steps;
    }

    /// Runs until the crash, or for a fixed number of groups. Returns how many steps were taken.
    long runUntilCrash() throws IOException {
      long before = files.steps();
      files.crashAtStep(crashAtStep);
      try {
        runProcess();
      } catch (IOException e) {
        assertThat(files.hasCrashed()).as("seed %d: %s", seed, e).isTrue();
      }
      return files.steps() - before;
    }

    void runAndRecover() throws IOException {
      runUntilCrash();
      files = random.nextInt(3) == 0 ? files.afterKill() : files.afterPowerLoss(random);
      ModelLog reported = recover();
      files = files.afterPowerLoss(random); // the recovered state must be durable
      possibleStates.clear();
      possibleStates.add(reported);
      assertThat(recover()).isEqualTo(reported);
      files = random.nextBoolean() ? files.afterKill() : files.afterPowerLoss(random);
    }

    private void runProcess() throws IOException {
      try (SegmentedLog log = open().log();
          DeferringExecutor deletions = background) {
        for (int i = 0; i < GROUPS; i++) {
          ModelLog state = possibleStates.getLast();
          if (random.nextInt(5) == 0) {
            deletions.deferTasksOf(() -> log.dropPrefix(storeAppliedIndex()));
          }
          if (random.nextBoolean()) {
            deletions.runNext();
          }
          List<Persist> group = commands.group(state);
          for (Persist command : group) {
            state = state.apply(command);
            possibleStates.add(state);
          }
          log.append(group);
          possibleStates.subList(0, possibleStates.size() - 1).clear();
          if (i % 4 == 0) {
            log.verify(() -> {});
          }
        }
      }
    }

    /// Recovers, sometimes with further crashes, and returns which of the possible states was
    /// found.
    private ModelLog recover() throws IOException {
      while (true) {
        files.crashAtStep(random.nextInt(3) == 0 ? 1 + random.nextInt(12) : Long.MAX_VALUE);
        try {
          OpenedLog openedLog = open();
          ModelLog reported = matchingState(openedLog);
          files.crash();
          return reported;
        } catch (CrashedException _) {
          files = random.nextBoolean() ? files.afterKill() : files.afterPowerLoss(random);
        }
      }
    }

    private ModelLog matchingState(OpenedLog openedLog) throws IOException {
      List<String> differences = new ArrayList<>();
      for (ModelLog candidate : possibleStates) {
        String difference = difference(candidate, openedLog);
        if (difference.isEmpty()) {
          return candidate;
        }
        differences.add(difference);
      }
      throw new AssertionError("seed " + seed + " step " + crashAtStep + ": " + differences);
    }

    private String difference(ModelLog candidate, OpenedLog openedLog) throws IOException {
      RecoveredLog reported = openedLog.recoveredLog();
      long commit = Math.max(candidate.hardState().commitIndex(), candidate.marker().id().index());
      if (!reported.hardState().termAndVote().equals(candidate.hardState().termAndVote())
          || reported.hardState().commitIndex() != commit) {
        return "hard state %s for %s".formatted(reported.hardState(), candidate.hardState());
      }
      if (!reported.last().equals(candidate.last())
          || reported.firstIndex() <= candidate.previous().index()) {
        return "%s..%s for %s..%s"
            .formatted(
                reported.previous(), reported.last(), candidate.previous(), candidate.last());
      }
      if (reported.firstIndex() > candidate.marker().id().index() + 1) {
        return "starts at %d, marker %s".formatted(reported.firstIndex(), candidate.marker());
      }
      if (!reported.previous().equals(candidate.idAt(reported.previous().index()))) {
        return "starts after %s".formatted(reported.previous());
      }
      boolean equal =
          LogFixture.allEntries(openedLog).equals(candidate.from(reported.firstIndex()));
      return equal ? "" : "entries differ";
    }

    /// A lower bound on the state store's applied index.
    private long storeAppliedIndex() {
      return possibleStates.getFirst().marker().id().index();
    }

    /// Opens the log with a consistent state store, which contains a snapshot if and only if the
    /// log contains its marker.
    private OpenedLog open() throws IOException {
      for (ModelLog candidate : possibleStates) {
        long appliedIndex = candidate.marker().id().index();
        try {
          return SegmentedLog.open(files, LogFixture.IDENTITY, options, () -> appliedIndex);
        } catch (UnusableLogException e) {
          assertThat(e.reason()).as("seed %d: %s", seed, e).isEqualTo(Reason.GAP);
        }
      }
      throw new AssertionError("seed " + seed + ": no state of the store fits the log");
    }
  }
}
