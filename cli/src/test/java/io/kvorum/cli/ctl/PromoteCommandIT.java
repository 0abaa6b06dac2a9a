package io.kvorum.cli.ctl;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.ctl.CtlFixture.CtlResult;
import io.kvorum.cli.features.Features;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.replica.state.RevisionBump;
import io.kvorum.server.RunningMember;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs `kvorum promote` against a real standby, and checks what it claims to have done.
@Tag("slow")
class PromoteCommandIT {
  private final long startMillis = System.currentTimeMillis();
  @TempDir private Path directory;
  private final CtlFixture ctl = new CtlFixture();
  private RunningMember source;
  private RunningMember standby;
  private RpcClient primary;
  private RpcClient copy;

  @BeforeEach
  void start() throws Exception {
    source = new RunningMember(directory.resolve("source"));
    primary = RpcClient.of(source.endpoint());
    var _ = primary.kv().put("copied", "1").join();
    standby =
        new RunningMember(
            directory.resolve("standby"),
            builder -> builder.features(Features.ALL).set("standby-of", source.endpoint()));
    copy = RpcClient.of(standby.endpoint());
    eventually(() -> assertThat(copy.kv().get("copied").join().getCount()).isOne());
    ctl.connectedTo(standby.endpoint()).environment.put("ETCDCTL_COMMAND_TIMEOUT", "1m");
  }

  @AfterEach
  void stop() {
    ctl.close();
    copy.close();
    primary.close();
    standby.close();
    source.close();
  }

  private void restartStandby(String standbyOf) throws Exception {
    standby.stop();
    standby.launch(builder -> builder.set("standby-of", standbyOf));
    standby.server();
  }

  @Test
  void cutoverThatCannotRun_promoted_isRefusedBeforeTheFence() throws Exception {
    Path notExecutable = Files.createFile(directory.resolve("cutover"));

    for (String command :
        List.of("./missing", "no-such-program", notExecutable + "", "true(", "")) {
      CtlResult result = ctl.run("promote --cutover=" + command);

      assertThat(result.stderr()).as(command).contains("--cutover");
      assertThat(primary.maintenance().alarms().join().getAlarmsList()).as(command).isEmpty();
    }
  }

  @Test
  void standbyForcedInADrill_promotedAgain_saysThatThisRunDidNothing() {
    var force =
        PromoteRequest.newBuilder().setAction(PromoteRequest.Action.FORCE).setRevisionBump(1_000);
    var _ = copy.calls().write(StandbyGrpc.getPromoteMethod(), force.build()).join();

    CtlResult result = ctl.run("promote --cutover=true");

    assertThat(result.exitCode()).isEqualTo(ExitCode.ALREADY_DONE);
    assertThat(result.stdout()).isEmpty();
    assertThat(result.stderr()).contains("already done", "--force", "after revision 2");
  }

  @Test
  @Tag("full")
  void fenceLiftedAndStandbyCutOff_lateChangesDiscarded_reusesNoRevision() throws Exception {
    assertThat(ctl.run("promote --cutover=false").stderr()).contains("stays fenced");
    restartStandby("127.0.0.1:1");
    var fence = primary.maintenance().alarms().join().getAlarms(0);
    var _ = primary.maintenance().disarm(fence).join();
    long lost = primary.kv().put("lost", "2").join().getHeader().getRevision();

    CtlResult result = ctl.run("promote --cutover=true --discard-late-changes");

    assertThat(copy.kv().put("new", "3").join().getHeader().getRevision()).isGreaterThan(lost);
    assertThatThrownBy(() -> copy.kv().get(Get.of("lost").revision(lost)).join())
        .hasMessageContaining("compacted");
    assertThat(result.exitCode()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertPromotedAtTheFloor(result);
    assertThat(result.stderr()).contains("not verified", "after revision 2");
  }

  @Test
  @Tag("full")
  void sourceLostAndFlagRemoved_forced_namesARemedyThatWorks() throws Exception {
    source.stop();
    restartStandby("");

    CtlResult refusal = ctl.run("promote --force");

    assertThat(refusal.exitCode()).isEqualTo(ExitCode.ERROR);
    assertThat(refusal.stderr()).contains("restart every member of the standby with");
    restartStandby("lost-site.invalid:2379");
    CtlResult result = ctl.run("promote --force");
    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.NOT_VERIFIED);
    assertPromotedAtTheFloor(result);
  }

  private void assertPromotedAtTheFloor(CtlResult result) {
    String revision =
        result.stdout().toStringUtf8().replaceFirst("^promoted revision=(\\d+)\n$", "$1");
    assertThat(Long.parseLong(revision))
        .isBetween(RevisionBump.floor(startMillis), RevisionBump.floor(System.currentTimeMillis()));
  }

  @Test
  @Tag("full")
  void eachStep_repeated_succeedsOnlyTheFirstTime() {
    assertThat(ctl.run("promote --cutover=false").stderr()).contains("stays fenced");

    assertThat(ctl.run("promote --abort").output()).isEqualTo("aborted\n");
    assertThat(ctl.run("promote --abort").exitCode()).isEqualTo(ExitCode.ALREADY_DONE);
    assertThat(ctl.run("promote --cutover=true").output()).isEqualTo("promoted revision=2\n");
    CtlResult repeated = ctl.run("promote --cutover=true");
    assertThat(repeated.exitCode()).isEqualTo(ExitCode.ALREADY_DONE);
    assertThat(repeated.stderr()).contains("confirmed");
  }
}
