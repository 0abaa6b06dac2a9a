package io.kvorum.server;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import io.kvorum.proto.etcd.Member;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.server.member.StartupException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Damages the files of member `a`, which has a separate log directory, and starts it again. The
/// tests do not wait for its promotion, which `SelfReplacementIT` in `e2e` covers.
@Tag("slow")
class AutoReplaceIT {
  @TempDir private static Path directory;
  private static final List<EmbeddedMember> cluster = new ArrayList<>();
  private static final List<KvorumServer> servers = new ArrayList<>();
  private static RpcClient client;

  private long oldId;

  @BeforeAll
  static void start() throws Exception {
    for (String name : List.of("a", "b", "c")) {
      cluster.add(EmbeddedMember.in(directory, name));
    }
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      for (Future<KvorumServer> server :
          executor.invokeAll(
              cluster.stream().<Callable<KvorumServer>>map(m -> builder(m)::start).toList())) {
        servers.add(server.get());
      }
    }
    client = RpcClient.of(servers.getLast().endpoints());
    client.kv().put("key", "value").join();
    servers.removeFirst().close();
  }

  @AfterAll
  static void stop() {
    client.close();
    servers.forEach(KvorumServer::close);
  }

  @BeforeEach
  void rememberId() {
    oldId = currentId();
  }

  @AfterEach
  void deleteQuarantinedFiles() throws IOException {
    FileOperations.deleteTree(member().resolve("stale-1"));
    FileOperations.deleteTree(wal().resolve("stale-1"));
  }

  @Test
  void intactDirectory_restarted_keepsItsId() throws Exception {
    run(builder(a()));

    assertThat(currentId()).isEqualTo(oldId);
  }

  @Test
  void wipedMember_startedWithAnOutdatedInitialCluster_isReplaced() throws Exception {
    FileOperations.deleteTree(a().data());
    FileOperations.deleteTree(wal());

    run(
        builder(a())
            .set(
                "initial-cluster",
                EmbeddedMember.initialCluster(
                    Map.of(
                        "a",
                        List.of(URI.create(a().peerUrl())),
                        "b",
                        List.of(URI.create(cluster.get(1).peerUrl())),
                        "gone",
                        List.of(URI.create("http://127.0.0.1:" + loopbackPort()))))));

    assertThat(currentId()).isNotEqualTo(oldId);
  }

  @Test
  void directoryOneStartBehind_started_isQuarantined() throws Exception {
    byte[] epoch = Files.readAllBytes(wal().resolve("epoch"));
    run(builder(a()));
    Files.write(wal().resolve("epoch"), epoch);

    run(builder(a()));

    assertQuarantined();
    assertThat(wal().resolve("stale-1/epoch")).hasBinaryContent(epoch);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/member/identity", "a/member/known-peers", "a-wal/epoch"})
  void corruptFile_startedWithoutInitialCluster_isQuarantined(String file) throws Exception {
    Files.write(directory.resolve(file), new byte[] {-1, -2, -3});

    run(builder(a()).set("initial-cluster", ""));

    assertQuarantined();
  }

  @Test
  void dataDiskLost_logDiskKept_setsTheLogAside() throws Exception {
    FileOperations.deleteTree(a().data());

    run(builder(a()));

    assertThat(currentId()).isNotEqualTo(oldId);
    assertThat(wal().resolve("stale-1/epoch")).exists();
  }

  @Test
  void newerFormat_started_failsAndTouchesNothing() throws Exception {
    Path identity = member().resolve("identity");
    String content = Files.readString(identity);
    Files.writeString(identity, "format=9\n");

    assertThatThrownBy(builder(a())::start).hasMessageContaining("format 9");

    Files.writeString(identity, content);
    assertThat(currentId()).isEqualTo(oldId);
  }

  @Test
  void secondProcess_nameOfALiveVoter_fails() throws Exception {
    EmbeddedMember twin = EmbeddedMember.in(directory.resolve("twin"), "b");

    assertThatThrownBy(
            twin.builder(List.of(twin, cluster.getLast())).set("auto-replace", "true")::start)
        .hasMessageContaining("is already running at " + cluster.get(1).peerUrl());
  }

  @Test
  void soleMember_logLost_failsInsteadOfStartingEmpty() throws Exception {
    EmbeddedMember sole = EmbeddedMember.in(directory, "sole");
    sole.start(List.of(sole)).close();
    try (Stream<Path> files = Files.list(sole.data().resolve("member/wal"))) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }

    assertThatThrownBy(sole.builder(List.of(sole)).set("auto-replace", "true")::start)
        .hasMessageContaining("no peers to recover from");
  }

  private void assertQuarantined() throws Exception {
    assertThat(currentId()).isNotEqualTo(oldId);
    assertThat(StoreIdentity.read(member().resolve("identity")).orElseThrow().memberId().value())
        .isEqualTo(currentId());
    assertThat(member().resolve("stale-1/identity")).exists();
  }

  /// Starts the member, checks that it has the data, and stops it.
  private static void run(KvorumServer.Builder builder) throws StartupException {
    try (KvorumServer server = builder.start();
        RpcClient local = RpcClient.of(server.endpoints())) {
      assertThat(local.kv().get(Get.of("key").serializable()).join().getCount()).isEqualTo(1);
    }
    assertThat(a().exitCodes()).isEmpty();
  }

  private static long currentId() {
    List<Member> members = client.members().list().join().getMembersList();
    assertThat(members).extracting(Member::getName).containsExactlyInAnyOrder("a", "b", "c");
    return members.stream().filter(m -> m.getName().equals("a")).findFirst().orElseThrow().getID();
  }

  private static KvorumServer.Builder builder(EmbeddedMember member) {
    return member
        .builder(cluster)
        .set("auto-replace", "true")
        .set("wal-dir", directory.resolve(member.name() + "-wal").toString());
  }

  private static EmbeddedMember a() {
    return cluster.getFirst();
  }

  private static Path member() {
    return a().data().resolve("member");
  }

  private static Path wal() {
    return directory.resolve("a-wal");
  }
}
