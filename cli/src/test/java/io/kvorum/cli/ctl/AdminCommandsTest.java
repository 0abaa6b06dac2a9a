package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.ctl.CtlFixture.CtlResult;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how the admin commands are selected, and how they render scripted responses.
class AdminCommandsTest {
  private final CtlFixture ctl = new CtlFixture();

  @BeforeEach
  void stubRevisions() {
    ctl.server.respond(AdminGrpc.getRevisionsMethod(), "revisions { revision: 17 }");
  }

  @AfterEach
  void close() {
    ctl.close();
  }

  @ParameterizedTest
  @CsvSource({
    "lea, lease",
    "lease, lease",
    "loc, lock",
    "lock, lock",
    "r, role",
    "ro, role",
    "s, snapshot",
    "t, txn"
  })
  void etcdctlAbbreviation_given_keepsItsMeaning(String abbreviation, String command) {
    assertThat(ctl.run(abbreviation + " --help").output())
        .startsWith("Usage: kvorum ctl " + command + " ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"bash", "fish"})
  void completionScript_printed_coversAdminCommands(String shell) {
    assertThat(ctl.run("completion " + shell).output()).contains("rollback", "include-leased");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "history k",
        "diff --since 1",
        "rollback --prefix p --to 1",
        "ls",
        "du",
        "search x",
        "top",
        "clients",
        "doctor",
        "show k",
        "revision",
        "get k --rev 10m",
        "compaction 10m",
        "watch k --rev 10m"
      })
  void etcd_called_saysThatItIsNotKvorum(String commandLine) {
    for (var method : AdminGrpc.getServiceDescriptor().getMethods()) {
      ctl.server.fail(method, Status.Code.UNIMPLEMENTED, "unknown service kvorum.v1.Admin");
    }

    CtlResult result = ctl.run(commandLine);

    assertThat(result.exitCode()).isEqualTo(ExitCode.UNSUPPORTED);
    assertThat(result.stderr()).contains("the server is not Kvorum");
  }

  @Test
  void age_givenToCompaction_isResolvedByTheServer() {
    ctl.server.respond(KVGrpc.getCompactMethod(), "");

    assertThat(ctl.run("compaction 10m").output()).isEqualTo("compacted revision 17\n");
  }

  @Test
  void hostileChanges_printedByHistory_areEscaped() {
    ctl.server.respond(
        AdminGrpc.getHistoryMethod(),
        """
        changes { key: "/a" revision { revision: 12 cause: LEASE_EXPIRY } }
        changes {
          key: "/\\033[2J" revision { revision: 9 cause: REQUEST principal: "eve\\r" }
          version { version: 1 value { size: 2000 format: TEXT content: "x\\ny" truncated: true } }
        }
        """);

    assertThat(ctl.run("history --prefix /").output())
        .isEqualTo(
            """
            REVISION  TIME  USER            CHANGE  KEY            SIZE  VALUE
                  12  -     (lease expiry)  delete  /a
                   9  -     eve\\r           create  "/\\x1b[2J"  2.0 KiB  x\\ny...
            """);
  }

  @Test
  void valuesWithoutALineDiff_printedByDiff_areExplained() {
    ctl.server.respond(
        AdminGrpc.getDiffMethod(),
        """
        differences { key: "binary" to { value { size: 3 format: BINARY } } }
        differences {
          key: "secret"
          from { value { size: 9 format: KUBERNETES content: "x" masked: true } }
          to { value { size: 9 format: KUBERNETES content: "x" masked: true } }
        }
        differences { key: "large" from { value { size: 9 format: TEXT content: "\\033" truncated: true } } }
        """);

    CtlResult result = ctl.run("diff --since 3");

    assertThat(result.output())
        .containsSubsequence(
            "Binary value: absent before, 3 B after.",
            "The Secret's masked data or managedFields changed.",
            "+++ /dev/null\n@@ -1,1 +0,0 @@\n-\\x1b\nThe value is truncated");
    assertThat(result.stderr()).contains("1 added, 1 removed, 1 changed");
  }

  @Test
  void moreChildrenThanTheLimit_printedByDu_showsTheLargestAndSumsTheRest() {
    ctl.server.respond(
        AdminGrpc.getListMethod(),
        """
        total { keys: 9 bytes: 1000 }
        store { live_bytes: 1536 history_bytes: 512 quota_bytes: 8192 seconds_until_quota: 93600 }
        children { key: "a" usage { keys: 1 bytes: 300 } }
        children { key: "b" usage { keys: 1 bytes: 100 } }
        children { key: "c/" directory: true usage { keys: 7 bytes: 600 } }
        """);

    ctl.server.respond(
        AdminGrpc.getHistoryUsageMethod(),
        """
        history_bytes: 1000
        children { key: "gone/" directory: true usage { history_bytes: 900 } }
        children { key: "c/" directory: true usage { history_bytes: 100 } }
        writers { principal: "bob" history_bytes: 1000 }
        """);

    assertThat(ctl.run("du --limit 2").output())
        .isEqualTo(
            """
              SIZE  HISTORY   SHARE  KEYS  NAME
               0 B    900 B   45.0%     0  gone/
             600 B    100 B   35.0%     7  c/
             400 B        -   20.0%     2  (others; see --limit)
            1000 B   1000 B  100.0%     9  (total)

            Live data:  1.5 KiB, including overhead
            History:    512 B, which compaction frees
            Quota:      8.0 KiB, 25.0% used, full in about 1d2h at the recent rate

            HISTORY   SHARE  WRITER
             1000 B  100.0%  bob
            """);
  }

  @Test
  void search_oneValueIsSlow_namesItListsTheRestAndFails() {
    ctl.server.respond(
        AdminGrpc.getSearchMethod(),
        "matches { key: 'slow' timed_out: true } matches { key: 'next' }");

    var result = ctl.run("search text");

    assertThat(ctl.server.requests(SearchRequest.class))
        .singleElement()
        .matches(SearchRequest::getSkipSlow);
    assertThat(result.stdout().toStringUtf8())
        .containsSubsequence("slow", "(not searched)", "next");
    assertThat(result.stderr()).contains("1 key took too long");
    assertThat(result.exitCode()).isOne();
  }

  @Test
  void top_moreThanItsLimit_saysSo() {
    ctl.server.respond(
        AdminGrpc.getTopMethod(),
        "clients { host: 'h1' } clients { host: 'h2' } prefixes { prefix: 'p1' } prefixes { prefix: 'p2' }");

    assertThat(ctl.run("top --limit 1").output())
        .containsSubsequence("h1", "(more; see --limit)", "p1", "(more; see --limit)")
        .doesNotContain("h2", "p2");
    assertThat(ctl.run("top --limit 2").output()).contains("h2", "p2").doesNotContain("more");
  }

  @Test
  void du_moreWritersThanItsLimit_sumsUpTheOthers() {
    ctl.server.respond(AdminGrpc.getListMethod(), "total { keys: 0 }");
    ctl.server.respond(
        AdminGrpc.getHistoryUsageMethod(),
        """
        history_bytes: 1000
        writers { principal: "ann" history_bytes: 700 }
        writers { principal: "bob" history_bytes: 300 }
        """);

    assertThat(ctl.run("du --limit 1").output()).endsWith("300 B  30.0%  (others; see --limit)\n");
  }

  @Test
  void connections_moreWatchesAndLeasesThanAreReported_saySo() {
    ctl.server.respond(
        AdminGrpc.getClientsMethod(),
        "members { reachable: true connections { watch_count: 12 watches { key: 'k' } leases: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10] } }");

    assertThat(ctl.run("clients --connections").output())
        .contains("(11 more that lag less)", "(only the latest 10; see 'leases')");
  }

  @Test
  void doctor_manyLeaderChanges_saysHowManyItLeftOut() {
    ctl.server.respond(AdminGrpc.getDoctorMethod(), "leader_changes { term: 1 } ".repeat(8));

    assertThat(ctl.run("doctor").output()).contains("(3 earlier; see -w json)");
  }

  @Test
  void top_withAndWithoutATerminal_redrawsOnlyOnIt() {
    ctl.server.respond(
        AdminGrpc.getTopMethod(),
        "window_millis: 10000 clients { user_agent: '\\033[H' load { reads: 12340 writes: 5 } }");

    assertThat(ctl.run("top").output()).doesNotContain("\u001b").containsPattern("1,234 +0.5 ");
    assertThat(
            ctl.onTerminal().run("top --count 2 --interval 100ms").output().split("\u001b\\[H", -1))
        .hasSize(3);
  }

  @ParameterizedTest
  @CsvSource({"OK, 0", "INFO, 0", "WARNING, 1", "CRITICAL, 2"})
  void severity_reportedToDoctor_decidesTheExitCode(String severity, int exitCode) {
    ctl.server.respond(AdminGrpc.getDoctorMethod(), "severity: " + severity);

    CtlResult result = ctl.run("doctor -w json");

    assertThat(result.exitCode()).isEqualTo(exitCode);
    assertThat(result.stdout().toStringUtf8()).contains("\"severity\":\"" + severity + "\"");
  }

  @Test
  void user_givenToDoctor_sendsThePasswordInsteadOfAuthenticating() {
    ctl.server.respond(AuthGrpc.getAuthenticateMethod(), "token: 't'");
    ctl.server.respond(AdminGrpc.getDoctorMethod(), "");

    ctl.assertSends(
        "doctor --user ann:secret", DoctorRequest.newBuilder(), "name: 'ann' password: 'secret'");
  }

  @Test
  void frozenAndIsolatedMembers_askedByDoctor_yieldToOneWithAQuorum() {
    AtomicLong calls = new AtomicLong();
    ctl.server.handleStream(
        AdminGrpc.getDoctorMethod(),
        (_, responses) -> {
          long call = calls.incrementAndGet();
          if (call > 1) {
            responses.onNext(
                DoctorResponse.newBuilder()
                    .setFailureTolerance(call == 2 ? -1 : 0)
                    .setVerdict("verdict " + call)
                    .build());
            responses.onCompleted();
          }
        });

    assertThat(ctl.run("doctor --endpoints a:1,b:1,c:1").output()).startsWith("verdict 3");
  }

  @Test
  void noMemberResponds_askedByDoctor_isCritical() {
    ctl.server.fail(AdminGrpc.getDoctorMethod(), Status.Code.DEADLINE_EXCEEDED, "");

    assertThat(ctl.run("doctor").exitCode()).isEqualTo(2);
  }
}
