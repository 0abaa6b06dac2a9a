package io.kvorum.e2e.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Client;
import io.kvorum.e2e.Ports;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberAddResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Flips a bit in a member's SST files. The member must stop and report the reason (decision 41).
class CorruptSstIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String VALUE = "this value gets damaged";

  @TempDir private Path directory;

  private ServerProcess member;
  private ManagedChannel channel;

  /// Starts a member that has compacted its log and has none of the corrupt blocks cached.
  @BeforeEach
  void startCorrupted() throws IOException {
    try (ServerProcess intact = ServerProcess.kvorum(directory, "--snapshot-catchup-entries=1");
        Client client = Client.of(intact.endpoint())) {
      channel = intact.newChannel();
      // Compacting two overlapping files leaves one that RocksDB does not rewrite on its own.
      putLargeAndDefragment(client, "a", "n");
      var _ = client.kv().put("m", VALUE).join();
      putLargeAndDefragment(client, "i", "n"); // health checks read the block of "i"
      channel.shutdownNow();
      var _ = intact.terminate();
      try (Stream<Path> files = Files.list(directory.resolve("default.etcd/member/db"))) {
        for (Path file : files.toList()) {
          corrupt(file);
        }
      }
      member = intact.restart();
    }
    channel = member.newChannel();
  }

  private void putLargeAndDefragment(Client client, String... keys) {
    for (String key : keys) {
      var _ = client.kv().put(key, "v".repeat(100_000)).join();
    }
    var _ =
        MaintenanceGrpc.newBlockingStub(channel).defragment(DefragmentRequest.getDefaultInstance());
  }

  private static void corrupt(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(VALUE);
    if (at >= 0) {
      bytes[at] ^= 1;
      Files.write(file, bytes);
    }
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    member.close();
  }

  private void assertExitsWithFileNameAndHint() throws Exception {
    assertThat(member.awaitExit(TIMEOUT)).isEqualTo(74);
    assertThat(Files.readAllLines(member.logFile()))
        .filteredOn(line -> line.contains("storage failure; stopping member"))
        .singleElement()
        .asString()
        .containsPattern("\"error\":\"[^\"]*\\d+\\.sst")
        .contains("\"remedy\":\"remove this member");
  }

  @Test
  void corruptSst_get_stopsMember() throws Exception {
    RangeRequest get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("m")).build();

    var result =
        CompletableFuture.supplyAsync(
            () -> KVGrpc.newBlockingStub(channel).range(get), Thread::startVirtualThread);

    assertExitsWithFileNameAndHint();
    assertThatThrownBy(result::get).hasCauseInstanceOf(StatusRuntimeException.class);
  }

  @Test
  void corruptSst_backup_stopsMember() throws Exception {
    var backup =
        MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());

    assertThatThrownBy(backup::hasNext).isInstanceOf(StatusRuntimeException.class);

    assertExitsWithFileNameAndHint();
  }

  @Test
  void corruptSst_sentToNewMember_isNotInstalledAndStopsSender() throws Exception {
    Path home = Files.createDirectory(directory.resolve("new"));
    String peer = "http://127.0.0.1:" + Ports.allocate();
    int port = Ports.allocate();
    MemberAddResponse added =
        ClusterGrpc.newBlockingStub(channel)
            .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(peer).setIsLearner(true).build());
    String cluster =
        added.getMembersList().stream()
            .map(it -> (it.getIsLearner() ? "new=" : "default=") + it.getPeerURLs(0))
            .collect(Collectors.joining(","));
    List<String> flags =
        List.of(
            "--name=new",
            "--data-dir=" + home.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:" + port,
            "--advertise-client-urls=http://127.0.0.1:" + port,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=" + cluster,
            "--initial-cluster-state=existing");

    try (ServerProcess joiner =
        ServerProcess.spawn(ServerKind.KVORUM, home, Map.of(), port, flags)) {
      assertExitsWithFileNameAndHint();

      Path received = home.resolve("data/member/snap");
      await().atMost(TIMEOUT).until(() -> hasDiscardedSnapshot(joiner, received));
      assertThat(joiner.isAlive()).isTrue();
      assertThat(joiner.logFile())
          .content()
          .contains("checksum")
          .doesNotContain("installed snapshot");
      assertThat(received).isEmptyDirectory();
    }
  }

  private static boolean hasDiscardedSnapshot(ServerProcess joiner, Path received)
      throws IOException {
    try (Stream<Path> files = Files.list(received)) {
      return files.findAny().isEmpty() && Files.readString(joiner.logFile()).contains("checksum");
    }
  }
}
