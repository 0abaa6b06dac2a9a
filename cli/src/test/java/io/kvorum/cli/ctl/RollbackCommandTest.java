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
import org.junit.jupiter.params.provider.ValueSource;

class RollbackCommandTest {
  private static final String ROLLBACK = "rollback --prefix /app/ --to 10m";
  private static final String PREVIEW =
      """
      to { revision: 17 } base_revision: 23
      actions { key: "/app/a" kind: RESTORE }
      actions { key: "/app/lock" result: SKIPPED_LEASED }
      summary { state: COMPLETE restored: 300 skipped_leased: 1 }
      """;

  private final CtlFixture ctl = new CtlFixture();

  @BeforeEach
  void stubSuccess() {
    ctl.server.respond(AdminGrpc.getRevisionsMethod(), "");
    endWith("summary { state: COMPLETE restored: 300 }");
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
    onRun(
        responses -> {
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
            "skip (leased)  /app/lock",
            "299 more",
            "changes 300 keys",
            "not atomic",
            "Rolled back 300 keys",
            "kvorum ctl rollback --prefix /app/ --to 23\n");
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

  @Test
  void dryRun_withYes_writesNothing() {
    assertThat(ctl.run(ROLLBACK + " --dry-run --yes").output()).contains("changes 300 keys");
    assertThat(runs()).isEmpty();
  }

  @Test
  void runningRollback_memberFails_isNotRetriedAndSaysHowToResume() {
    ctl.server.respond(AuthGrpc.getAuthenticateMethod(), "token: 't'");
    onRun(
        responses -> {
          responses.onNext(response("summary { restored: 128 }"));
          responses.onError(Status.UNAVAILABLE.asException());
        });

    CtlResult result =
        ctl.run("--endpoints a:1,b:1 " + ROLLBACK + " --yes --include-leased --user ann:secret");

    assertThat(result.exitCode()).isEqualTo(ExitCode.INTERRUPTED);
    assertThat(result.stdout().toStringUtf8())
        .contains(
            "at least 128 of 300 keys",
            "To resume:\n  kvorum ctl --endpoints=a:1,b:1 --user=ann rollback --prefix /app/ --to 17 --include-leased\n")
        .doesNotContain("secret");
    assertThat(runs()).hasSize(1);
  }

  @Test
  void runningRollback_signaled_saysHowToResume() {
    onRun(_ -> ctl.signal.complete(null));

    CtlResult result = ctl.run(ROLLBACK + " --yes");

    assertThat(result.exitCode()).isEqualTo(ExitCode.INTERRUPTED);
    assertThat(result.stdout().toStringUtf8()).contains("--to 17\n", "--to 23\n");
  }

  @Test
  void keyChangedAfterThePreview_rolledBack_isListedAndFails() {
    endWith(
        "actions { key: '/app/b' result: CONFLICT } summary { state: COMPLETE restored: 299 conflicts: 1 }");

    CtlResult result = ctl.run(ROLLBACK + " --yes");

    assertThat(result.exitCode()).isEqualTo(ExitCode.ERROR);
    assertThat(result.stdout().toStringUtf8()).contains("/app/b", "299 of 300 keys", "--to 17\n");
  }

  @Test
  void runningRollback_compacted_reportsWhatWasDone() {
    endWith("summary { state: COMPACTED restored: 128 }");

    CtlResult result = ctl.run(ROLLBACK + " --yes");

    assertThat(result.exitCode()).isEqualTo(ExitCode.ERROR);
    assertThat(result.stdout().toStringUtf8()).contains("128 of 300 keys");
    assertThat(result.stderr()).contains("revision 17 was compacted");
  }
}
