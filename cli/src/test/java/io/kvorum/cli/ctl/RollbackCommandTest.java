package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.FakeServer;
import io.kvorum.cli.ctl.CtlFixture.CtlResult;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.etcd.AuthGrpc;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RollbackCommandTest {
  private static final String ROLLBACK = "rollback --prefix /app/ --to 10m";
  private static final String PREVIEW =
      """
      header { revision: 23 } to { revision: 17 } base_revision: 23
      actions { key: "/app/a" kind: RESTORE }
      actions { key: "/app/lock" result: SKIPPED_LEASED }
      actions { key: "/app/new" kind: DELETE last_change { cause: REQUEST principal: "bob" } }
      summary { state: COMPLETE restored: 299 deleted: 1 skipped_leased: 1 }
      """;

  private final CtlFixture ctl = new CtlFixture();

  @BeforeEach
  void stubSuccess() {
    ctl.server.respond(AdminGrpc.getRevisionsMethod(), "revisions { revision: 17 }");
    endWith("summary { state: COMPLETE restored: 300 } written_revisions: [24, 25, 26, 30]");
  }

  @AfterEach
  void close() {
    ctl.close();
  }

  private static RollbackResponse response(String text) {
    return (RollbackResponse) FakeServer.proto(RollbackResponse.newBuilder(), text);
  }

  private void onRun(Consumer<StreamObserver<RollbackResponse>> run) {
    ctl.server.handleStream(
        AdminGrpc.getRollbackMethod(),
        (request, responses) -> {
          if (request.getDryRun()) {
            responses.onNext(response(PREVIEW));
            responses.onCompleted();
          } else {
            run.accept(responses);
          }
        });
  }

  private void endWith(String lastResponse) {
    onRun(responses -> {
      responses.onNext(response(lastResponse));
      responses.onCompleted();
    });
  }

  private List<RollbackRequest> runs() {
    return ctl.server.requests(RollbackRequest.class).stream()
        .filter(request -> !request.getDryRun())
        .toList();
  }

  @Test
  void preview_confirmed_runsWithItsRevisions() {
    String output = ctl.onTerminal().withStdin("y\n").run(ROLLBACK).output();

    assertThat(output)
        .containsSubsequence(
            "changes 300 keys: it deletes 1, overwrites 0, and restores 299.",
            "not atomic",
            "delete",
            "/app/new",
            "bob",
            "/app/a",
            "298 more",
            "skip (leased)  /app/lock",
            "Rolled back 300 keys",
            "kvorum ctl undo --rev 24..26,30 --prefix /app/\n");
    assertThat(runs())
        .extracting(run -> run.getTo().getRevision() + " from " + run.getBaseRevision())
        .containsExactly("17 from 23");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "n\n", "yesterday\n"})
  void preview_notConfirmed_writesNothing(String answer) {
    assertThat(ctl.onTerminal().withStdin(answer).run(ROLLBACK).exitCode())
        .isEqualTo(ExitCode.ERROR);
    assertThat(runs()).isEmpty();
  }

  @Test
  void noTerminal_withoutYes_refuses() {
    assertThat(ctl.withStdin("y\n").run(ROLLBACK).exitCode()).isEqualTo(ExitCode.INVALID_INPUT);
    assertThat(runs()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rollback --to 17",
        "rollback --prefix /app/",
        "rollback --to 17 --author \"\"",
        "rollback --to 17 --prefix",
        "rollback --to 17 --author bob --from-key",
        "rollback --to 17 a b --prefix",
        "rollback --to 17 a b c",
        "undo",
        "undo --rev 1",
        "undo --rev 9..8",
        "undo --rev 9,8",
        "undo --rev 2,4..999999999"
      })
  void vagueOrInvalidArguments_run_sendNoRollback(String commandLine) {
    assertThat(ctl.run(commandLine + " --yes").exitCode()).isEqualTo(ExitCode.BAD_ARGUMENTS);
    assertThat(ctl.server.requests(RollbackRequest.class)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "a c", "--from-key a", "--prefix ''", "--prefix -- -a", "-- + -a"})
  void keysSelected_rolledBack_undoCommandSelectsTheSameKeys(String keys) {
    assertThat(ctl.onTerminal().withStdin("y\n").run("rollback --to 17 " + keys).output())
        .endsWith("kvorum ctl undo --rev 24..26,30 " + keys + "\n");
  }

  @ParameterizedTest
  @CsvSource({
    "undo /app/color 3, use --rev",
    "undo /app/color 3..5, use --rev",
    "rollback /app/color 10m --to 2, use --to",
    "rollback /app/color 14:05, use --to",
    "history /app/color 3, use --since",
    "diff /app/color 3 --since 2, use --since",
    "search blue /app/color 3, use --rev",
    "undo /app/color /db/url --yes, --yes is not allowed",
    "rollback /app/color /db/url --to 2 --yes, --yes is not allowed",
    "undo --rev 4 --rev 5 --yes, --rev can be given only once",
    "undo --rev 4 --author ann --author bob --yes, --author can be given only once",
    "rollback a --to 4 --to 5 --yes, --to can be given only once",
    "rollback --to 4 --namespace a --namespace b --yes, --namespace can be given only once"
  })
  void likelySlip_run_isRefusedBeforeSendingAnything(String commandLine, String message) {
    CtlResult result = ctl.run(commandLine);

    assertThat(result.exitCode()).isEqualTo(ExitCode.BAD_ARGUMENTS);
    assertThat(result.stderr()).contains(message);
    assertThat(ctl.server.authorities()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"100 200", "a c --yes", "--glob a --glob b", "a -w json -w simple"})
  void lookalikeOfASlip_previewed_isAccepted(String arguments) {
    assertThat(ctl.run("rollback --to 17 --dry-run " + arguments).output()).contains("300 keys");
  }

  @ParameterizedTest
  @CsvSource({"/app/, add --prefix", "/app/*, use --glob '/app/*'"})
  void singleKey_hasNothingToRollBack_suggestsAWiderSelection(String key, String hint) {
    ctl.server.respond(AdminGrpc.getRollbackMethod(), "summary { state: COMPLETE }");

    assertThat(ctl.run("rollback --to 2 --yes " + key).stderr()).contains(hint);
  }

  @Test
  void preview_printed_saysWhoseChangesAreSelected() {
    assertThat(ctl.run("undo --rev 18..23 --dry-run").output())
        .startsWith("Undoing all users' changes to the whole store in revisions 18..23 ");
    assertThat(ctl.run("rollback a --to 17 --author bob --dry-run").output())
        .startsWith("Rolling back bob's changes to a to revision 17 ");
  }

  @Test
  void dryRun_withYes_writesNothing() {
    assertThat(ctl.run(ROLLBACK + " --dry-run --yes").output()).contains("changes 300 keys");
    assertThat(runs()).isEmpty();
  }

  @Test
  void runningRollback_memberFails_isNotRetriedAndSaysHowToResume() {
    ctl.server.respond(AuthGrpc.getAuthenticateMethod(), "token: 't'");
    onRun(responses -> {
      responses.onNext(response("summary { restored: 128 } written_revisions: 25"));
      responses.onError(Status.UNAVAILABLE.asException());
    });

    CtlResult result =
        ctl.run("--endpoints a:1,b:1 " + ROLLBACK + " --yes --include-leased --user ann:secret");

    assertThat(result.exitCode()).isEqualTo(ExitCode.INTERRUPTED);
    assertThat(result.stdout().toStringUtf8())
        .contains(
            "at least 128 of 300 keys",
            " undo --rev 25 --include-leased --prefix /app/",
            "To resume:\n  kvorum ctl --endpoints=a:1,b:1 --user=ann rollback --to 17 --include-leased --prefix /app/\n")
        .doesNotContain("secret");
    assertThat(runs()).hasSize(1);
  }

  @Test
  void runningRollback_signaled_saysHowToResume() {
    onRun(_ -> ctl.signal.complete(null));

    CtlResult result = ctl.run(ROLLBACK + " --yes");

    assertThat(result.exitCode()).isEqualTo(ExitCode.INTERRUPTED);
    assertThat(result.stdout().toStringUtf8()).contains("--to 17 --prefix /app/\n");
  }

  @Test
  void keyChangedAfterThePreview_rolledBack_isListedAndFails() {
    endWith(
        "actions { key: '/app/b' result: CONFLICT } summary { state: COMPLETE restored: 299 conflicts: 1 }");

    CtlResult result = ctl.run(ROLLBACK + " --yes");

    assertThat(result.exitCode()).isEqualTo(ExitCode.ERROR);
    assertThat(result.stdout().toStringUtf8())
        .contains("/app/b", "299 of 300 keys", "--to 17 --prefix /app/\n");
  }

  @Test
  void runningRollback_compacted_reportsWhatWasDone() {
    endWith("to { revision: 17 } summary { state: COMPACTED restored: 128 }");

    CtlResult result = ctl.run(ROLLBACK + " --yes");

    assertThat(result.exitCode()).isEqualTo(ExitCode.ERROR);
    assertThat(result.stdout().toStringUtf8()).contains("128 of 300 keys");
    assertThat(result.stderr()).contains("revision 17 is no longer kept");
  }
}
