package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs the current etcdctl and its drop-in replacement `kvorum ctl` against Kvorum and etcd. All
/// four combinations must give the same results. Only `-Dkvorum.exhaustive` adds the last one.
@Tag("full")
@ParameterizedClass
@MethodSource("combinations")
@SuppressWarnings("NullAway.Init") // `start` sets the fields
class EtcdctlIT {
  private static ExternalProgram etcdctl;
  private static ServerProcess server;

  /// Creates the test for one combination.
  ///
  /// @param kind the server that runs as `server`
  /// @param cliClient the client that runs as `etcdctl`
  EtcdctlIT(ServerKind kind, CliClient cliClient) {}

  static Stream<Arguments> combinations() {
    Stream<Arguments> all =
        Stream.of(
            Arguments.of(ServerKind.KVORUM, CliClient.ETCDCTL),
            Arguments.of(ServerKind.KVORUM, CliClient.KVORUM_CTL),
            Arguments.of(ServerKind.ETCD, CliClient.ETCDCTL),
            Arguments.of(ServerKind.ETCD, CliClient.KVORUM_CTL));
    return Boolean.getBoolean("kvorum.exhaustive") ? all : all.limit(3);
  }

  @BeforeParameterizedClassInvocation
  static void start(ServerKind kind, CliClient cliClient, @TempDir Path directory)
      throws Exception {
    if (kind != ServerKind.KVORUM) {
      OptionalProgram.ETCD.require();
    }
    ExternalProgram program = cliClient.locate(directory);
    server = ServerProcess.start(kind.command(), directory);
    etcdctl = program.with("ETCDCTL_ENDPOINTS", server.endpoint());
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    if (server != null) {
      server.close();
    }
  }

  @Test
  void writtenKeys_readWithVariousOptions_areFound() throws Exception {
    assertThat(etcdctl.runChecked("put", "fruit/apple", "red")).isEqualTo("OK\n");
    String first = revision();
    etcdctl.runChecked("put", "fruit/pear", "green");
    etcdctl.runChecked("put", "fruit/apple", "yellow");

    assertThat(etcdctl.runChecked("get", "--prefix", "fruit/"))
        .isEqualTo("fruit/apple\nyellow\nfruit/pear\ngreen\n");
    assertThat(etcdctl.runChecked("get", "--rev=" + first, "fruit/apple"))
        .isEqualTo("fruit/apple\nred\n");
    assertThat(etcdctl.runChecked("get", "--prefix", "fruit/", "--keys-only", "--limit=1"))
        .isEqualTo("fruit/apple\n\n");
    assertThat(etcdctl.runChecked("del", "fruit/apple", "--prev-kv"))
        .isEqualTo("1\nfruit/apple\nyellow\n");
  }

  @Test
  void transaction_fromStdin_runsCorrectBranch() throws Exception {
    etcdctl.runChecked("put", "stock", "3");

    ExternalProgram.Outcome outcome =
        etcdctl.run(
            "value(\"stock\") = \"3\"\n\nput stock 2\nget stock\n\nput stock 9\n\n",
            List.of("txn"));

    assertThat(outcome.output()).startsWith("SUCCESS\n").contains("OK").contains("stock\n2");
  }

  @Test
  void watch_fromAPastRevision_showsHistoryThenLiveEvents() throws Exception {
    etcdctl.runChecked("put", "w/a", "1");
    Process watch =
        etcdctl.startReadable(
            List.of("watch", "--prefix", "w/", "--rev=" + revision(), "--prev-kv"));
    try (BufferedReader lines = watch.inputReader(StandardCharsets.UTF_8)) {
      assertThat(read(lines, 3)).containsExactly("PUT", "w/a", "1");
      etcdctl.runChecked("put", "w/a", "2");
      etcdctl.runChecked("del", "w/a");

      assertThat(read(lines, 5)).containsExactly("PUT", "w/a", "1", "w/a", "2");
      assertThat(read(lines, 5)).containsExactly("DELETE", "w/a", "2", "w/a", "");
    } finally {
      watch.destroyForcibly();
    }
  }

  private static List<String> read(BufferedReader lines, int count) throws IOException {
    List<String> read = new ArrayList<>();
    while (read.size() < count) {
      read.add(lines.readLine());
    }
    return read;
  }

  @Test
  void lease_grantedKeptAliveAndRevoked_deletesItsKeys() throws Exception {
    String granted = etcdctl.runChecked("lease", "grant", "300");
    String id = firstMatch("lease ([0-9a-f]{16}) granted with TTL\\(300s\\)", granted);
    etcdctl.runChecked("put", "--lease=" + id, "session", "x");

    assertThat(etcdctl.runChecked("lease", "keep-alive", "--once", id))
        .contains("keepalived with TTL(300)");
    assertThat(etcdctl.runChecked("lease", "timetolive", id, "--keys"))
        .contains("attached keys([session])");
    assertThat(etcdctl.runChecked("lease", "list")).contains("found 1 leases").contains(id);
    assertThat(etcdctl.runChecked("lease", "revoke", id)).contains("revoked");
    assertThat(etcdctl.runChecked("get", "session")).isEmpty();
  }

  @Test
  void compaction_ofOldRevisions_makesThemUnreadable() throws Exception {
    etcdctl.runChecked("put", "k", "1");
    String first = revision();
    etcdctl.runChecked("put", "k", "2");
    String second = revision();
    etcdctl.runChecked("put", "k", "3");

    assertThat(etcdctl.runChecked("compaction", "--physical", second))
        .isEqualTo("compacted revision " + second + "\n");
    assertThat(etcdctl.run("get", "--rev=" + first, "k").output())
        .contains("etcdserver: mvcc: required revision has been compacted");
    assertThat(etcdctl.runChecked("get", "--rev=" + second, "k")).isEqualTo("k\n2\n");
  }

  @Test
  void memberAndEndpointCommands_oneMember_describeIt() throws Exception {
    assertThat(etcdctl.runChecked("member", "list"))
        .contains("started, default, http://127.0.0.1:");
    assertThat(etcdctl.runChecked("endpoint", "status", "-w", "json")).contains("\"leader\"");
    assertThat(etcdctl.runChecked("endpoint", "status")).contains("3.7.").contains("true");
    assertThat(etcdctl.runChecked("endpoint", "health")).contains("is healthy");
    assertThat(etcdctl.runChecked("endpoint", "hashkv")).contains(server.endpoint());
    assertThat(etcdctl.runChecked("alarm", "list")).isEmpty();
    assertThat(etcdctl.runChecked("defrag")).contains("Finished defragmenting");
  }

  @Test
  void unresolvableEndpoint_givesReadableError() throws Exception {
    ExternalProgram.Outcome outcome =
        etcdctl
            .with("ETCDCTL_ENDPOINTS", "nowhere.invalid:2379")
            .run("get", "k", "--command-timeout=1s");

    assertThat(outcome.status()).isOne();
    assertThat(outcome.output()).containsPattern("Error: .+\n$").doesNotContain("\tat ");
  }

  /// Returns the server's current revision.
  private static String revision() throws Exception {
    return firstMatch("\"revision\":([0-9]+)", etcdctl.runChecked("get", "none", "-w", "json"));
  }

  private static String firstMatch(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return matcher.group(1);
  }
}
