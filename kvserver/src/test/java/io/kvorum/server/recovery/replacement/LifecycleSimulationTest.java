package io.kvorum.server.recovery.replacement;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.recovery.replacement.LifecycleSimulation.Event;
import io.kvorum.server.recovery.replacement.LifecycleSimulation.Fix;
import io.kvorum.server.recovery.replacement.SimulatedOperator.Action;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs the lifecycle simulator. `-Dlifecycle.seeds=N` sets the number of seeds, and
/// `-Dlifecycle.seed=N` prints the timeline of one.
@Tag("slow")
@Timeout(value = 1, unit = TimeUnit.HOURS)
class LifecycleSimulationTest {
  private static final Set<Action> ALL = EnumSet.allOf(Action.class);

  private final Map<Event, Long> counts = new EnumMap<>(Event.class);

  @Test
  void anyOperator_actsOnAnyMembers_noOracleIsViolated() {
    Long seed = Long.getLong("lifecycle.seed");
    if (seed != null) {
      new LifecycleSimulation(seed, Set.of(), counts).withTimeline(System.out::println).run(ALL);
      return;
    }
    long seeds =
        Long.getLong("lifecycle.seeds", Boolean.getBoolean("kvorum.exhaustive") ? 100_000 : 2_000);

    assertThat(violations(seeds, Set.of(), ALL).limit(20)).isEmpty();

    System.out.println(seeds + " seeds: " + counts);
    // An undecided dispute occurs a few times in 100,000 seeds.
    assertThat(counts.keySet())
        .containsAll(EnumSet.complementOf(EnumSet.of(Event.UNDECIDED_DISPUTE)));
  }

  @ParameterizedTest
  @CsvSource({
    "INCARNATIONS, WIPE REATTACH, 3", // the real disks return to a cluster that was formed by
    // mistake
    "INCARNATIONS, RESTORE, 2", // an old directory vetoes the restored ones
    "CONFIRMING_PEERS, DIVERGE COMPACT, 3", // a diverged leader and its copy win the vote
    "FORK_DETECTION, SNAPSHOT_VOLUME ROLL_BACK COMPACT, 1",
    "APPLIED_BY_PEERS, SNAPSHOT_VOLUME ROLL_BACK PARTITION, 4",
    "BOOT_IDS, SNAPSHOT_VOLUME ROLL_BACK PARTITION, 4",
    "ABSTENTION, SNAPSHOT_VOLUME ROLL_BACK PARTITION, 4"
  })
  void revertedFix_simulated_isFound(Fix fix, String actionNames, int oracle) {
    Set<Action> actions = EnumSet.of(Action.KILL);
    Stream.of(actionNames.split(" ", -1)).map(Action::valueOf).forEach(actions::add);

    Optional<String> found =
        violations(20_000, Set.of(fix), actions)
            .filter(violation -> violation.contains("oracle " + oracle))
            .findFirst();

    assertThat(found).isPresent();
    System.out.println("without " + fix + ", " + found.orElseThrow());
  }

  private Stream<String> violations(long seeds, Set<Fix> reverted, Set<Action> actions) {
    return LongStream.range(0, seeds)
        .boxed()
        .flatMap(seed -> {
          try {
            new LifecycleSimulation(seed, reverted, counts).run(actions);
            return Stream.empty();
          } catch (LifecycleOracles.Violation violation) {
            return Stream.of("seed " + seed + ": " + violation.getMessage() + "\n");
          }
        });
  }
}
