package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.ServerKind;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests feature levels in a real cluster (decision 17). The "next version" is this build with one
/// extra level.
@Tag("full")
class UpgradeIT {

  private static final int NEXT_LEVEL = 2;

  /// Runs the corruption check continuously, so the old and new binaries must compute the same
  /// hashes.
  private static final String PERIODIC_CORRUPT_CHECK = "--corrupt-check-time=500ms";

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  @TempDir Path directory;

  private List<String> nextVersion;

  @BeforeEach
  void buildNextVersion() throws IOException {
    Path original =
        Path.of(System.getProperty("kvorum.root", "."))
            .resolve("replica/src/main/java/io/kvorum/replica/command/FeatureLevel.java");
    Path patch = Files.createDirectory(directory.resolve("patch"));
    Path source = patch.resolve(original.getFileName());
    String current = Files.readString(original);
    String next = current.replaceFirst("int LATEST = \\w+;", "int LATEST = " + NEXT_LEVEL + ";");
    assertThat(next).as("the patched source").isNotEqualTo(current);
    Files.writeString(source, next);
    nextVersion = ServerKind.patchedKvorum(patch);
    String classPath = nextVersion.get(nextVersion.indexOf("-cp") + 1);
    String[] arguments = {
      "-proc:none", "-cp", classPath, "-d", patch.toString(), source.toString()
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
  }

  @Test
  void rollingUpgradeUnderLoad_noCallFails_levelRisesAfterLastMember() throws Exception {
    try (Cluster cluster = Cluster.start(directory, PERIODIC_CORRUPT_CHECK)) {
      List<ClusterMember> order = new ArrayList<>(cluster.followers());
      order.add(cluster.leader());
      upgradeUnderLoad(cluster, order);
    }
  }

  @Test
  void newCluster_oneMemberNeverStarts_usesBinaryLevelAndSupportsAuth() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).command(nextVersion).stableLeader().build()) {
      ClusterMember first = cluster.member(0);
      ClusterMember second = cluster.member(1);
      first.start();
      second.start();
      first.awaitHealthy();
      second.awaitHealthy();
      var auth = AuthGrpc.newBlockingStub(first.channel());

      var _ =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("x").build());
      var _ =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
      var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());

      AuthenticateRequest root =
          AuthenticateRequest.newBuilder().setName("root").setPassword("x").build();
      assertThat(auth.authenticate(root).getToken()).isNotEmpty();
      assertThat(level(first)).isEqualTo(NEXT_LEVEL);
    }
  }

  /// Upgrades the members in this order. The load's streams start on the second member and fail
  /// over to the first, which has been upgraded by then.
  private void upgradeUnderLoad(Cluster cluster, List<ClusterMember> order) throws Exception {
    List<String> endpoints =
        Stream.of(1, 0, 2).map(order::get).map(ClusterMember::endpoint).toList();
    try (SteadyLoad load = SteadyLoad.start(endpoints)) {
      load.awaitMoreWrites();

      replace(order.getFirst());
      load.awaitMoreWrites();
      assertThat(order.getLast().isLeader()).as("the new member follows an older one").isTrue();
      assertMixedVersions(order);

      cluster.transferLeadership(order.getFirst());
      load.awaitMoreWrites();
      assertMixedVersions(order);

      replace(order.get(1));
      load.awaitMoreWrites();
      assertThat(order.getFirst().isLeader()).as("older members follow a new one").isTrue();
      assertMixedVersions(order);

      replace(order.getLast());
      load.awaitMoreWrites();
      for (ClusterMember member : order) {
        await("the next feature level").until(() -> level(member) == NEXT_LEVEL);
      }
      load.finish();
      KeyHash.assertEqualOn(order);
      assertThat(order.getFirst().status().getErrorsList()).as("alarms").isEmpty();
    }
  }

  private void replace(ClusterMember member) throws Exception {
    assertThat(member.process().terminate()).isZero();
    member.setCommand(nextVersion);
    member.restart();
  }

  private static void assertMixedVersions(List<ClusterMember> order) throws Exception {
    assertSameKeys(order);
    assertThat(level(order.getFirst())).isEqualTo(NEXT_LEVEL - 1);
  }

  private static void assertSameKeys(List<ClusterMember> members) {
    RangeRequest everything =
        RangeRequest.newBuilder()
            .setKey(ZERO)
            .setRangeEnd(ZERO)
            .setRevision(members.getFirst().status().getHeader().getRevision())
            .build();
    List<KeyValue> expected = members.getFirst().kv().range(everything).getKvsList();
    assertThat(expected).isNotEmpty();
    for (ClusterMember member : members) {
      assertThat(member.kv().range(everything).getKvsList()).as(member.name()).isEqualTo(expected);
    }
  }

  /// Returns the cluster's feature level as reported by the member.
  private static int level(ClusterMember member) throws Exception {
    return (int) member.process().metric("kvorum_cluster_feature_level");
  }
}
