package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.FakeServer;
import io.kvorum.cli.ctl.CtlFixture.CtlResult;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyResponse;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that a command does not take credit for what another run, or another member, has done.
class UnverifiedWorkTest {
  private final CtlFixture ctl = new CtlFixture();

  @AfterEach
  void close() {
    ctl.close();
  }

  /// Makes the standby report each status in turn, and then repeat the last.
  private void scriptStandby(String... statuses) {
    Queue<String> script = new ArrayDeque<>(List.of(statuses));
    ctl.server.respond(StandbyGrpc.getPromoteMethod(), "");
    ctl.server.handle(
        StandbyGrpc.getStatusMethod(),
        _ -> {
          String status = script.size() > 1 ? script.remove() : script.element();
          return (StandbyResponse)
              FakeServer.proto(StandbyResponse.newBuilder(), "status { " + status + " }");
        });
  }

  private static void assertAlreadyDone(CtlResult result) {
    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.ALREADY_DONE);
    assertThat(result.stdout()).isEmpty();
    assertThat(result.stderr()).contains("already done: ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--cutover=true", "--dry-run", "--force", "--accept-users"})
  void promotedCluster_promotedAgain_isAlreadyDone(String flag) {
    scriptStandby("phase: PROMOTED");

    assertAlreadyDone(ctl.run("promote " + flag));
  }

  @ParameterizedTest
  @ValueSource(strings = {"--abort", "--accept-users"})
  void followingStandby_hasNothingToAbortOrAccept_isAlreadyDone(String flag) {
    scriptStandby("phase: FOLLOWING");

    assertAlreadyDone(ctl.run("promote " + flag));
  }

  @Test
  void dryRun_anotherRunPromotesMeanwhile_isAlreadyDone() {
    scriptStandby("phase: FOLLOWING", "phase: PROMOTED verification_pending: true");

    assertAlreadyDone(ctl.run("promote --dry-run"));
  }

  @Test
  void plannedPromotion_anotherRunPromotesBeforeTheCutover_isAlreadyDone() {
    scriptStandby("phase: FOLLOWING", "phase: FOLLOWING", "phase: PROMOTED");

    assertAlreadyDone(ctl.run("promote --cutover=true"));
  }

  @Test
  void plannedPromotion_anotherRunForcesDuringTheCutover_isNotVerified() {
    scriptStandby(
        "phase: FOLLOWING",
        "phase: FOLLOWING",
        "phase: DRAINED",
        "phase: PROMOTED promotion { action: FORCE source_revision: 21 }");

    CtlResult result = ctl.onTerminal().withStdin("yes\n").run("promote");

    assertThat(result.exitCode()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertThat(result.stderr()).contains("not verified: ", "after revision 21");
  }

  @Test
  void standbyDrainedByAnEarlierRun_lateChangesDiscarded_saysThatItWasNotCompared() {
    scriptStandby("phase: DRAINED revision: 21");

    CtlResult result = ctl.onTerminal().withStdin("no\n").run("promote --discard-late-changes");

    assertThat(result.stderr()).contains("revision 21; this run has not compared it");
  }

  /// Every client URL leads to member 5, which is named n1.
  private CtlResult purge(String response, long leader, String otherMembers) {
    ctl.server.respond(
        AdminGrpc.getRevisionsMethod(),
        "header { member_id: 5 } current { revision: 17 } compact_revision: 17");
    ctl.server.respond(AdminGrpc.getPurgeMethod(), "header { member_id: 5 } " + response);
    ctl.server.respond(MaintenanceGrpc.getStatusMethod(), "leader: " + leader);
    ctl.server.respond(
        ClusterGrpc.getMemberListMethod(),
        "members { ID: 5 name: 'n1' clientURLs: 'http://localhost:2379' } " + otherMembers);
    return ctl.run("purge 17 --yes --allow-archive-gap");
  }

  @Test
  void twoMembersAdvertiseOneUrl_purged_theOtherIsNotVerified() {
    CtlResult result =
        purge(
            "erased: true", 5, "members { ID: 6 name: 'n2' clientURLs: 'http://localhost:2379' }");

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertThat(result.stderr()).contains("not verified: the data may still be in the files of n2;");
    assertThat(ctl.server.requests(PurgeRequest.class))
        .filteredOn(PurgeRequest::getErase)
        .hasSize(1);
  }

  @Test
  void leaderListedLast_purged_isAskedFirst() {
    CtlResult result = purge("", 6, "members { ID: 6 name: 'n2' }");

    assertThat(result.stderr()).contains("the files of n2, n1;");
  }

  @Test
  void memberOfAnOlderVersion_purged_isNotVerified() {
    CtlResult result = purge("", 5, "");

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertThat(result.stderr()).contains("does not erase the log", "the files of n1;");
  }

  @ParameterizedTest
  @ValueSource(strings = {"archive {}", "archive { error: 'unreachable' }"})
  void noMemberHasWrittenABase_purged_isNotVerified(String archive) {
    CtlResult result = purge("erased: true " + archive, 5, "");

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertThat(result.stderr()).contains("not verified: the archive may lack a base");
  }
}
