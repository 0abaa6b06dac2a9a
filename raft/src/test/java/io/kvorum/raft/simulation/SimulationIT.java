package io.kvorum.raft.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.simulation.Profile.Preset;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A short version of `raft/sim`. `-Dkvorum.sim.seeds` sets the number of random scenarios, and
/// `-Dkvorum.seed` the seed from which they are derived.
class SimulationIT {
  private static final long SEEDS = Long.getLong("kvorum.sim.seeds", 40);
  private static final long BASE = Long.getLong("kvorum.seed", 1);
  private static final long STEPS = 20_000;

  /// Enough events to hit every coverage point, for all seeds tried so far.
  private static final long ENOUGH_EVENTS = 20_000_000;

  /// Seeds that have exposed bugs.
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

  @Test
  void randomScenarios_simulated_breakNoInvariantAndReachEverySituation() {
    Campaign campaign = new Campaign();

    campaign.run(BASE, seed -> Scenario.swarm(seed, STEPS), () -> campaign.seeds() < SEEDS);

    assertNothingFound(campaign);
    if (campaign.events() >= ENOUGH_EVENTS) {
      assertThat(campaign.coverage().neverSeen()).isEmpty();
    }
  }

  @Test
  @Tag("slow")
  void eachPreset_someSeeds_holdInvariants() {
    Campaign campaign = new Campaign();

    campaign.run(BASE, seed -> of(Preset.SLOW_DISK, seed), () -> campaign.seeds() < 20);
    campaign.run(BASE, seed -> of(Preset.PARTIAL_CONNECTIVITY, seed), () -> campaign.seeds() < 40);
    campaign.run(BASE, seed -> of(Preset.SHRINKING, seed), () -> campaign.seeds() < 80);
    campaign.run(BASE, seed -> of(Preset.LOST_SECTORS, seed), () -> campaign.seeds() < 100);
    campaign.run(BASE, seed -> of(Preset.HUNG_DISK, seed), () -> campaign.seeds() < 120);

    assertNothingFound(campaign);
  }

  @Test
  void seedsThatOnceFailed_runAgain_breakNoInvariant() {
    Campaign campaign = new Campaign();

    for (long seed : REGRESSIONS) {
      campaign.add(Simulation.run(Scenario.swarm(seed, STEPS)));
    }

    assertNothingFound(campaign);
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

  private static void assertNothingFound(Campaign campaign) {
    assertThat(campaign.failures().stream().map(Outcome::report)).isEmpty();
  }
}
