package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Defragmentation.defragment;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.mvcc.StoreCorruptor;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.proto.Handshake;
import io.kvorum.raft.proto.HandshakeReply;
import io.kvorum.server.lifecycle.Remedies;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An operator swaps, restores and rolls back the disks of several real processes (decision 20).
/// Where a member stops, the test follows the remedy that it prints.
@Tag("slow")
class IncarnationIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String FORCE = "--force-new-cluster";

  @TempDir private Path directory;
  private Cluster cluster;
  private ClusterMember n1;
  private ClusterMember n2;
  private ClusterMember n3;
  private int keys;

  @BeforeEach
  void start() throws IOException {
    cluster =
        Cluster.start(
            directory,
            "--auto-replace",
            "--snapshot-count=10",
            "--snapshot-catchup-entries=5",
            "--divergence-check-interval=500ms");
    n1 = cluster.member(0);
    n2 = cluster.member(1);
    n3 = cluster.member(2);
    put(n1, 20);
    cluster.members().forEach(member -> assertKeys(member, 20));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void clusterFormedOnEmptyDisks_realDisksReturnOneByOne_serveTheirData() throws Exception {
    for (ClusterMember member : cluster.members()) {
      saveVolume(member);
      member.wipe();
    }
    cluster.start();

    restoreVolume(n1);
    n1.start();
    awaitDiagnosis(n1, "rejected by its peers", "different incarnation", "original volumes");
    for (ClusterMember member : List.of(n2, n3)) {
      restoreVolume(member);
      member.restart();
    }

    for (ClusterMember member : cluster.members()) {
      assertKeys(member, 20);
      assertNeverRecovered(member);
    }
  }

  @Test
  @Tag("full")
  void clusterStartedOnOldVolumes_realDisksReturnOneByOne_serveTheirData() throws Exception {
    for (ClusterMember member : cluster.members()) {
      saveVolume(member);
    }
    put(n1, 50);
    cluster.members().forEach(member -> assertKeys(member, 70));
    cluster.stop();
    for (ClusterMember member : cluster.members()) {
      Directories.copy(member.dataDirectory(), member.directory().resolve("real"));
      restoreVolume(member);
    }
    cluster.start();
    keys = 20;
    cluster.members().forEach(this::awaitPeersKnow);

    for (ClusterMember member : cluster.members()) {
      member.kill();
      Directories.copy(member.directory().resolve("real"), member.dataDirectory());
      member.start();
      if (!member.equals(n3)) {
        awaitDiagnosis(member, "forked history", "original volumes");
      }
    }

    for (ClusterMember member : cluster.members()) {
      assertKeys(member, 70);
      assertNeverRecovered(member);
    }
  }

  @Test
  @Tag("full")
  void oldDirectory_afterRestore_isRejected() throws Exception {
    cluster.stop();
    Path backup = backUp(n1);
    restore(n1, backup);
    restore(n2, backup);
    startAll(n1, n2);
    n3.start();
    awaitDiagnosis(n3, "rejected by its peers", "different incarnation");

    n2.restart();

    put(n2, 1);
    assertNeverRecovered(n1, n2, n3);
    for (String remedy : List.of(Remedies.REPLACE_MEMBER, Remedies.CHOOSE_DATA)) {
      assertThat(n2.countLogLines(remedy)).isZero();
    }
    n3.wipe();
    n3.restart();
    assertKeys(n3, 21);
  }

  @Test
  @Tag("full")
  void divergedLeader_laggingMemberReturns_nothingIsOverwritten() throws Exception {
    n3.kill();
    n1.stop();
    assertThat(
            StoreCorruptor.replaceIn(
                "meta",
                n1.dataDirectory().resolve("member/db"),
                n2.clientUrl(),
                n2.clientUrl().replace("127.0.0.1", "127.0.0.9")))
        .isOne();
    n1.start();
    awaitDiagnosis(n1, "CORRUPT");
    cluster.transferLeadership(n1);
    try (RpcClient client = client(n1)) {
      for (int i = 0; i < 100; i++) {
        client.maintenance().alarms().join();
      } // a log entry each
    }
    defragment(n1);

    n3.start();

    await("a withheld snapshot").until(() -> n1.countLogLines("withholding a snapshot") > 0);
    cluster.transferLeadership(n2);
    await("n3 to count as behind")
        .until(() -> n2.process().metric("kvorum_cluster_failure_tolerance") == 0);
    assertThat(n3.receivedSnapshots()).isZero();
    cluster.removeMember(n1);
    awaitDiagnosis(n3, "CORRUPT");
    n2.maintenance()
        .alarm(
            AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                .setAlarm(AlarmType.CORRUPT)
                .build());
    put(n2, 1);
    assertKeys(n3, 21);
    assertNeverRecovered(n2);
  }

  @Test
  @Tag("full")
  void twoVolumesLost_allMembersForced_onlyTheSurvivorServes() throws Exception {
    n2.wipe();
    n3.wipe();

    n1.restart(FORCE);

    for (ClusterMember member : List.of(n2, n3)) {
      member.start(FORCE);
      assertThat(member.process().awaitExit(TIMEOUT)).isEqualTo(1);
      assertThat(member.countLogLines("is empty; set the flag only on")).isOne();
    }
    assertKeys(n1, 20);
  }

  @Test
  @Tag("full")
  void allVolumesRolledBackToDifferentBoots_started_adviseARemedyWithoutAQuorum() throws Exception {
    for (ClusterMember member : cluster.members()) {
      saveVolume(member);
      member.restart();
      awaitPeersKnow(member);
    }
    for (ClusterMember member : cluster.members()) {
      restoreVolume(member);
    }

    n3.start();
    awaitDiagnosis(n3, "a peer to check");
    n1.start();
    n2.start();

    awaitDiagnosis(n1, "stale", FORCE);
    awaitDiagnosis(n2, "stale", FORCE);
    cluster.stop();
    n2.restart(FORCE);
    assertKeys(n2, 20);
  }

  @Test
  @Tag("full")
  void volumeRolledBackWithinABoot_memberWithTheWritesIsUp_noWriteIsLost() throws Exception {
    loseFiftyWritesOnTheOnlyFollower();
    // Without pre-vote, it waits for its whole timeout, so the others campaign first.
    n1.start("--auto-replace=false", "--pre-vote=false", "--election-timeout=20000");
    awaitDiagnosis(n1, "no leader");
    long connections = n2.countLogLines("connected to peer");
    n2.start("--election-timeout=1000");
    await("a connection to n1").until(() -> n2.countLogLines("connected to peer") > connections);
    n3.start("--election-timeout=1000");

    n3.awaitHealthy();

    assertKeys(n3, 70);
  }

  @Test
  void volumeRolledBackWithinABoot_memberWithTheWritesReturnsLate_keepsThemAndSaysWhy()
      throws Exception {
    loseFiftyWritesOnTheOnlyFollower();
    startAll(n2, n3);
    put(n2, 100); // the leader can now send only a snapshot

    n1.start();

    awaitDiagnosis(n1, "rejected by its peers", "forked history", FORCE);
    cluster.stop();
    n1.restart(FORCE);
    assertKeys(n1, 70);
  }

  @Test
  @Tag("full")
  void forgedHandshakes_membersRestart_stillServe() throws Exception {
    for (ClusterMember member : cluster.members()) {
      HandshakeReply identity =
          shakeHands(
              member, Handshake.newBuilder().setStoreUuid(ByteString.copyFrom(new byte[16])));
      for (ClusterMember peer : cluster.members()) {
        if (!peer.equals(member)) {
          HandshakeReply reply =
              shakeHands(
                  peer,
                  Handshake.newBuilder()
                      .setProtocolVersion(identity.getProtocolVersion())
                      .setClusterId(identity.getClusterId())
                      .setMemberId(identity.getMemberId())
                      .setStoreUuid(identity.getStoreUuid())
                      .setLineage(identity.getLineage()));
          assertThat(reply.getResult()).isEqualTo(HandshakeReply.Result.ACCEPTED);
        }
      }
    }

    cluster.stop();
    cluster.start();

    put(n1, 1);
    assertNeverRecovered(n1, n2, n3);
  }

  private static HandshakeReply shakeHands(ClusterMember member, Handshake.Builder handshake)
      throws IOException {
    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), URI.create(member.peerUrl()).getPort())) {
      byte[] frame = handshake.setBootEpoch(1_000_000).build().toByteArray();
      socket
          .getOutputStream()
          .write(
              ByteBuffer.allocate(Integer.BYTES + frame.length)
                  .putInt(frame.length)
                  .put(frame)
                  .array());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      return HandshakeReply.parseFrom(in.readNBytes(in.readInt()));
    }
  }

  /// Leaves all members stopped, and only `n1` with all 70 keys.
  private void loseFiftyWritesOnTheOnlyFollower() throws Exception {
    cluster.transferLeadership(n1);
    n3.kill();
    saveVolume(n2);
    put(n1, 50);
    restoreVolume(n2);
    n1.stop();
  }

  /// A member that takes over the leadership has been dialed by a peer, and a read shows that for
  /// the others.
  private void awaitPeersKnow(ClusterMember member) {
    cluster.transferLeadership(member);
    cluster.members().forEach(each -> assertKeys(each, keys));
  }

  private static void saveVolume(ClusterMember member) throws IOException {
    member.pause();
    await("a suspended process").until(member.process()::isPaused);
    Directories.copy(member.dataDirectory(), member.directory().resolve("volume"));
    member.resume();
  }

  private static void restoreVolume(ClusterMember member) throws IOException {
    member.kill();
    Directories.copy(member.directory().resolve("volume"), member.dataDirectory());
  }

  private Path backUp(ClusterMember stopped) throws Exception {
    Path file = directory.resolve("backup.db");
    List<String> command = ServerKind.snapshotCommand("save");
    command.addAll(List.of(file.toString(), "--data-dir=" + stopped.dataDirectory()));
    Processes.run(command);
    return file;
  }

  private void restore(ClusterMember member, Path backup) throws Exception {
    member.wipe();
    List<String> command = ServerKind.snapshotCommand("restore");
    command.addAll(
        List.of(
            backup.toString(),
            "--data-dir=" + member.dataDirectory(),
            "--name=" + member.name(),
            "--initial-advertise-peer-urls=" + member.peerUrl(),
            Cluster.initialClusterFlag(cluster.members())));
    Processes.run(command);
  }

  private static void startAll(ClusterMember... members) throws IOException {
    for (ClusterMember member : members) {
      member.start();
    }
    for (ClusterMember member : members) {
      member.awaitHealthy();
    }
  }

  private static RpcClient client(ClusterMember member) {
    return RpcClient.builder(member.endpoint()).callTimeout(TIMEOUT).build();
  }

  private void put(ClusterMember member, int count) {
    try (RpcClient client = client(member)) {
      for (int i = 0; i < count; i++) {
        client.kv().put("k" + keys++, "v").join();
      }
    }
  }

  private static void assertKeys(ClusterMember member, int count) {
    try (RpcClient client = client(member)) {
      assertThat(client.kv().get(Get.prefix("k")).join().getCount()).isEqualTo(count);
    }
  }

  private static void awaitDiagnosis(ClusterMember member, String... texts) {
    await("a diagnosis from " + member.name())
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> assertThat(member.process().get("/readyz?verbose")).contains(texts));
  }

  private static void assertNeverRecovered(ClusterMember... members) throws IOException {
    for (ClusterMember member : members) {
      assertThat(member.recoveryRecords()).as(member.name()).isEmpty();
    }
  }
}
