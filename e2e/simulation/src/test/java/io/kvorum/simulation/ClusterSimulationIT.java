package io.kvorum.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs fixed seeds, so that a failure is caused by a change and not by luck.
@Tag("slow")
class ClusterSimulationIT {
  private static final boolean IS_EXHAUSTIVE = Boolean.getBoolean("kvorum.exhaustive");
  private static final int SEEDS = IS_EXHAUSTIVE ? 6 : 2;
  private static final String OPERATOR_SEEDS = IS_EXHAUSTIVE ? "5" : "2";

  /// This seed has three members. The next has authentication, and grows from one member.
  private static final int FIRST_SEED = 113;

  @TempDir Path directory;

  /// The last seed runs in a JVM that the others have used, and then in a fresh one.
  @Test
  void seeds_run_violateNothingAndReplayExactly() throws Exception {
    String traceAfterOthers =
        lastTrace("--base", String.valueOf(FIRST_SEED), "--seeds", String.valueOf(SEEDS));

    assertThat(lastTrace("--base", String.valueOf(FIRST_SEED + SEEDS - 1), "--seeds", "1"))
        .isEqualTo(traceAfterOthers);
  }

  @Test
  @Tag("full")
  void standbySeeds_run_violateNothing() throws Exception {
    assertThat(lastTrace("--standby", "--seeds", "2")).isNotEmpty();
  }

  @Test
  void operatorSeeds_run_violateNothing() throws Exception {
    assertThat(lastTrace("--promotion", "--seeds", OPERATOR_SEEDS)).isNotEmpty();
    assertThat(lastTrace("--in-place", "--seeds", OPERATOR_SEEDS)).isNotEmpty();
    assertThat(lastTrace("--archive", "--seeds", OPERATOR_SEEDS)).isNotEmpty();
  }

  @Test
  @Tag("full")
  void overloadSeeds_run_keepWatchersCurrent() throws Exception {
    assertThat(lastTrace("--overload", "--seeds", "8")).isNotEmpty();
  }

  @Test
  void threeAndFiveMembers_eachRequest_takesTheFewestRoundTripsAndSyncs() throws Exception {
    assertThat(lastTrace("--round-trips", "--seeds", "2")).isNotEmpty();
  }

  @Test
  void membersStoppedAndKilled_requestsToTheOthers_neitherFailNorApplyTwice() throws Exception {
    assertThat(lastTrace("--restarts", "--seeds", IS_EXHAUSTIVE ? "30" : "2")).isNotEmpty();
  }

  @Test
  void peersReplacedWhileAMemberIsDown_memberReturns_electsOneUnlessAWriteWouldBeLost()
      throws Exception {
    assertThat(lastTrace("--absence", "--seeds", IS_EXHAUSTIVE ? "30" : "3")).isNotEmpty();
  }

  /// Four consecutive seeds have one obstacle each.
  @Test
  void followerIsAway_returnsToAnObstacle_catchesUpByTheCheapestWay() throws Exception {
    assertThat(lastTrace("--catch-up", "--seeds", IS_EXHAUSTIVE ? "40" : "4")).isNotEmpty();
  }

  private String lastTrace(String... arguments) throws IOException, InterruptedException {
    Path log = directory.resolve("log");
    Process runner =
        Sim.command(directory, List.of(arguments))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      int status = runner.waitFor();
      String output = Files.readString(log, UTF_8);
      assertThat(status).as(output).isZero();
      return output.substring(output.lastIndexOf("last trace")).strip();
    } finally {
      runner.destroyForcibly();
    }
  }
}
