package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CtlExitCodeTest {
  @AutoClose private final CtlFixture ctl = new CtlFixture();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1   | check perf
          1   | make-mirror n2:2379
          1   | downgrade cancel
          1   | lease borrow
          1   | get a --unlimited
          1   | get a --limit
          1   | get a --limit=many
          1   | get a --command-timeout=5
          4   | get a -w protobuf
          4   | get a --order=up
          4   | get a --min-mod-rev=3 --max-mod-rev=2
          128 | get
          128 | get a b c
          128 | get a b --prefix
          128 | get a --prefix --from-key
          128 | get a --keys-only --count-only -w fields
          128 | get a --count-only
          128 | get a --print-value-only -w json
          128 | get a --cacert=missing
          128 | get a --cacert=
          128 | get a --key=pom.xml
          128 | put a
          128 | put a b --ignore-value
          128 | put a b --lease=xyz
          128 | lease revoke xyz
          128 | member add n2
          128 | role grant-permission ops all a
          128 | elect office
          128 | watch
          128 | watch a --
          128 | watch a b --prefix
          128 | snapshot save missing/backup.db --data-dir=
          128 | console --listen=2379
          """)
  void invalidCommandLine_run_failsBeforeSendingAnything(int exitCode, String commandLine) {
    CtlFixture.CtlResult result = ctl.run(commandLine);

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(exitCode);
    assertThat(result.stderr()).startsWith("Error: ");
    assertThat(ctl.server.authorities()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          user add alice s3cret               | too many arguments
          get k --pasword=s3cret              | unknown option '--pasword'
          get k --pasword s3cret              | unknown option '--pasword'
          get k -ps3cret                      | unknown option '-p'
          make-mirror --dest-user=root:s3cret | unknown command 'make-mirror'
          """)
  void unmatchedArguments_reported_omitValues(String commandLine, String message) {
    assertThat(ctl.run(commandLine).stderr())
        .startsWith("Error: " + message + "\n")
        .doesNotContain("s3cret");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          histroy /app/                | 'history'
          hist                         | 'history'
          gte k                        | 'get'
          delete k                     | 'del'
          member lsit                  | 'list'
          user grantrole alice reader  | 'grant-role'
          --endpoint a:1 get k         | '--endpoints'
          get k --endpoint=a:1         | '--endpoints'
          get --prefx                  | '--prefix'
          get k -prefix                | '--prefix'
          put k --leese=1              | '--lease'
          undo k --dryrun              | '--dry-run'
          member add n --peer-url=u    | '--peer-urls'
          """)
  void misspelledName_reported_suggestsTheRightOne(String commandLine, String suggestion) {
    assertThat(ctl.run(commandLine).stderr()).contains("\nDid you mean " + suggestion + "?\n");
    assertThat(ctl.server.authorities()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          snapshot restore f --data-dir d | kvorum snapshot restore
          snapshot status f               | kvorum snapshot status
          restore k --to 3                | kvorum ctl rollback
          rollback k --rev 3              | use --to
          undo k --to 3                   | use --rev
          --rev 2 get k                   | Put --rev after the name of the command
          --keys lease timetolive 1       | Put --keys after the name of the command
          help member lsit                | Did you mean 'list'?
          """)
  void misplacedName_reported_saysWhereItBelongs(String commandLine, String hint) {
    assertThat(ctl.run(commandLine).stderr()).startsWith("Error: unknown ").contains(hint);
    assertThat(ctl.server.authorities()).isEmpty();
  }

  @Test
  void nameUnlikeAnyOther_reported_suggestsNothing() {
    assertThat(ctl.run("frobnicate").stderr().lines())
        .containsExactly(
            "Error: unknown command 'frobnicate'", "Run 'kvorum ctl --help' for usage.");
  }

  @ParameterizedTest
  @CsvSource({"1, get a", "2, lease list"})
  void serverError_received_isPrintedVerbatim(int exitCode, String commandLine) {
    String message = "etcdserver: permission denied";
    ctl.server.fail(KVGrpc.getRangeMethod(), Status.Code.PERMISSION_DENIED, message);
    ctl.server.fail(LeaseGrpc.getLeaseLeasesMethod(), Status.Code.PERMISSION_DENIED, message);

    assertThat(ctl.run(commandLine))
        .isEqualTo(
            new CtlFixture.CtlResult(exitCode, ByteString.EMPTY, "Error: " + message + "\n"));
  }

  @ParameterizedTest
  @CsvSource({"1, get a", "2, doctor", "2, 'doctor --endpoints=a:1,b:1'"})
  void anonymousCall_rejected_endsWithOneHint(int exitCode, String commandLine) {
    String message = "etcdserver: user name is empty";
    ctl.server.fail(KVGrpc.getRangeMethod(), Status.Code.INVALID_ARGUMENT, message);
    ctl.server.fail(AdminGrpc.getDoctorMethod(), Status.Code.INVALID_ARGUMENT, message);

    CtlFixture.CtlResult result = ctl.run(commandLine);

    assertThat(result.exitCode()).isEqualTo(exitCode);
    assertThat(result.stderr())
        .contains(": " + message + "\n")
        .containsOnlyOnce("--user root")
        .endsWith("'--user root'.\n");
  }

  @Test
  void wrongPassword_used_countsAsAConnectionFailure() {
    ctl.server.fail(
        AuthGrpc.getAuthenticateMethod(),
        Status.Code.INVALID_ARGUMENT,
        "etcdserver: authentication failed, invalid user ID or password");

    assertThat(ctl.run("get a --user=ann:wrong").exitCode()).isEqualTo(ExitCode.BAD_CONNECTION);
  }

  @Test
  void responseWithoutATable_printedAsTable_isUnsupported() {
    ctl.server.respond(KVGrpc.getRangeMethod(), "");

    assertThat(ctl.run("get a -w table").exitCode()).isEqualTo(ExitCode.UNSUPPORTED);
  }

  @Test
  void activeAlarm_healthChecked_isUnhealthy() {
    ctl.server.respond(KVGrpc.getRangeMethod(), "");
    ctl.server.respond(MaintenanceGrpc.getAlarmMethod(), "alarms { alarm: NOSPACE }");

    CtlFixture.CtlResult result = ctl.run("endpoint health");

    assertThat(result.exitCode()).isEqualTo(ExitCode.ERROR);
    assertThat(result.stderr()).contains("Active Alarm(s): NOSPACE");
  }

  @Test
  void watchOfCompactedRevision_started_isInterrupted() {
    ctl.server.handleStream(
        WatchGrpc.getWatchMethod(),
        (request, responses) -> {
          WatchResponse.Builder response =
              WatchResponse.newBuilder().setWatchId(request.getCreateRequest().getWatchId());
          responses.onNext(response.setCreated(true).build());
          responses.onNext(
              response.setCreated(false).setCanceled(true).setCompactRevision(9).build());
        });

    assertThat(ctl.run("watch a --rev=3").exitCode()).isEqualTo(ExitCode.INTERRUPTED);
  }

  @Test
  void terminal_snapshotFails_erasesTheProgressBar(@TempDir Path directory) {
    ctl.server.respond(MaintenanceGrpc.getSnapshotMethod(), "blob: 'truncated'");

    CtlFixture.CtlResult result =
        ctl.onTerminal().run("snapshot save '" + directory.resolve("backup.db") + "'");

    assertThat(result.stdout().toStringUtf8()).startsWith("\rSaving [").endsWith(" \r");
  }

  @Test
  void snapshotWithoutChecksum_saved_leavesNoFile(@TempDir Path directory) {
    ctl.server.respond(MaintenanceGrpc.getSnapshotMethod(), "blob: 'truncated'");

    CtlFixture.CtlResult result = ctl.run("snapshot save '" + directory.resolve("backup.db") + "'");

    assertThat(result.exitCode()).as(result.stderr()).isEqualTo(ExitCode.INTERRUPTED);
    assertThat(directory).isEmptyDirectory();
  }
}
