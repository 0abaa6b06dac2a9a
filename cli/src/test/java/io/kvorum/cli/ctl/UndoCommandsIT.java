package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.cli.ctl.CtlFixture.CtlResult;
import io.kvorum.cli.features.Features;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.server.KvorumServer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Stages mistakes on a new member, and undoes them after a compaction.
class UndoCommandsIT {
  private static final String NAMESPACE =
      "{\"apiVersion\":\"v1\",\"kind\":\"Namespace\",\"metadata\":{%s\"name\":\"shop\"}}";

  @TempDir private Path directory;

  private KvorumServer server;
  private RpcClient client;
  private CtlFixture ctl;

  @BeforeEach
  void start() throws Exception {
    start(KvorumServer.builder());
  }

  private void start(KvorumServer.Builder builder) throws Exception {
    server =
        builder
            .features(Features.ALL)
            .dataDir(directory.resolve("data"))
            .ephemeralPorts()
            .set("unsafe-no-fsync", "true")
            .set("quota-backend-bytes", "4000000")
            .start();
    client = RpcClient.of(server.endpoint().toString());
    ctl = new CtlFixture().connectedTo(server.endpoint().toString());
    ctl.environment.put("ETCDCTL_COMMAND_TIMEOUT", "1m");
  }

  @AfterEach
  void stop() {
    ctl.close();
    client.close();
    server.close();
  }

  @CanIgnoreReturnValue
  private long put(String key, String value) {
    return client.kv().put(key, value).join().getHeader().getRevision();
  }

  @CanIgnoreReturnValue
  private String output(String commandLine) {
    return ctl.run(commandLine).output();
  }

  private List<String> keyValues() {
    return client.kv().get(Get.of(RequestRange.all())).join().getKvsList().stream()
        .map(kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"history /app/", "diff /app/ --since 1", "undo /app/ --dry-run"})
  void prefixGivenAsAKey_nothingFound_suggestsThePrefixFlag(String commandLine) {
    put("/app/a", "1");

    assertThat(ctl.run(commandLine).stderr()).contains("add --prefix");
  }

  @ParameterizedTest
  @ValueSource(strings = {"undo /app/ --prefix", "rollback /app/ --prefix --to 3"})
  void deletedAndCompacted_newClusterIsForced_canStillBeUndone(String commandLine)
      throws Exception {
    put("/app/a", "1");
    put("/app/b", "2");
    output("del --prefix /app/");
    long compacted = put("/other", "3");
    output("compaction " + compacted);
    stop();

    start(KvorumServer.builder().set("force-new-cluster", "true"));

    assertThat(ctl.run("get /other --rev " + compacted).stderr()).contains("has been compacted");
    assertThat(output("history /app/ --prefix")).contains("/app/a", "/app/b");
    assertThat(output("diff --prefix / --since 3")).contains("/app/a", "/other");
    output(commandLine + " --yes");
    assertThat(keyValues()).containsExactly("/app/a=1", "/app/b=2", "/other=3");
  }

  @Test
  void futureRevision_undone_errorNamesThatRevision() {
    assertThat(ctl.run("undo --rev 999 --yes").stderr()).contains("revision 999 does not exist");
  }

  @Test
  void deletedPrefix_undone_leavesLaterChangesAlone() {
    List.of("a", "b", "c").forEach(name -> put("/app/" + name, "old"));
    output("del --prefix /app/");
    put("/app/b", "new");
    put("/app/c", "new");
    output("del /app/c");
    put("/app/d", "new");
    output("compaction 0s --physical");

    assertThat(output("undo --rev 5 --yes")).contains("It skips 2 keys with a later change.");

    assertThat(keyValues()).containsExactly("/app/a=old", "/app/b=new", "/app/d=new");
  }

  @Test
  void deletedNamespace_undone_isAsBeforeItWasTerminating() {
    put("/registry/namespaces/shop", NAMESPACE.formatted(""));
    put("/registry/pods/shop/web", "running");
    put("/registry/pods/shopping/web", "running");
    put("/registry/shop.io/shop/other/web", "running");
    put("/registry/shop.io/things/shop/web", "running");
    put("/registry/secrets/shop/old", "leaked");
    output("del /registry/secrets/shop/old");
    List<String> before = keyValues();
    put("/registry/namespaces/shop", NAMESPACE.formatted("\"deletionTimestamp\":\"now\","));
    put("/registry/pods/shop/web", "terminating");
    output("del --prefix /registry/pods/");
    output("del --prefix /registry/shop.io/");
    output("del /registry/namespaces/shop");
    output("compaction 0s");

    output("undo --namespace shop --yes");

    assertThat(keyValues()).containsExactly(before.get(0), before.get(1), before.get(4));
  }

  @Test
  void listOfRevisions_undone_leavesThoseInBetweenAlone() {
    put("/app/a", "mistake");
    put("/app/b", "of another client");
    put("/app/c", "of another client");
    put("/app/c", "mistake");

    output("undo --rev 2,5 --yes");

    assertThat(keyValues()).containsExactly("/app/b=of another client", "/app/c=of another client");
  }

  @Test
  void encryptedNamespace_undone_failsAndWritesNothing() {
    put("/registry/namespaces/shop", "k8s:enc:aescbc:v1:key1:active");
    put("/registry/pods/shop/web", "running");
    put("/registry/namespaces/shop", "k8s:enc:aescbc:v1:key1:terminating");
    output("del /registry/pods/shop/web");
    output("del /registry/namespaces/shop");

    CtlResult result = ctl.run("undo --namespace shop --yes");

    assertThat(result.stderr()).contains("cannot tell where the deletion began", "FIRST..6");
    assertThat(keyValues()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "undo /app/a",
        "undo --prefix /app/",
        "undo /app/ --prefix",
        "rollback --prefix /app/ --to 1h",
        "rollback /app/a --to 3"
      })
  void newCluster_latestChangeUndone_hasItsKeyBack(String commandLine) {
    put("/app/a", "1");
    put("/other", "1");
    output("del --prefix /app/");
    put("/other", "2");

    output(commandLine + " --yes");

    assertThat(keyValues()).containsExactly("/app/a=1", "/other=2");
  }

  @Test
  void etcdctlKeyArguments_givenToEachCommand_selectTheKeysThatGetDoes() {
    List<String> keys = List.of("k1", "k2", "k2x", "k3", "k4");
    keys.forEach(key -> put(key, "needle"));

    for (String command :
        List.of(
            "history",
            "diff --since 1",
            "undo --rev 2..6 --dry-run",
            "rollback --to 1 --dry-run",
            "search needle")) {
      for (String selection :
          List.of(
              "k2", "k2 k3z", "k2 --prefix", "--prefix k2", "k2x --from-key", "--from-key ''")) {
        assertThat(keys.stream().filter(words(command + " " + selection)::contains))
            .as("%s %s", command, selection)
            .containsExactlyElementsOf(words("get --keys-only " + selection));
      }
    }
  }

  private List<String> words(String commandLine) {
    return List.of(output(commandLine).split("\\s+"));
  }

  @Test
  void rangeOverlapsAGlob_compared_listsEachKeyOnce() {
    List.of("a", "b1", "b2", "b3", "c", "d").forEach(key -> put(key, "1"));

    assertThat(output("diff --since 1 --keys-only b2 d --glob b*").lines())
        .containsExactly("added    b1", "added    b2", "added    b3", "added    c");
  }

  @Test
  void undoOfAnUnchangedKey_run_saysWhatElseTheArgumentCouldMean() {
    put("/app/a", "1");

    assertThat(ctl.run("undo 2").stderr()).contains("--rev 2");
    assertThat(ctl.run("undo /app/").stderr()).contains("--prefix");
  }

  @Test
  void purgedMistake_inspectedAndRolledBackFromABackup_isUndone() throws IOException {
    IntStream.range(100, 300).forEach(i -> put("/app/" + i, "old"));
    put("/other", "old");
    List<String> before = keyValues();
    Path file = directory.resolve("backup.db");
    try (OutputStream out = Files.newOutputStream(file)) {
      var stub = MaintenanceGrpc.newBlockingStub(channel());
      for (var chunks = stub.snapshot(SnapshotRequest.getDefaultInstance()); chunks.hasNext(); ) {
        chunks.next().getBlob().writeTo(out);
      }
      ((ManagedChannel) stub.getChannel()).shutdownNow();
    }
    output("del --prefix /app/1");
    put("/app/250", "new");
    IntStream.range(0, 70).forEach(i -> put("/app/260/" + i, "new"));
    put("/other", "new");
    assertThat(output("purge 0s --yes"))
        .contains("Erased it from the store and the log", "cannot reach");
    assertThat(ctl.run("undo --rev 203 --yes").stderr()).contains("has been compacted");
    String backup = " --backup " + file;

    assertThat(output("history /app/250" + backup)).contains("create", "old").doesNotContain("new");
    assertThat(ctl.run("diff --prefix /app/" + backup).stderr())
        .contains("70 added, 100 removed, 1 changed");
    assertThat(ctl.run("diff --since 2 --until 4" + backup).stderr())
        .contains("2 added, 0 removed");
    assertThat(output("rollback --prefix /app/ --only-deleted --yes" + backup))
        .contains("100 restored, 0 overwritten, 0 deleted");
    assertThat(output("rollback --prefix /app/ --yes" + backup))
        .contains("0 restored, 1 overwritten, 70 deleted");

    assertThat(keyValues()).containsAll(before.subList(0, 200)).contains("/other=new").hasSize(201);
  }

  private ManagedChannel channel() {
    return Grpc.newChannelBuilder(
            server.endpoint().getAuthority(), InsecureChannelCredentials.create())
        .build();
  }

  @Test
  void storeFilledByHistory_examined_namesThePrefix() {
    IntStream.range(0, 20).forEach(i -> put("/jobs/" + i, "x".repeat(10_000)));
    IntStream.range(0, 3).forEach(i -> put("session:" + i, ""));
    IntStream.range(0, 200).forEach(i -> put("/cache/" + i % 4, "x".repeat(10_000)));

    assertThat(output("du")).containsSubsequence("/cache/", "/jobs/", " 3  session:\n");
    await().until(() -> ctl.run("doctor").stdout().toStringUtf8().contains("changes to /cache/."));
  }

  @Test
  void lockKeyWithoutALease_listed_isShown() {
    put("/locks/a/694d71ddacfda227", "");
    put("/commits/694d71ddacfda227", "a value");
    put("/flags/beef", "");

    assertThat(output("locks").lines().skip(1))
        .singleElement()
        .asString()
        .contains("/locks/a/", "(no lease)");
  }
}
