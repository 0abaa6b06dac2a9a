package io.kvorum.e2e.clients;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Mirrors a running etcd to Kvorum with `kvorum mirror`. If no current etcd is installed, the
/// source is another Kvorum.
@Tag("full")
class MirrorIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  @TempDir private Path directory;
  private ServerProcess source;
  private ServerProcess destination;
  private RpcClient sourceClient;
  private RpcClient destinationClient;

  @BeforeEach
  void start() throws IOException {
    ServerKind kind = OptionalProgram.ETCD.isInstalled() ? ServerKind.ETCD : ServerKind.KVORUM;
    source =
        ServerProcess.start(kind.command(), Files.createDirectory(directory.resolve("source")));
    destination = ServerProcess.kvorum(Files.createDirectory(directory.resolve("copy")));
    sourceClient = RpcClient.of(source.endpoint());
    destinationClient = RpcClient.of(destination.endpoint());
  }

  @AfterEach
  void stop() {
    sourceClient.close();
    destinationClient.close();
    source.close();
    destination.close();
  }

  private static TcpProxy proxyFor(ServerProcess server) throws IOException {
    return TcpProxy.start(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.clientPort()));
  }

  @Test
  void sourceUnderLoad_withDisconnectsAndRestarts_isMirroredWithoutLossOrDuplicates()
      throws Exception {
    try (TcpProxy toSource = proxyFor(source);
        TcpProxy toDestination = proxyFor(destination);
        MirrorWorkload load = MirrorWorkload.start(source.endpoint())) {
      String[] flags = {
        "--from=127.0.0.1:" + toSource.port(), "--endpoints=127.0.0.1:" + toDestination.port()
      };
      MirrorProcess first = MirrorProcess.start(directory, flags).awaitFollowing();
      load.startWritingNewKeys();

      load.awaitMore(3000);
      toSource.reset();
      load.awaitMore(3000);
      toDestination.reset();
      load.awaitMore(3000);
      first.close();
      load.awaitMore(1000);
      MirrorProcess second = MirrorProcess.start(directory, flags);
      load.awaitMore(5000);
      second.awaitFollowing(); // a mirror that has never reached its destination gives up
      destination.kill();
      destination = destination.restart();
      load.awaitMore(3000);
      toSource.refuseConnections();
      toSource.reset();
      load.awaitMore(2000);
      toSource.heal();
      load.awaitMore(3000);
      load.stop();
      MirrorProcess.SyncPoint syncPoint = second.stop();

      assertThat(keyValues(destinationClient, syncPoint.revision()))
          .isEqualTo(keyValues(sourceClient, syncPoint.sourceRevision()))
          .hasSizeGreaterThan(1000);
      assertThat(history(destinationClient))
          .isEqualTo(history(sourceClient))
          .hasSizeGreaterThan(100);
      for (long lease : load.liveLeases()) {
        assertThat(destinationClient.lease().timeToLive(lease).join().getTTL()).isPositive();
      }
    }
  }

  /// Returns the values and leases of all keys except the mirror's own.
  private static Map<String, String> keyValues(RpcClient client, long revision) {
    Map<String, String> entries = new TreeMap<>();
    Get all = Get.prefix("").revision(revision);
    for (KeyValue kv : client.kv().get(all).join().getKvsList()) {
      String key = kv.getKey().toStringUtf8();
      if (!key.startsWith("kvorum/mirror/")) {
        entries.put(key, kv.getValue().toStringUtf8() + " " + Long.toHexString(kv.getLease()));
      }
    }
    return entries;
  }

  /// Returns the history of each key written while the mirror was following the source.
  private static Map<String, List<String>> history(RpcClient client) throws Exception {
    Map<String, List<String>> changes = new TreeMap<>();
    CompletableFuture<Void> complete = new CompletableFuture<>();
    WatchObserver listener =
        new WatchObserver() {
          @Override
          public void onEvents(List<Event> events) {
            for (Event event : events) {
              KeyValue kv = event.getKv();
              changes
                  .computeIfAbsent(kv.getKey().toStringUtf8(), _ -> new ArrayList<>())
                  .add(event.getType() + " " + kv.getValue().toStringUtf8());
              if (kv.getKey().toStringUtf8().equals(MirrorWorkload.LAST_KEY)) {
                complete.complete(null);
              }
            }
          }

          @Override
          public void onError(RpcException reason) {
            complete.completeExceptionally(reason);
          }
        };
    try (var _ =
        client.watch().watch(WatchSpec.prefix(MirrorWorkload.NEW_KEYS).from(1), listener)) {
      complete.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    return changes;
  }

  @Test
  void existingKeysAtDestination_areReplacedOnlyOnRequest() throws Exception {
    var _ = sourceClient.kv().put("a", "1").join();
    var _ = destinationClient.kv().put("b", "2").join();
    String[] flags = {"--from=" + source.endpoint(), "--endpoints=" + destination.endpoint()};

    assertThat(MirrorProcess.start(directory, flags).awaitFailure())
        .contains("key \"b\" already exists on the destination");
    assertThat(keys(destinationClient)).containsExactly("b");

    MirrorProcess replacing = MirrorProcess.start(directory, flags[0], flags[1], "--overwrite");
    MirrorProcess.SyncPoint replaced = replacing.awaitFollowing().stop();
    assertThat(keys(destinationClient)).containsExactly("a");

    var _ = destinationClient.kv().put("c", "3").join();
    assertThat(MirrorProcess.start(directory, flags).awaitFailure())
        .contains("key \"c\" was modified on the destination after the mirror stopped");

    // Without the progress key, this looks like a cluster restored from a snapshot of the source.
    var _ = destinationClient.kv().delete("kvorum/mirror/").join();
    var _ = sourceClient.kv().put("d", "4").join();
    String restored = "--from-revision=" + replaced.sourceRevision();
    assertThat(MirrorProcess.start(directory, flags[0], flags[1], restored).awaitFailure())
        .contains("key \"c\" differs from the source at revision");
    var _ = destinationClient.kv().delete("c").join();
    var _ = MirrorProcess.start(directory, flags[0], flags[1], restored).awaitFollowing().stop();
    assertThat(keys(destinationClient)).containsExactly("a", "d");
  }

  @Test
  void sourceBackup_restoredThenMirrored_keepsFullHistory() throws Exception {
    var _ = sourceClient.kv().put(MirrorWorkload.NEW_KEYS + "a", "1").join();
    long saved =
        sourceClient.kv().put(MirrorWorkload.NEW_KEYS + "a", "2").join().getHeader().getRevision();
    restoreDestinationFromSource();
    var _ = sourceClient.kv().delete(MirrorWorkload.NEW_KEYS + "a").join();
    var _ = sourceClient.kv().put(MirrorWorkload.NEW_KEYS + "a", "3").join();

    MirrorProcess mirror =
        MirrorProcess.start(
                directory,
                "--from=" + source.endpoint(),
                "--endpoints=" + destination.endpoint(),
                "--from-revision=" + saved)
            .awaitFollowing();
    var _ = sourceClient.kv().put(MirrorWorkload.LAST_KEY, "").join();
    var _ = mirror.stop();

    assertThat(history(destinationClient).get(MirrorWorkload.NEW_KEYS + "a"))
        .containsExactly("PUT 1", "PUT 2", "DELETE ", "PUT 3");
    assertThat(keyValues(destinationClient, saved - 1))
        .isEqualTo(keyValues(sourceClient, saved - 1));
  }

  private void restoreDestinationFromSource() throws Exception {
    Path file = directory.resolve("backup.db");
    var _ =
        ExternalProgram.kvorumCtl(directory)
            .runChecked("--endpoints=" + source.endpoint(), "snapshot", "save", file.toString());
    Path restored = Files.createDirectory(directory.resolve("restored"));
    List<String> restore = ServerKind.restoreCommand();
    restore.addAll(List.of(file.toString(), "--data-dir=" + restored.resolve("default.etcd")));
    assertThat(new ProcessBuilder(restore).inheritIO().start().waitFor()).isZero();
    destinationClient.close();
    destination.close();
    destination = ServerProcess.kvorum(restored);
    destinationClient = RpcClient.of(destination.endpoint());
  }

  @Test
  void sourceWithTlsAndAuth_readOnlyUser_isMirrored() throws Exception {
    CertificateFiles files =
        new TestCertificateAuthority("source")
            .issueTo(directory.resolve("certificates"), "n1", "127.0.0.1");
    String plain = "http://127.0.0.1:" + loopbackPort();
    Path own = Files.createDirectory(directory.resolve("secured"));
    try (ServerProcess secured =
            ServerProcess.withTls(own, files, List.of(plain), "--bcrypt-cost=4");
        RpcClient writer =
            RpcClient.builder(plain)
                .credentials("root", "secret")
                .allowPlaintextCredentials()
                .build()) {
      ExternalProgram ctl = ExternalProgram.kvorumCtl(directory).with("ETCDCTL_ENDPOINTS", plain);
      for (String command :
          List.of(
              "user add root:secret",
              "user add bob:builder",
              "role add reader",
              "role grant-permission reader read team/ --prefix",
              "user grant-role bob reader",
              "auth enable")) {
        var _ = ctl.runChecked(command.split(" "));
      }
      var _ = writer.kv().put("team/before", "1").join();

      MirrorProcess mirror =
          MirrorProcess.start(
                  directory,
                  "--from=https://" + secured.endpoint(),
                  "--from-cacert=" + files.trustedCas(),
                  "--from-cert=" + files.certificate(),
                  "--from-key=" + files.key(),
                  "--from-user=bob:builder",
                  "--prefix=team/",
                  "--endpoints=" + destination.endpoint())
              .awaitFollowing();
      long lease = writer.lease().grant(Duration.ofMinutes(30)).join().getID();
      var _ = writer.kv().put(Put.of("team/after", "2").lease(lease)).join();
      var _ = writer.kv().put("secret", "3").join();
      var _ = mirror.stop();

      assertThat(keyValues(destinationClient, 0))
          .isEqualTo(Map.of("team/before", "1 0", "team/after", "2 " + Long.toHexString(lease)));
    }
  }

  @Test
  void sourceRestoredFromOlderBackup_whileMirrored_isResynced() throws Exception {
    var _ = sourceClient.kv().put("saved", "1").join();
    backUpSource();
    try (RpcClient client = RpcClient.of(source.endpoint())) {
      for (int i = 0; i < 3; i++) {
        var _ = client.kv().put("lost" + i, "1").join();
      }
    }
    try (MirrorProcess mirror =
        MirrorProcess.start(
            directory, "--from=" + source.endpoint(), "--endpoints=" + destination.endpoint())) {
      var _ = mirror.awaitFollowing();

      restoreSource();
      var _ = mirror.awaitLine("the source was rolled back").awaitLine("in sync at revision 2 ");
      try (RpcClient client = RpcClient.of(source.endpoint())) {
        var _ = client.kv().put("new", "2").join();
      }

      assertThat(mirror.stop().sourceRevision()).isEqualTo(3);
      assertThat(keys(destinationClient)).containsExactly("new", "saved");
    }
  }

  @Test
  void restoredSource_pastOldRevisionOnReconnect_isResynced() throws Exception {
    var _ = sourceClient.kv().put("saved", "1").join();
    backUpSource();
    try (RpcClient client = RpcClient.of(source.endpoint())) {
      var _ = client.kv().put("lost", "1").join();
    }
    try (TcpProxy toSource = proxyFor(source);
        MirrorProcess mirror =
            MirrorProcess.start(
                directory,
                "--from=127.0.0.1:" + toSource.port(),
                "--endpoints=" + destination.endpoint())) {
      var _ = mirror.awaitFollowing();

      toSource.refuseConnections();
      restoreSource();
      try (RpcClient client = RpcClient.of(source.endpoint())) {
        var _ = client.kv().put("missed", "2").join();
        var _ = client.kv().put("new", "2").join();
      }
      toSource.heal();

      long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
      while (mirror.lines().stream().filter(line -> line.startsWith("in sync at ")).count() < 2) {
        assertThat(System.nanoTime()).as("%s", mirror.lines()).isLessThan(deadlineNanos);
        TimeUnit.MILLISECONDS.sleep(20);
      }
      assertThat(mirror.stop().sourceRevision()).isEqualTo(4);
      assertThat(keys(destinationClient)).containsExactly("missed", "new", "saved");
    }
  }

  private void backUpSource() throws Exception {
    Path data = directory.resolve("source/default.etcd");
    Path older = directory.resolve("older");
    source.kill();
    try (Stream<Path> paths = Files.walk(data)) {
      for (Path path : paths.toList()) {
        Files.copy(path, older.resolve(data.relativize(path)));
      }
    }
    source = source.restart();
  }

  private void restoreSource() throws Exception {
    Path data = directory.resolve("source/default.etcd");
    source.kill();
    Files.move(data, directory.resolve("newer"));
    Files.move(directory.resolve("older"), data);
    source = source.restart();
  }

  @Test
  void divergedDestination_mirrorStopped_reportsNoSyncPoint() throws Exception {
    var _ = sourceClient.kv().put("a", "1").join();
    try (MirrorProcess mirror =
        MirrorProcess.start(
            directory, "--from=" + source.endpoint(), "--endpoints=" + destination.endpoint())) {
      var _ = mirror.awaitFollowing();
      var _ = destinationClient.kv().put("a", "2").join();

      mirror.terminate();

      assertThat(mirror.awaitFailure()).contains("key \"a\" differs");
      assertThat(keyValues(destinationClient, 0)).isEqualTo(Map.of("a", "2 0"));
    }
  }

  @Test
  void mirrorToSameCluster_isRejected() throws Exception {
    String[] flags = {"--from=" + destination.endpoint(), "--endpoints=" + destination.endpoint()};

    assertThat(MirrorProcess.start(directory, flags).awaitFailure())
        .contains("are the same cluster");
  }

  private static Set<String> keys(RpcClient client) {
    return keyValues(client, 0).keySet();
  }

  static Set<Long> leases(RpcClient client) {
    return client.lease().list().join().getLeasesList().stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toSet());
  }
}
