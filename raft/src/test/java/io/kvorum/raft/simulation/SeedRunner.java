package io.kvorum.raft.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;

/// Runs scenarios sequentially and aggregates their results.
final class SeedRunner {
  private static final int MAX_FAILURES = 20;

  private final Coverage coverage = new Coverage();
  private final List<Outcome> failures = new ArrayList<>();
  private long seeds;
  private long selfHealedSeeds;
  private long events;
  private long traceHash;
  private final int maxFailures;

  SeedRunner() {
    this(MAX_FAILURES);
  }

  /// @param maxFailures the number of failures after which to stop
  SeedRunner(int maxFailures) {
    this.maxFailures = maxFailures;
  }

  /// Runs new seeds, which are derived from `base`, as long as `shouldContinue` returns true.
  void run(long base, LongFunction<Scenario> scenarios, BooleanSupplier shouldContinue) {
    while (shouldContinue.getAsBoolean() && failures.size() < maxFailures) {
      add(Simulation.run(scenarios.apply(LogImage.mix(base, seeds + 1))));
    }
  }

  void add(Outcome outcome) {
    seeds++;
    if (outcome.coverage().of(CoveragePoint.VOTER_REPLACED) > 0
        || outcome.coverage().of(CoveragePoint.STATE_REPAIRED) > 0) {
      selfHealedSeeds++;
    }
    events += outcome.events();
    traceHash = LogImage.mix(traceHash, outcome.traceHash());
    coverage.add(outcome.coverage());
    if (outcome.failure().isPresent()) {
      failures.add(outcome);
    }
  }

  Coverage coverage() {
    return coverage;
  }

  List<Outcome> failures() {
    return List.copyOf(failures);
  }

  long seeds() {
    return seeds;
  }

  /// The number of seeds in which a voter was replaced or a member was repaired.
  long selfHealedSeeds() {
    return selfHealedSeeds;
  }

  /// Equal for two runs with the same seeds, in any JVM (raft-I23).
  long traceHash() {
    return traceHash;
  }

  long events() {
    return events;
  }
}
