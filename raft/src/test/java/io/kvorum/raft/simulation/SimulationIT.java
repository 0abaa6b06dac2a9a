package io.kvorum.raft.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.simulation.Profile.Preset;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A short version of `raft/sim`. `-Dkvorum.sim.seeds` sets the number of random scenarios, and
/// `-Dkvorum.seed` the seed from which they are derived.
@Tag("slow")
class SimulationIT {
  private static final long SEEDS = Long.getLong("kvorum.sim.seeds", 40);
  private static final long BASE = Long.getLong("kvorum.seed", 1);
  private static final long STEPS = 20_000;

  /// Seeds that have exposed bugs, with the self-healing faults off.
  private static final List<Long> REGRESSIONS =
      List.of(
          0xb057a060c51b067eL, // a torn write over a clean close was reported as corruption
          0xaf6e66efdecb014eL, // the same in a full segment
          0xe20f8cec8a9f6bf3L, // a process survived a file crash until the liveness phase
          0x66ecc0dd90581c21L, // the liveness phase missed a change in an in-flight write
          0xfd1e93d2fd2ee0a0L, // the same, while the change was still in a core
          0xc005835b78f44607L, // a transfer requested earlier completed during the liveness phase
          0x37836006f854107bL, // a core was blamed for a change that it had replaced
          0xeb99a7122d56beddL); // a commit in a message of an earlier term was ignored

  /// The gate runs these seeds with `raft/sim` instead.
  @Test
  @Tag("full")
  void randomScenarios_violateNoInvariant() {
    SeedRunner seedRunner = new SeedRunner();

    seedRunner.run(BASE, seed -> Scenario.swarm(seed, STEPS), () -> seedRunner.seeds() < SEEDS);

    assertNoFailures(seedRunner);
  }

  /// The seeds are fixed, because a thousand random ones can miss the rarest points. The swarm
  /// alone hardly ever repairs a member whose log conflicts with the snapshot.
  @Test
  @Tag("full")
  void fixedScenarios_hitEveryCoveragePoint() {
    SeedRunner seedRunner = new SeedRunner();

    seedRunner.run(
        1,
        seed -> of(seed % 2 == 0 ? Preset.SWARM : Preset.SELF_HEALING, seed),
        () -> seedRunner.seeds() < 1_000 && !seedRunner.coverage().uncovered().isEmpty());

    assertNoFailures(seedRunner);
    assertThat(seedRunner.coverage().uncovered()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(
      names = {"SLOW_DISK", "PARTIAL_CONNECTIVITY", "SHRINKING", "LOST_SECTORS", "HUNG_DISK"})
  void eachPreset_violatesNoInvariant(Preset preset) {
    int seeds = Boolean.getBoolean("kvorum.exhaustive") ? 40 : 8;
    SeedRunner seedRunner = new SeedRunner();

    seedRunner.run(BASE, seed -> of(preset, seed), () -> seedRunner.seeds() < seeds);

    assertNoFailures(seedRunner);
  }

  @Test
  void selfHealingScenarios_replaceAndRepairWithoutAViolation() {
    SeedRunner seedRunner = new SeedRunner();

    seedRunner.run(BASE, seed -> of(Preset.SELF_HEALING, seed), () -> seedRunner.seeds() < 15);

    assertNoFailures(seedRunner);
    assertThat(seedRunner.coverage().uncovered())
        .doesNotContain(CoveragePoint.REPLACEMENT_PROMOTED, CoveragePoint.STATE_REPAIRED);
  }

  @Test
  void regressionSeeds_violateNoInvariant() {
    SeedRunner seedRunner = new SeedRunner();

    for (long seed : REGRESSIONS) {
      seedRunner.add(Simulation.run(withoutSelfHealing(seed)));
    }

    assertNoFailures(seedRunner);
  }

  @Test
  void seed_runTwice_hasTheSameTrace() {
    for (long seed = 1; seed <= 10; seed++) {
      Outcome first = Simulation.run(Scenario.swarm(seed, STEPS));
      Outcome second = Simulation.run(Scenario.swarm(seed, STEPS));

      assertThat(second.traceHash()).as("seed %d", seed).isEqualTo(first.traceHash());
      assertThat(second.events()).as("seed %d", seed).isEqualTo(first.events());
    }
  }

  private static Scenario of(Preset preset, long seed) {
    return new Scenario(
        seed, 0, preset, Set.of(), Scenario.MAX_VOTERS, CheckMode.EVERYTHING, STEPS);
  }

  private static Scenario withoutSelfHealing(long seed) {
    return new Scenario(
        seed,
        0,
        Preset.SWARM,
        Fault.SELF_HEALING,
        Scenario.MAX_VOTERS,
        CheckMode.EVERYTHING,
        STEPS);
  }

  private static void assertNoFailures(SeedRunner seedRunner) {
    assertThat(seedRunner.failures().stream().map(Outcome::report)).isEmpty();
  }
}
