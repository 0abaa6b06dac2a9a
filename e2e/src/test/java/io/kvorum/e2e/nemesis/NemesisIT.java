package io.kvorum.e2e.nemesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.ServerKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs clusters under injected faults. `-Dkvorum.nemesis.runs` sets the number of runs,
/// `-Dkvorum.nemesis.seconds` the duration of each, and `-Dkvorum.seed` the first seed.
@Tag("slow")
class NemesisIT {
  private static final int RUNS = Integer.getInteger("kvorum.nemesis.runs", 1);
  private static final int SECONDS = Integer.getInteger("kvorum.nemesis.seconds", 20);

  /// A test of this length goes on until every kind of fault has occurred. How many faults fit into
  /// a run depends on how fast the members recover.
  private static final int SECONDS_FOR_ALL_FAULTS = 180;

  /// Added to the first run, which begins with two damages.
  private static final int SECONDS_FOR_DAMAGES = 25;

  private static final Set<FaultKind> TRANSIENT_FAULTS = FaultKind.select("transient");

  /// The directory of a failed run, with the members' output, is kept here.
  private final Path directory = Path.of(System.getProperty("java.io.tmpdir"));

  @Test
  void clustersUnderFaults_violateNoGuarantees() throws Exception {
    List<Report> reports = run(ServerKind.KVORUM, RUNS, SECONDS, damages());

    assertThat(reports.getFirst().healing().recoveries()).isNotEmpty();
  }

  @Test
  @Tag("full")
  void productionClusterUnderFaults_violatesNoGuarantees() throws Exception {
    var settings =
        new NemesisRun.Settings(
            ServerKind.KVORUM,
            3,
            Seeds.current(),
            Duration.ofSeconds(SECONDS_FOR_ALL_FAULTS),
            Profile.PRODUCTION,
            TRANSIENT_FAULTS);

    Report report = NemesisRun.run(settings, directory, new ArrayDeque<>(damages()));

    System.out.print(report.summary());
    assertNoViolations(report);
  }

  /// The checks must not report violations for a correct server.
  @Test
  @Tag("full")
  void etcdUnderFaults_passesAllChecks() throws Exception {
    OptionalProgram.ETCD.require();

    run(ServerKind.ETCD, 1, Math.min(SECONDS, 20), List.of());
  }

  /// Chooses a damage that calls for a repair, and one that calls for a replacement.
  private static List<FaultKind> damages() {
    SplittableRandom random = new SplittableRandom(Seeds.current());
    List<FaultKind> replacements =
        List.of(FaultKind.WIPE_DISK, FaultKind.ROLL_BACK_WRITES, FaultKind.FLIP_LOG_BIT);
    return List.of(
        random.nextBoolean() ? FaultKind.FLIP_DATABASE_BIT : FaultKind.ALTER_VALUE,
        replacements.get(random.nextInt(replacements.size())));
  }

  /// Alternates between three-member and five-member runs, and checks each.
  private List<Report> run(ServerKind kind, int runs, int seconds, List<FaultKind> damages)
      throws Exception {
    List<Report> reports = new ArrayList<>();
    Deque<FaultKind> upcoming = new ArrayDeque<>(damages);
    boolean needsAllFaults = runs * seconds >= SECONDS_FOR_ALL_FAULTS;
    for (int i = 0; i < runs || (needsAllFaults && !hasAllFaults(reports)); i++) {
      long seed = Seeds.current() + i;
      int members = i % 2 == 0 ? 3 : 5;
      Duration duration =
          Duration.ofSeconds(
              i == 0 && !damages.isEmpty() ? seconds + SECONDS_FOR_DAMAGES : seconds);
      Report report =
          NemesisRun.run(
              new NemesisRun.Settings(
                  kind, members, seed, duration, Profile.MINIMAL, TRANSIENT_FAULTS),
              directory,
              upcoming);
      System.out.print(report.summary());
      assertNoViolations(report);
      reports.add(report);
    }
    return reports;
  }

  private static boolean hasAllFaults(List<Report> reports) {
    Set<FaultKind> seen = EnumSet.noneOf(FaultKind.class);
    reports.forEach(report -> seen.addAll(report.faults().keySet()));
    return seen.containsAll(reports.getFirst().supportedFaults());
  }

  private static void assertNoViolations(Report report) {
    String name = "seed 0x%x".formatted(report.settings().seed());
    assertThat(report.violations()).as(name).isEmpty();
    assertThat(report.acknowledgedWrites()).as(name).isGreaterThan(100);
    assertThat(report.faults()).as(name).isNotEmpty();
    assertThat(report.calls().keySet())
        .as(name)
        .contains("range done", "serializable range done", "cas done", "delete done")
        .contains("grant done", "keep-alive done", "compact done", "watch events");
    if (report.settings().kind() == ServerKind.KVORUM) {
      assertThat(report.calls()).as(name).containsKey("defragment done");
    }
  }
}
