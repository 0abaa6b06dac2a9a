package io.kvorum.e2e.files;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Defragmentation.defragment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Values;
import io.kvorum.proto.etcd.ClusterGrpc;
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
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Flips a bit in a member's database files. The member must stop and report the reason (decision
/// 7).
abstract class CorruptFileScenarios {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String VALUE = "this value gets damaged";

  private final int paddingBytes;
  private final String readErrorPattern;
  private final String snapshotErrorPattern;

  @TempDir private Path directory;

  private ServerProcess member;
  private ManagedChannel channel;

  /// @param paddingBytes how much to append to the value, which decides where it is stored
  CorruptFileScenarios(int paddingBytes, String readErrorPattern, String snapshotErrorPattern) {
    this.paddingBytes = paddingBytes;
    this.readErrorPattern = readErrorPattern;
    this.snapshotErrorPattern = snapshotErrorPattern;
  }

  /// Starts a member that has compacted its log and has none of the corrupt blocks cached.
  @BeforeEach
  void startCorrupted() throws Exception {
    try (ServerProcess intact = ServerProcess.kvorum(directory, "--snapshot-catchup-entries=1");
        RpcClient client = RpcClient.of(intact.endpoint())) {
      // Compacting two overlapping files leaves one that RocksDB does not rewrite on its own.
      // The undo window bisects the first half of the revisions, so the value goes into the second.
      fillBlocksAndDefragment(intact, client, "a", "b", "c", "d", "e", "n");
      var _ = client.kv().put("m", VALUE + "-".repeat(paddingBytes)).join();
      fillBlocksAndDefragment(
          intact, client, "i", "n"); // health checks read the first block of "i"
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

  /// Writes more than two SST blocks of inline values under each prefix.
  private static void fillBlocksAndDefragment(
      ServerProcess server, RpcClient client, String... prefixes) throws Exception {
    for (String prefix : prefixes) {
      Op[] puts =
          IntStream.range(0, 20)
              .mapToObj(i -> Put.of(prefix + i, "v".repeat(Values.MIN_BLOB_BYTES - 1)))
              .toArray(Op[]::new);
      var _ = client.kv().txn(Txn.when().then(puts)).join();
    }
    defragment(server, () -> client.maintenance().defragment().join());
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

  private void assertExitsWithCauseAndHint(String errorPattern) throws Exception {
    assertThat(member.awaitExit(TIMEOUT)).isEqualTo(74);
    assertThat(Files.readAllLines(member.logFile()))
        .filteredOn(line -> line.contains("storage failure; stopping member"))
        .singleElement()
        .asString()
        .containsPattern("\"error\":\"[^\"]*" + errorPattern)
        .containsPattern("\"remedy\":\"[^\"]*remove this member");
  }

  @Test
  void corruptFile_get_stopsMember() throws Exception {
    RangeRequest get = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("m")).build();

    var result =
        CompletableFuture.supplyAsync(
            () -> KVGrpc.newBlockingStub(channel).range(get), Thread::startVirtualThread);

    assertExitsWithCauseAndHint(readErrorPattern);
    assertThatThrownBy(result::get).hasCauseInstanceOf(StatusRuntimeException.class);
  }

  @Test
  void corruptFile_backup_stopsMember() throws Exception {
    var backup =
        MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());

    assertThatThrownBy(() -> backup.forEachRemaining(_ -> {}))
        .isInstanceOf(StatusRuntimeException.class);

    assertExitsWithCauseAndHint(readErrorPattern);
  }

  @Test
  void corruptFile_sentToNewMember_isNotInstalledAndStopsSender() throws Exception {
    Path home = Files.createDirectory(directory.resolve("new"));
    String peer = "http://127.0.0.1:" + loopbackPort();
    int port = loopbackPort();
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
      assertExitsWithCauseAndHint(snapshotErrorPattern);

      Path received = home.resolve("data/member/snap");
      await().atMost(TIMEOUT).until(() -> hasDiscardedSnapshot(joiner, received));
      assertThat(joiner.isAlive()).isTrue();
      assertThat(joiner.metric("etcd_debugging_mvcc_keys_total")).isZero();
      assertThat(received).isEmptyDirectory();
    }
  }

  private static boolean hasDiscardedSnapshot(ServerProcess joiner, Path received)
      throws IOException {
    try (Stream<Path> files = Files.list(received)) {
      return files.findAny().isEmpty() && Files.readString(joiner.logFile()).contains("mismatch");
    }
  }
}
