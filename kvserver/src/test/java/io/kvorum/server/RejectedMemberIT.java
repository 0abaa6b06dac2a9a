package io.kvorum.server;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.TestBackup;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.transport.tls.TestCa;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A member rejected by its peers must report the cause and how to fix it.
@Tag("slow")
class RejectedMemberIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir private Path directory;
  private final List<Thread> running = new ArrayList<>();
  private final List<StartupException> failures = new CopyOnWriteArrayList<>();
  private HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private String scheme = "http";
  private boolean bootstrapsWithQuorum;
  private EmbeddedMember a;
  private EmbeddedMember b;
  private List<EmbeddedMember> cluster;

  @BeforeEach
  void choosePorts() throws IOException {
    a = EmbeddedMember.in(directory, "a");
    b = EmbeddedMember.in(directory, "b");
    cluster = List.of(a, b);
  }

  @AfterEach
  void close() throws InterruptedException {
    http.shutdownNow();
    stopAll();
  }

  private void stopAll() throws InterruptedException {
    running.forEach(Thread::interrupt);
    for (Thread thread : running) {
      thread.join();
    }
    running.clear();
  }

  /// Runs members until [#stopAll], whether or not they join.
  private void start(EmbeddedMember... members) {
    for (EmbeddedMember member : members) {
      running.add(Thread.ofPlatform().start(() -> run(builder(member))));
    }
  }

  private KvorumServer.Builder builder(EmbeddedMember member) {
    return member
        .builder(cluster)
        .set("bootstrap-with-quorum", String.valueOf(bootstrapsWithQuorum));
  }

  private void run(KvorumServer.Builder member) {
    try (KvorumServer _ = member.start()) {
      new CountDownLatch(1).await();
    } catch (StartupException e) {
      failures.add(e);
    } catch (InterruptedException stopped) {
      // The test is done with this member.
    }
  }

  private void restore(EmbeddedMember member, String value) throws Exception {
    Path file =
        new TestBackup(4096).putNewKey(2, "key", value).writeTo(directory.resolve("backup"));
    String members =
        cluster.stream()
            .map(each -> each.name() + "=" + each.peerUrl())
            .collect(Collectors.joining(","));
    InitialCluster initial =
        new InitialCluster(new TreeMap<>(), InitialCluster.State.NEW, "etcd-cluster")
            .withMembers(members)
            .orElseThrow();
    var target =
        new BackupRestore.Target(
            BootstrapInfo.forNewCluster(member.name(), initial.members(), initial.token()),
            member.data(),
            Optional.empty());
    var _ =
        new BackupRestore(file, DigestPolicy.REQUIRED, OptionalLong.empty(), 0, target)
            .run(LogOptions.defaults(System::nanoTime), _ -> {});
  }

  /// Polls `/readyz?verbose` until it has this status, and returns the body.
  private String awaitReadyz(EmbeddedMember member, int status, String text)
      throws InterruptedException {
    URI uri = URI.create(scheme + "://127.0.0.1:" + member.clientPort() + "/readyz?verbose");
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    String last = "no response";
    while (System.nanoTime() < deadlineNanos) {
      try {
        HttpResponse<String> response =
            http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        last = response.body();
        if (response.statusCode() == status && last.contains(text)) {
          return last;
        }
      } catch (IOException e) {
        last = e.toString();
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    AssertionError error = new AssertionError("member " + member.name() + " responded: " + last);
    failures.forEach(error::addSuppressed);
    throw error;
  }

  @Test
  void memberWithReplacedStore_started_reportsCauseAndFixInReadyz() throws Exception {
    restore(a, "1");
    restore(b, "1");
    start(a, b);
    var _ = awaitReadyz(a, 200, "ok");
    var _ = awaitReadyz(b, 200, "ok");
    stopAll();
    Files.move(b.data(), directory.resolve("lost"));
    restore(b, "1");

    start(a, b);

    assertThat(awaitReadyz(b, 503, "store replaced"))
        .contains("[-]state failed: the member is rejected by its peers", "remove this member");
  }

  private Path copyOf(Path original) throws IOException {
    Path copy = directory.resolve("old");
    try (Stream<Path> files = Files.walk(original)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(original.relativize(file)));
      }
    }
    return copy;
  }

  private void runAndStop(EmbeddedMember... members) throws InterruptedException {
    start(members);
    for (EmbeddedMember member : members) {
      var _ = awaitReadyz(member, 200, "ok");
    }
    stopAll();
  }

  @Test
  void rolledBackMember_restartedAgainAndAgain_staysRejectedUntilItsVolumeIsBack()
      throws Exception {
    runAndStop(a, b);
    Path old = copyOf(b.data());
    runAndStop(a, b);
    runAndStop(a, b);
    Path current = Files.move(b.data(), directory.resolve("current"));
    Files.move(old, b.data());
    start(b); // a start that no peer sees
    var _ = awaitReadyz(b, 503, "quorum");
    stopAll();

    for (int starts = 0; starts < 3; starts++) {
      start(a, b);
      var _ = awaitReadyz(b, 503, "stale epoch");
      stopAll();
    }

    Files.move(b.data(), old);
    Files.move(current, b.data());
    runAndStop(a, b);
  }

  /// Together, `b` and `c` would be a quorum without the write. `c` is down when `b` starts, so
  /// asking the peers at startup would not reveal the rollback.
  @Test
  @Tag("full")
  void volumeFromThePreviousStart_onlyALaggingPeerIsUp_isRejectedAndNoWriteIsLost()
      throws Exception {
    EmbeddedMember c = EmbeddedMember.in(directory, "c");
    cluster = List.of(a, b, c);
    bootstrapsWithQuorum = true;
    runAndStop(b, c);
    Path old = copyOf(b.data());
    runAndStop(b, c);
    start(a);
    try (KvorumServer server = b.builder(cluster).start();
        RpcClient client = RpcClient.of(server.endpoints())) {
      client.kv().put("key", "value").join();
    }
    stopAll();
    FileOperations.deleteTree(b.data());
    Files.move(old, b.data());

    start(b);
    var _ = awaitReadyz(b, 503, "quorum");
    start(c);

    var _ = awaitReadyz(b, 503, "stale epoch");
    try (KvorumServer server = a.builder(cluster).start();
        RpcClient client = RpcClient.of(server.endpoints())) {
      assertThat(client.kv().get(Get.of("key")).join().getCount()).isOne();
    }
  }

  @Test
  void rollbackThatOnlyTheLeaderNotices_leaderIsGone_memberStartsOnlyIfForced() throws Exception {
    EmbeddedMember c = EmbeddedMember.in(directory, "c");
    cluster = List.of(a, b, c);
    bootstrapsWithQuorum = true;
    for (EmbeddedMember member : List.of(a, c)) {
      running.add(
          Thread.ofPlatform().start(() -> run(builder(member).set("election-timeout", "5000"))));
    }
    var _ = awaitReadyz(a, 200, "ok");
    b.builder(cluster).start().close();
    Path old = copyOf(b.data());
    try (KvorumServer server = b.builder(cluster).start();
        RpcClient client = RpcClient.of(server.endpoints())) {
      IntStream.range(0, 5).forEach(_ -> client.kv().put("lost", "").join());
    }
    // With the current record of its boot, the copy passes for one from the latest start.
    Path knownPeers = Path.of("member", "known-peers");
    Files.copy(b.data().resolve(knownPeers), old.resolve(knownPeers), REPLACE_EXISTING);
    Files.copy(
        b.data().resolve("member/wal/epoch"), old.resolve("member/wal/epoch"), REPLACE_EXISTING);
    FileOperations.deleteTree(b.data());
    Files.move(old, b.data());
    assertThatThrownBy(b.builder(cluster)::start).hasStackTraceContaining("has lost entries");
    stopAll();

    assertThatThrownBy(b.builder(cluster)::start).hasMessageContaining("was rolled back");

    b.builder(cluster).set("force-new-cluster", "true").start().close();
    b.builder(cluster).start().close();
  }

  @Test
  void soleMemberThatHasNotFlushed_getsAnOlderLogVolume_startsOnlyIfForced() throws Exception {
    Path wal = directory.resolve("wal");
    KvorumServer.Builder member = a.builder(List.of(a)).set("wal-dir", wal.toString());
    member.start().admin().crash();
    Path old = copyOf(wal);
    member.start().admin().crash();
    FileOperations.deleteTree(wal);
    Files.move(old, wal);

    for (int starts = 0; starts < 2; starts++) {
      assertThatThrownBy(member::start).hasMessageContaining("is from an earlier start");
    }

    member.set("force-new-cluster", "true").start().close();
  }

  @Test
  void differentBackups_restored_rejectEachOtherUntilOneIsRestoredAgain() throws Exception {
    restore(a, "1");
    restore(b, "2");

    start(a, b);

    assertThat(awaitReadyz(a, 503, "different incarnation")).contains("from the same file");
    assertThat(awaitReadyz(b, 503, "different incarnation")).contains("from the same file");

    Thread second = running.removeLast();
    second.interrupt();
    second.join();
    Files.move(b.data(), directory.resolve("wrong"));
    restore(b, "1");
    start(b);
    var _ = awaitReadyz(a, 200, "ok");
    var _ = awaitReadyz(b, 200, "ok");
  }

  @Test
  void memberRestoredFromSnapshot_peerFromAnotherBackup_rejectsIt() throws Exception {
    EmbeddedMember empty = EmbeddedMember.in(directory, "empty");
    cluster = List.of(a, b, empty);
    restore(a, "1");
    restore(b, "2");
    start(empty, a);
    var _ = awaitReadyz(empty, 200, "ok");
    Thread first = running.removeLast();
    first.interrupt();
    first.join();

    start(b);

    var _ = awaitReadyz(b, 503, "different incarnation");
    stopAll();
    start(empty, b);
    var _ = awaitReadyz(b, 503, "different incarnation");
  }

  @ParameterizedTest
  @EnumSource(TestCa.Engine.class)
  void rejectedMemberWithTls_clientAlsoOffersHttp2_reportsCauseInReadyz(TestCa.Engine engine)
      throws Exception {
    TestCa ca = new TestCa(directory.resolve("ca"), engine);
    TlsConfig.KeyPair keys = ca.issue("b", "127.0.0.1");
    http.shutdownNow();
    http = HttpClient.newBuilder().sslContext(ca.clientContext("client")).build();
    scheme = "https";
    KvorumServer.Builder withTls =
        b.builder(cluster)
            .set("listen-client-urls", "https://127.0.0.1:" + b.clientPort())
            .setAll(TlsFlags.of(keys.certificate(), keys.key()).forClients());
    restore(a, "1");
    restore(b, "2");

    start(a);
    running.add(Thread.ofPlatform().start(() -> run(withTls)));

    assertThat(awaitReadyz(b, 503, "different incarnation")).contains("from the same file");
  }
}
