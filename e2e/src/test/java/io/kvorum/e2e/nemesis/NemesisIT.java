package io.kvorum.e2e.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.e2e.EtcdBinaries;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs clusters under injected faults. `-Dkvorum.nemesis.runs` sets the number of runs,
/// `-Dkvorum.nemesis.seconds` the duration of each, and `-Dkvorum.seed` the first seed.
@Tag("soak")
class NemesisIT {
  private static final int RUNS = Integer.getInteger("kvorum.nemesis.runs", 1);
  private static final int SECONDS = Integer.getInteger("kvorum.nemesis.seconds", 20);

  /// Long enough for every kind of fault to occur, with any seed.
  private static final int SECONDS_FOR_ALL_FAULTS = 180;

  /// The directory of a failed run, with the members' output, is kept here.
  private final Path directory = Path.of(System.getProperty("java.io.tmpdir"));

  @Test
  void clustersUnderFaults_violateNoGuarantees() throws Exception {
    assertNoViolations(run(ServerKind.KVORUM, RUNS, SECONDS));
  }

  /// The checks must not report violations for a correct server.
  @Test
  void etcdUnderFaults_passesAllChecks() throws Exception {
    assumeTrue(EtcdBinaries.find("etcd").isPresent(), EtcdBinaries.SKIP_REASON);

    assertNoViolations(run(ServerKind.ETCD, 1, Math.min(SECONDS, 20)));
  }

  /// Alternates between three-member and five-member runs.
  private List<Report> run(ServerKind kind, int runs, int seconds) throws Exception {
    List<Report> reports = new ArrayList<>();
    Deque<FaultKind> upcoming = new ArrayDeque<>();
    for (int i = 0; i < runs; i++) {
      long seed = Seeds.current() + i;
      int members = i % 2 == 0 ? 3 : 5;
      Duration duration = Duration.ofSeconds(seconds);
      Report report =
          NemesisRun.run(
              new NemesisRun.Settings(kind, members, seed, duration, false), directory, upcoming);
      System.out.print(report.summary());
      reports.add(report);
    }
    return reports;
  }

  private static void assertNoViolations(List<Report> reports) {
    Set<FaultKind> seen = EnumSet.noneOf(FaultKind.class);
    for (Report report : reports) {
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
      seen.addAll(report.faults().keySet());
    }
    Report first = reports.getFirst();
    if (reports.size() * first.settings().duration().toSeconds() >= SECONDS_FOR_ALL_FAULTS) {
      assertThat(seen).containsAll(first.supportedFaults());
    }
  }
}
