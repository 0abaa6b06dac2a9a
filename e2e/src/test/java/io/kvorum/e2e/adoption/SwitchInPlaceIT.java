package io.kvorum.e2e.adoption;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.e2e.ServerKind.ETCD;
import static io.kvorum.e2e.ServerKind.KVORUM;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Polling;
import io.kvorum.e2e.Seeds;
import io.kvorum.e2e.adoption.KubeadmCluster.Node;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Replaces etcd with Kvorum under load, without changing a flag. `-Dkvorum.etcd` selects another
/// release of etcd, and `-Dkvorum.switches` sets the number of runs.
///
/// In a third of the runs, a member is also killed during the switch. Every acknowledged write must
/// be present with its revision, also after going back to etcd.
@Tag("full")
class SwitchInPlaceIT {
  /// The number of random switches for each kind of cluster.
  private static final int SWITCHES = Integer.getInteger("kvorum.switches", 2);

  /// etcd's database must not be older than its latest snapshot.
  private static final String NO_SNAPSHOTS = "--snapshot-count=10000000";

  @TempDir private Path directory;
  private final AcknowledgedWrites writes = new AcknowledgedWrites();

  @BeforeEach
  void requireEtcd() {
    OptionalProgram.ETCD.require();
  }

  private void writeAndKill(KubeadmCluster cluster) throws InterruptedException {
    writes.start(cluster.nodes(), Seeds.current());
    writes.awaitMore(200);
    cluster.killAll();
    writes.stop();
  }

  /// Checks that the members are identical, and have every acknowledged write.
  private void verify(KubeadmCluster cluster) throws IOException {
    cluster.awaitHealthy();
    Set<List<KeyValue>> contents = new HashSet<>();
    Set<Integer> hashes = new HashSet<>();
    for (Node node : cluster.nodes()) {
      contents.add(writes.verify(node));
      var maintenance = MaintenanceGrpc.newBlockingStub(node.connect());
      hashes.add(maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHash());
    }
    assertThat(contents.size()).as("distinct states").isOne();
    assertThat(hashes).hasSize(1);
  }

  private static void assertPassesProbes(KubeadmCluster cluster) throws Exception {
    for (Node node : cluster.nodes()) {
      assertThat(node.process().get("/livez")).isEqualTo("ok\n");
      assertThat(node.process().get("/readyz")).isEqualTo("ok\n");
      assertThat(node.process().get("/health?exclude=NOSPACE&serializable=true")).contains("true");
    }
  }

  private static MemberListResponse members(KubeadmCluster cluster) {
    return ClusterGrpc.newBlockingStub(cluster.nodes().getFirst().connect())
        .memberList(MemberListRequest.newBuilder().setLinearizable(true).build());
  }

  private static List<Member> awaitPublished(KubeadmCluster cluster) {
    return Polling.await("all members have published their URLs")
        .until(
            () -> members(cluster).getMembersList(),
            members -> members.stream().allMatch(member -> member.getClientURLsCount() > 0));
  }

  private static void awaitStatus(Node node, String status) {
    Polling.await(status)
        .ignoreExceptions()
        .until(() -> node.process().get("/readyz").contains(status));
  }

  private static void assertEtcdFailsToStart(Node node) throws Exception {
    node.start(ETCD);
    assertThat(node.process().awaitExit(Duration.ofMinutes(1))).isNotZero();
  }

  @Test
  void singleMember_killedAndSwitchedBothWays_losesNothing() throws Exception {
    try (KubeadmCluster cluster = new KubeadmCluster(directory)) {
      cluster.form(1);
      Node node = cluster.nodes().getFirst();
      AcknowledgedWrites.enableAuth(node);
      writeAndKill(cluster);

      node.start(KVORUM);
      verify(cluster);
      assertPassesProbes(cluster);
      writeAndKill(cluster);
      assertEtcdFailsToStart(node);

      assertThat(node.snapshot("revert")).contains("etcd can now start on it");
      node.start(ETCD);
      verify(cluster);
      writeAndKill(cluster);
      node.start(KVORUM);
      verify(cluster);
    }
  }

  @Test
  void threeMembers_switchedOneAndThenAll_loseNothingEitherWay() throws Exception {
    try (KubeadmCluster cluster =
        new KubeadmCluster(directory, "--strict-reconfig-check=false", NO_SNAPSHOTS)) {
      cluster.form(3);
      byte[] database = cluster.saveDatabase();
      AcknowledgedWrites.enableAuth(cluster.nodes().getFirst());
      List<Member> members = awaitPublished(cluster);
      long clusterId = members(cluster).getHeader().getClusterId();
      switchOnlyOneAndBack(cluster);
      writes.start(cluster.nodes(), Seeds.current());
      writes.awaitMore(100);
      cluster.nodes().getFirst().process().kill(); // it is left behind
      writes.awaitMore(100);
      cluster.killAll();
      writes.stop();
      cluster.rewindDatabases(database);

      cluster.startKvorum();
      verify(cluster);
      assertPassesProbes(cluster);
      assertThat(members(cluster).getMembersList()).isEqualTo(members);
      assertThat(members(cluster).getHeader().getClusterId()).isEqualTo(clusterId);

      revert(cluster);
      verify(cluster);
      assertThat(awaitPublished(cluster)).isEqualTo(members);
    }
  }

  private void switchOnlyOneAndBack(KubeadmCluster cluster) throws Exception {
    Node last = cluster.nodes().getLast();
    last.process().kill();
    last.start(KVORUM);
    awaitStatus(last, "is still running etcd");
    assertThat(last.process().get("/livez")).isEqualTo("ok\n");
    writes.start(cluster.nodes().subList(0, 2), Seeds.current());
    writes.awaitMore(100);
    writes.stop();
    var _ = last.process().terminate();
    last.start(ETCD);
    verify(cluster);
  }

  /// Follows the guide, after trying the backup of a member that has missed writes.
  private void revert(KubeadmCluster cluster) throws Exception {
    List<Node> nodes = cluster.nodes();
    String backup = directory.resolve("backup.db").toString();
    var _ = nodes.get(0).process().terminate();
    writes.start(nodes.subList(1, 3), Seeds.current());
    writes.awaitMore(100);
    writes.stop();
    var _ = nodes.get(1).process().terminate();
    cluster.killAll();
    assertEtcdFailsToStart(nodes.get(0));
    var _ = nodes.get(0).snapshot("save", backup);
    var _ = nodes.get(0).snapshot("revert", backup);
    assertThatThrownBy(() -> nodes.get(2).snapshot("revert", backup))
        .hasMessageContaining("this member has entries up to");

    var _ = nodes.get(2).snapshot("save", backup);
    for (Node node : nodes) {
      var _ = node.snapshot("revert", backup);
    }
    cluster.restartEtcd();
  }

  @Test
  void switchStuckAfterDisablingEtcd_canceledAndThenForced_losesNothing() throws Exception {
    try (KubeadmCluster cluster = new KubeadmCluster(directory, "--strict-reconfig-check=false")) {
      cluster.form(3);
      List<Node> nodes = cluster.nodes();
      nodes.get(0).process().kill();
      writes.start(nodes.subList(1, 3), Seeds.current());
      writes.awaitMore(200);
      cluster.killAll();
      writes.stop();

      // The first member cannot disable etcd, so no decision is made.
      Path obstacle = Files.createFile(nodes.get(0).data().resolve("member/importing"));
      cluster.startKvorum();
      assertThat(nodes.get(0).process().awaitExit(Duration.ofMinutes(2))).isNotZero();
      while (nodes.stream().noneMatch(SwitchInPlaceIT::isEtcdDisabled)) { // it has exited too soon
        nodes.get(0).start(KVORUM);
        assertThat(nodes.get(0).process().awaitExit(Duration.ofMinutes(2))).isNotZero();
      }
      cluster.killAll();
      Files.delete(obstacle);
      Node disabled =
          nodes.stream().filter(SwitchInPlaceIT::isEtcdDisabled).findFirst().orElseThrow();
      assertEtcdFailsToStart(disabled);
      assertThat(disabled.snapshot("revert")).contains("with its original files");
      cluster.restartEtcd();
      verify(cluster);

      cluster.killAll();
      nodes.get(0).start(KVORUM, "--force-new-cluster", "--force-new-cluster-bump=0");
      nodes.get(0).process().awaitHealthy();
      var _ = writes.verify(nodes.get(0));
      assertThat(members(cluster).getMembersList()).hasSize(1);
    }
  }

  /// With `--snapshot-count=5`, the change is older than etcd's latest snapshot.
  @ParameterizedTest
  @CsvSource({NO_SNAPSHOTS, "--snapshot-count=5"})
  void changedPeerUrl_switched_isKept(String snapshots) throws Exception {
    try (KubeadmCluster cluster = new KubeadmCluster(directory, snapshots)) {
      cluster.form(1);
      var update =
          MemberUpdateRequest.newBuilder()
              .setID(members(cluster).getMembers(0).getID())
              .addPeerURLs("https://127.0.0.2:2380");
      var _ =
          ClusterGrpc.newBlockingStub(cluster.nodes().getFirst().connect())
              .memberUpdate(update.build());
      writeAndKill(cluster);

      cluster.startKvorum();

      verify(cluster);
      assertThat(members(cluster).getMembers(0).getPeerURLsList())
          .isEqualTo(update.getPeerURLsList());
    }
  }

  @Test
  void peerWaitingOnEtcdFiles_emptyMemberStarts_formsNoCluster() throws Exception {
    try (KubeadmCluster cluster = new KubeadmCluster(directory, "--strict-reconfig-check=false")) {
      cluster.form(2);
      writeAndKill(cluster);
      Node waiting = cluster.nodes().getFirst();
      Node empty = cluster.nodes().getLast();
      Directories.delete(empty.data());
      waiting.start(KVORUM);
      awaitStatus(waiting, "does not respond");

      empty.start(KVORUM, "--initial-cluster-state=new");

      assertThat(empty.process().awaitExit(Duration.ofMinutes(1))).isNotZero();
    }
  }

  @Test
  void sourceOnAnEmptyVolume_returnsBeforeItsSnapshotWasSent_isNotElected() throws Exception {
    try (KubeadmCluster cluster = new KubeadmCluster(directory)) {
      cluster.bootstrap(3);
      writeAndKill(cluster);
      cluster.startKvorum();
      cluster.awaitHealthy();
      cluster.killAll();
      List<Node> others = new ArrayList<>();
      for (Node node : cluster.nodes()) {
        try (var snapshots = Files.newDirectoryStream(node.data().resolve("member"), "db-*")) {
          if (snapshots.iterator().hasNext()) {
            others.add(node);
          }
        }
      }
      Node source =
          cluster.nodes().stream().filter(node -> !others.contains(node)).findFirst().orElseThrow();
      Path volume = Files.move(source.data(), directory.resolve("unmounted"));
      Files.delete(volume.resolve("member/known-peers")); // as if it had never met the others

      source.start(KVORUM);
      awaitStatus(source, "quorum");
      for (Node node : others) {
        rewindToDecision(node);
        node.start(KVORUM);
      }

      for (Node node : others) {
        awaitStatus(node, "a peer has applied index");
      }
      Polling.await("several elections without a winner")
          .during(Duration.ofSeconds(6))
          .until(() -> source.process().get("/readyz").contains("quorum"));
      source.process().kill();
      Directories.delete(source.data());
      Files.move(volume, source.data());
      source.start(KVORUM);
      verify(cluster);
    }
  }

  /// Leaves the files of a member that was killed just after it had recorded the decision.
  private static void rewindToDecision(Node node) throws IOException {
    Path member = node.data().resolve("member");
    Path later = Files.move(member, node.data().resolve("later"));
    Files.createDirectories(member.resolve("wal"));
    Files.move(later.resolve("etcd-original/wal"), member.resolve("wal/etcd-original"));
    Files.move(later.resolve("etcd-original"), member.resolve("importing"));
    Files.move(later.resolve("adoption"), member.resolve("adoption"));
    Directories.delete(later);
  }

  @Test
  void oneValueDiffers_switched_waitsWithEtcdsFilesInPlace() throws Exception {
    try (KubeadmCluster cluster = new KubeadmCluster(directory)) {
      cluster.bootstrap(3);
      Node damaged = cluster.nodes().getFirst();
      var put =
          PutRequest.newBuilder().setKey(copyFromUtf8("k")).setValue(copyFromUtf8("right value"));
      var _ = KVGrpc.newBlockingStub(damaged.connect()).put(put.build());
      cluster.awaitHealthy(); // a linearizable read on each member
      cluster.nodes().forEach(node -> node.process().terminate());
      Path database = damaged.data().resolve("member/snap/db");
      Files.writeString(
          database,
          Files.readString(database, ISO_8859_1).replace("right value", "wrong value"),
          ISO_8859_1);

      cluster.startKvorum();

      cluster.nodes().forEach(node -> awaitStatus(node, "contradict each other"));
      assertThat(cluster.nodes()).noneMatch(SwitchInPlaceIT::isEtcdDisabled);
    }
  }

  /// etcd 3.5 can leave the removed members in its database.
  @Test
  void clusterForcedByEtcd_switched_hasOnlyTheSurvivor() throws Exception {
    try (KubeadmCluster cluster = new KubeadmCluster(directory)) {
      cluster.bootstrap(3);
      Node survivor = cluster.nodes().getFirst();
      var _ = awaitPublished(cluster);
      var _ =
          KVGrpc.newBlockingStub(survivor.connect())
              .put(PutRequest.newBuilder().setKey(copyFromUtf8("k")).build());
      var _ = cluster.saveDatabase(); // syncs it, so that it is ahead of the WAL's commit index
      cluster.killAll();
      survivor.start(ETCD, "--force-new-cluster");
      survivor.process().awaitHealthy();
      var _ = survivor.process().terminate();

      survivor.start(KVORUM);

      survivor.process().awaitHealthy();
      assertThat(members(cluster).getMembersList()).hasSize(1);
    }
  }

  private static boolean isEtcdDisabled(Node node) {
    return Files.exists(node.data().resolve("member/importing/snap"));
  }

  /// After each switch, etcd continues on its original files.
  @ParameterizedTest
  @CsvSource({
    "1, false, false",
    "1, true, false",
    "3, false, false",
    "3, true, false",
    "1, true, true",
    "3, true, true"
  })
  void randomStops_switched_loseNothing(int size, boolean hasAuth, boolean isRewound)
      throws Exception {
    Random random = new Random(Seeds.current() * 8 + size + (hasAuth ? 4 : 0));
    String[] flags = isRewound ? new String[] {NO_SNAPSHOTS} : new String[0];
    try (KubeadmCluster cluster = new KubeadmCluster(directory, flags)) {
      cluster.form(size);
      if (hasAuth) {
        AcknowledgedWrites.enableAuth(cluster.nodes().getFirst());
      }
      for (int run = 1; run <= SWITCHES; run++) {
        byte[] database = cluster.saveDatabase();
        writes.start(cluster.nodes(), random.nextLong());
        writes.awaitMore(50 + random.nextInt(500));
        String stop = stopRandomly(cluster, random);
        writes.stop();
        if (isRewound) {
          cluster.rewindDatabases(database);
        }

        cluster.startKvorum();
        boolean isInterrupted = random.nextInt(3) == 0;
        if (isInterrupted) {
          interruptSwitch(cluster.nodes().get(random.nextInt(size)), random);
        }
        verify(cluster);
        assertPassesProbes(cluster);
        System.out.printf(
            "switched: members=%d auth=%b rewound=%b run=%d stop=%s interrupted=%b writes=%d%n",
            size, hasAuth, isRewound, run, stop, isInterrupted, writes.count());

        cluster.killAll();
        if (run < SWITCHES) {
          resumeEtcd(cluster);
        }
      }
    }
  }

  private String stopRandomly(KubeadmCluster cluster, Random random) {
    List<Node> nodes = new ArrayList<>(cluster.nodes());
    Collections.shuffle(nodes, random);
    String mode = List.of("kill-all", "kill-in-turn", "terminate").get(random.nextInt(3));
    if (mode.equals("terminate")) {
      nodes.forEach(
          node -> ProcessHandle.of(node.process().pid()).ifPresent(ProcessHandle::destroy));
      nodes.forEach(node -> node.process().terminate());
    } else if (mode.equals("kill-in-turn") && nodes.size() > 1) {
      nodes.getFirst().process().kill();
      writes.awaitMore(random.nextInt(200));
      nodes.get(1).process().kill();
    }
    cluster.killAll();
    return mode;
  }

  /// Kills the member once a random file has appeared, each of which marks a step.
  private static void interruptSwitch(Node node, Random random) throws IOException {
    String step =
        List.of("converting", "importing", "adoption", "identity", "etcd-original")
            .get(random.nextInt(5));
    Path member = node.data().resolve("member");
    Polling.await("the switch has reached " + step)
        .pollInterval(Duration.ofMillis(1))
        .until(() ->
            Files.exists(member.resolve(step)) || Files.exists(member.resolve("etcd-original")));
    node.process().kill();
    node.start(KVORUM);
  }

  private static void resumeEtcd(KubeadmCluster cluster) throws IOException {
    for (Node node : cluster.nodes()) {
      Path kvorum = Files.move(node.data().resolve("member"), node.data().resolve("kvorum"));
      Files.move(kvorum.resolve("etcd-original"), node.data().resolve("member"));
      Directories.delete(kvorum);
    }
    cluster.restartEtcd();
    cluster.awaitHealthy();
  }
}
