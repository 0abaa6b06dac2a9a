package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.cli.ctl.CtlFixture.CtlResult;
import io.kvorum.cli.features.Features;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.server.KvorumServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs every admin command against a real member. Each test uses a prefix of its own.
class AdminCommandsIT {
  @TempDir private static Path directory;
  private static KvorumServer server;
  private static RpcClient client;
  private static CtlFixture ctl;

  @BeforeAll
  static void start() throws Exception {
    server =
        KvorumServer.builder()
            .features(Features.ALL)
            .dataDir(directory)
            .ephemeralPorts()
            .set("unsafe-no-fsync", "true")
            .start();
    client = RpcClient.of(server.endpoint().toString());
    // Nothing listens on the first endpoint, so every command has to fail over.
    ctl = new CtlFixture().connectedTo("127.0.0.1:1," + server.endpoint());
    ctl.environment.put("ETCDCTL_COMMAND_TIMEOUT", "1m");
  }

  @AfterAll
  static void stop() {
    ctl.close();
    client.close();
    server.close();
  }

  private static long put(String key, String value) {
    return client.kv().put(key, value).join().getHeader().getRevision();
  }

  private static void putWithNewLease(long lease, String... keys) {
    var _ = client.lease().grant(lease, Duration.ofHours(1)).join();
    for (String key : keys) {
      var _ = client.kv().put(Put.of(key, "").lease(lease)).join();
    }
  }

  private static String output(String commandLine) {
    return ctl.run(commandLine).output();
  }

  @Test
  void deletedPrefix_rolledBackAndUndone_isRestoredAndDeletedAgain() {
    long revision = 0;
    for (int i = 0; i < 200; i++) {
      revision = put("/undo/" + i, "value " + i);
    }
    output("del --prefix /undo/");

    String report = output("rollback --prefix /undo/ --yes --to " + revision);

    assertThat(report).contains("not atomic", "Rolled back 200 keys: 200 restored");
    assertThat(output("get /undo/17 --print-value-only")).isEqualTo("value 17\n");
    String undo = report.lines().toList().getLast().replace("kvorum ctl", "");
    assertThat(output(undo + " --yes")).contains("200 deleted");
    assertThat(output("get --prefix /undo/")).isEmpty();
  }

  @Test
  void changedKey_inspected_showsItsVersions() {
    long first = put("/config/web", "replicas: 3\nimage: web\n");
    put("/config/web", "replicas: 5\nimage: web\n");

    assertThat(output("history /config/web"))
        .containsSubsequence("update", "replicas: 5", "create", "replicas: 3");
    assertThat(output("diff /config/ --prefix --since " + first))
        .contains("-replicas: 3\n+replicas: 5\n image: web\n");
    assertThat(output("show /config/web --rev " + first)).contains("Version:  1", "replicas: 3\n");
    assertThat(output("get /config/web --rev 0s")).contains("replicas: 5");
    assertThat(output("revision " + first)).containsPattern("selected +" + first + " ");
  }

  @Test
  void nestedKeys_browsed_areCountedAndFound() {
    put("/tree/large/a", "x".repeat(900) + "needle");
    put("/tree/large/b", "");
    put("/tree/a", "y");

    assertThat(output("ls /tree/")).containsPattern("1 +8 B +/tree/a\n +2 +932 B +/tree/large/\n");
    assertThat(output("du /tree")).containsSubsequence("/tree/large/", "/tree/a", "940 B");
    assertThat(output("ls /tree/ --prefix")).isEqualTo(output("ls /tree/"));
    assertThat(output("du")).contains("History:", "Quota:");
    assertThat(output("search -i NEEDLE")).contains("/tree/large/a").doesNotContain("/tree/a");
  }

  /// The shell and its child ignore SIGTERM, and the child would go on without the shell.
  @Test
  void lockWithACommand_leaseRevoked_stopsTheCommandAndFails(@TempDir Path files) throws Exception {
    Path pid = files.resolve("pid");
    Path script =
        Files.writeString(
            files.resolve("script"),
            "trap '' TERM; sleep 600 & echo $! >%1$s.new; mv %1$s.new %1$s; wait".formatted(pid));
    var result = CompletableFuture.supplyAsync(() -> ctl.run("lock /stopped -- sh " + script));
    await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(pid));
    long child = Long.parseLong(Files.readString(pid).strip());

    long lease = client.kv().get(Get.prefix("/stopped/")).join().getKvs(0).getLease();
    var _ = client.lease().revoke(lease).join();

    assertThat(result.get(1, TimeUnit.MINUTES).exitCode()).isOne();
    assertThat(result.join().stderr()).contains("lost the lock while sh was running");
    // A zombie that nobody has reaped has no command.
    await().until(() -> ProcessHandle.of(child).flatMap(it -> it.info().command()).isEmpty());
  }

  @Test
  void lockWithACommand_signaled_passesItOnAndWaits(@TempDir Path files) throws Exception {
    Path ready = files.resolve("ready");
    Path script =
        Files.writeString(
            files.resolve("script"),
            "trap 'exit 42' TERM; (: >%s; exec sleep 600) & wait".formatted(ready));
    try (CtlFixture own = new CtlFixture().connectedTo(server.endpoint().toString())) {
      var result = CompletableFuture.supplyAsync(() -> own.run("lock /signaled -- sh " + script));
      await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(ready));

      own.signal.complete(null);

      assertThat(result.get(1, TimeUnit.MINUTES).exitCode()).isEqualTo(42);
    }
  }

  @Test
  void leases_listedByPrefix_showTheirKeys() {
    putWithNewLease(0x1a, "/leased/a", "/leased/b", "/leased/c");
    putWithNewLease(0x1b, "/leased/d", "/elsewhere");

    assertThat(output("leases /leased/ --key-limit 2"))
        .containsPattern("0+1a +- +1h\\S* +3 +/leased/a /leased/b \\(1 more; see --key-limit\\)\n")
        .containsPattern("0+1b +- +1h\\S* +1 +/leased/d \\(also has keys elsewhere\\)\n");
    assertThat(output("leases /leased/ -w json")).contains("\"key_count\":\"3\"");
    assertThat(ctl.run("leases /leased/ --limit 1").stderr()).contains("more leases");
  }

  @Test
  void locks_listed_showTheirQueuesInOrderOfArrival() {
    putWithNewLease(0x2c, "/locks/a/2c");
    putWithNewLease(0x2a, "/locks/a/2a", "/locks/b/2a");
    putWithNewLease(0x2b, "/locks/a/2b");

    assertThat(output("locks /locks/ --key-limit 2").lines())
        .map(line -> line.replaceAll(" +(\\d+ +(?=/))?", " "))
        .containsExactly(
            "LOCK POSITION REVISION KEY USER",
            "/locks/a/ holder /locks/a/2c -",
            "/locks/a/ 1 /locks/a/2a -",
            "/locks/a/ (1 more; see --key-limit)",
            "/locks/b/ holder /locks/b/2a -");
    assertThat(output("locks /locks/ -w json"))
        .hasLineCount(3)
        .containsSubsequence("\"contenders\":\"3\"", "\"waiters\":\"2\"", "\"holders\":\"1\"");
    assertThat(ctl.run("locks /locks/ --limit 1").stderr()).contains("more locks");
  }

  @Test
  void twoConnectionsOfOneClient_listed_shareARow() {
    try (RpcClient first = RpcClient.of(server.endpoint().toString());
        RpcClient second = RpcClient.of(server.endpoint().toString())) {
      var _ = first.kv().get(Get.of("/load/key")).join();
      var _ = second.kv().get(Get.of("/load/key")).join();

      assertThat(output("clients")).containsPattern("(?m)^127\\.0\\.0\\.1 +\\S+ +([2-9]|\\d\\d+) ");
    }
  }

  @Test
  void connection_listedAndDisconnected_isGone() {
    try (RpcClient reader = RpcClient.of(server.endpoint().toString())) {
      for (int i = 0; i < 17; i++) {
        var _ = reader.kv().get(Get.of("/load/key")).join();
      }
      Matcher row =
          Pattern.compile("(?m)^(\\p{XDigit}+) .*s +17 +0 ")
              .matcher(output("clients --connections"));
      assertThat(row.find()).as("a connection with 17 reads and no writes").isTrue();
      String id = row.group(1);

      assertThat(output("clients --disconnect " + id)).contains("Closed connection " + id);

      await().until(() -> !output("clients --connections").contains(id));
    }
  }

  @Test
  void plaintextMember_addressedWithHttps_isExplainedOnce() {
    String url = server.endpoint().toString().replace("http://", "https://");
    try (CtlFixture overTls = new CtlFixture().connectedTo(url)) {
      CtlResult result = overTls.run("get key --command-timeout 1m");

      assertThat(result.stderr())
          .matches(
              "Error: \\S+: the server does not use TLS, so the URL must start with http://\n");
    }
  }

  @Test
  void member_shownByTop_isTheLeader() {
    assertThat(output("top")).containsPattern("MEMBER +ROLE .*\n\\S+ +leader ");
  }

  @Test
  void singleMember_examinedByDoctor_isListedAsTheLeader() {
    CtlResult result = ctl.run("doctor");

    assertThat(result.exitCode()).as(result.stderr()).isLessThan(2);
    assertThat(result.stdout().toStringUtf8()).contains("Remedy:", "leader");
  }
}
