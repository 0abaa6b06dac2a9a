package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.ArchiveKey;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.command.FeatureLevel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Upgrades real clusters (decision 17): from each released commit to this build, and from this
/// build to a "next version", which has and needs one extra feature level.
@Tag("full")
class UpgradeIT {

  private static final int NEXT_LEVEL = FeatureLevel.latest() + 1;
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));

  /// Runs the corruption check continuously, so the old and new binaries must compute the same
  /// hashes.
  private static final String PERIODIC_CORRUPT_CHECK = "--corrupt-check-time=500ms";

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final RangeRequest EVERYTHING =
      RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build();

  @TempDir Path directory;

  static List<String> rollingReleases() throws IOException {
    return releases("rolling");
  }

  static List<String> atOnceReleases() throws IOException {
    return releases("at-once");
  }

  private static List<String> releases(String upgrade) throws IOException {
    return Files.readAllLines(ROOT.resolve("e2e/src/test/releases/commits")).stream()
        .filter(line -> line.matches("\\p{XDigit}+ +" + upgrade + " .*"))
        .map(line -> line.substring(0, line.indexOf(' ')))
        .toList();
  }

  /// Builds a commit from the Git history, and returns the command that starts its server.
  private static List<String> buildRelease(String commit) throws IOException {
    String jdk = "KVORUM_JAVA_HOME=" + System.getProperty("java.home");
    Processes.run("env", jdk, ROOT.resolve("e2e/src/test/releases/build").toString(), commit);
    Path launcher = ROOT.resolve("target/released").resolve(commit).resolve("kvorum");
    return List.of(
        "env", jdk, "KVORUM_JAVA_OPTS=-XX:TieredStopAtLevel=1", launcher.toString(), "server");
  }

  private List<String> buildNextVersion() throws IOException {
    Path original =
        ROOT.resolve("replica/src/main/java/io/kvorum/replica/command/FeatureLevel.java");
    Path patch = Files.createDirectory(directory.resolve("patch"));
    Path source = patch.resolve(original.getFileName());
    String current = Files.readString(original);
    String next =
        current
            .replaceFirst("int LATEST = \\w+;", "int LATEST = " + NEXT_LEVEL + ";")
            .replace("reduce(INITIAL,", "reduce(supportedLevel < LATEST ? INITIAL : LATEST,");
    assertThat(next).as("the patched source").contains("= " + NEXT_LEVEL + ";", ": LATEST,");
    Files.writeString(source, next);
    List<String> nextVersion = ServerKind.patchedKvorum(patch);
    String classPath = nextVersion.get(nextVersion.indexOf("-cp") + 1);
    String[] arguments = {
      "-proc:none", "-cp", classPath, "-d", patch.toString(), source.toString()
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    return nextVersion;
  }

  @Test
  void rollingUpgradeUnderLoad_noCallFails_levelRisesAfterLastMember() throws Exception {
    try (Cluster cluster = start(ServerKind.KVORUM.command())) {
      upgradeUnderLoad(cluster, ServerKind.KVORUM.command(), buildNextVersion(), NEXT_LEVEL);
    }
  }

  @ParameterizedTest
  @MethodSource("rollingReleases")
  void releasedCommit_rollingUpgradeUnderLoad_losesNoWriteAndCanBeRolledBack(String commit)
      throws Exception {
    List<String> released = buildRelease(commit);
    try (Cluster cluster = start(released)) {
      int level = level(cluster.leader());
      upgradeUnderLoad(cluster, released, ServerKind.KVORUM.command(), level);
      List<KeyValue> keys = cluster.leader().kv().range(EVERYTHING).getKvsList();

      for (ClusterMember member : cluster.members()) {
        replace(member, released);
      }

      assertSameKeys(cluster.members());
      assertThat(cluster.leader().kv().range(EVERYTHING).getKvsList())
          .containsAll(keys.stream().filter(kv -> kv.getLease() == 0).toList());
      assertThat(level(cluster.leader())).isEqualTo(level);
    }
  }

  @ParameterizedTest
  @MethodSource("rollingReleases")
  void releasedCommitWithAnArchive_rollingUpgradeUnderLoad_reachesTheLevelOfCompressedBases(
      String commit) throws Exception {
    List<String> released = buildRelease(commit);
    try (Cluster cluster = start(released, "--archive=" + directory.resolve("archive"))) {
      upgradeUnderLoad(
          cluster, released, ServerKind.KVORUM.command(), FeatureLevel.COMPRESSED_BASES);
    }
  }

  @Test
  void archiveWithAMergedSegment_verifiedByTheLatestRelease_doesNotNeedTheSmallOnes()
      throws Exception {
    List<String> released = buildRelease(rollingReleases().getLast());
    Path archive = directory.resolve("archive");
    long revision = 0;
    try (Cluster cluster =
        Cluster.builder(directory)
            .size(1)
            .flags("--archive=" + archive, ArchiveKey.RECIPIENTS_FLAG)
            .start()) {
      await("the first base").until(() -> !objects(archive, "bases/").isEmpty());
      ByteString value = ByteString.copyFrom(new byte[1 << 20]);
      // Segments are merged at 16 MiB, which the fourth round exceeds.
      for (int round = 0; round < 5; round++) {
        for (int key = 0; key < 5; key++) {
          var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + key));
          revision =
              cluster.member(0).kv().put(put.setValue(value).build()).getHeader().getRevision();
        }
        String segment = "changes/%019d".formatted(revision);
        await(segment).until(() -> !objects(archive, segment).isEmpty());
      }
    }
    Files.delete(objects(archive, "changes/%019d".formatted(6)).getFirst());

    List<String> verify = new ArrayList<>(released.subList(0, released.size() - 1));
    verify.addAll(List.of("snapshot", "verify", archive.toString(), ArchiveKey.IDENTITY_FLAG));
    assertThat(Processes.run(verify)).containsIgnoringCase("revision " + revision);
  }

  private static List<Path> objects(Path archive, String namePrefix) throws IOException {
    try (Stream<Path> files = Files.walk(archive)) {
      return files.filter(file -> file.toString().contains("/" + namePrefix)).toList();
    } catch (NoSuchFileException | UncheckedIOException _) {
      return List.of(); // the archive does not exist yet, or a file has just been renamed
    }
  }

  @ParameterizedTest
  @MethodSource("atOnceReleases")
  void olderPeerProtocol_firstMemberUpgraded_namesARemedyThatLosesNoWrite(String commit)
      throws Exception {
    List<String> current = ServerKind.KVORUM.command();
    try (Cluster cluster = Cluster.builder(directory).command(buildRelease(commit)).build()) {
      cluster.start();
      ClusterMember first = cluster.member(0);
      put(first, "before");
      first.stop();
      first.setCommand(current);
      first.start();

      await("/readyz and doctor to name the versions")
          .ignoreExceptions()
          .untilAsserted(() -> {
            assertNamesVersionsAndRemedy(first.process().get("/readyz"));
            assertNamesVersionsAndRemedy(doctor(first).toString());
          });
      put(cluster.member(1), "meanwhile");

      cluster.stop();
      cluster.members().forEach(member -> member.setCommand(current));
      cluster.start();

      for (ClusterMember member : cluster.members()) {
        assertThat(member.kv().range(EVERYTHING).getKvsList())
            .map(kv -> kv.getKey().toStringUtf8())
            .containsExactly("before", "meanwhile");
      }
      KeyHash.assertEqualOn(cluster.members());
    }
  }

  @Test
  void newCluster_oneMemberNeverStarts_usesTheNeededLevelAndSupportsAuth() throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory)
            .command(buildNextVersion())
            .stableLeader()
            .flags("--bootstrap-with-quorum")
            .build()) {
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

  private Cluster start(List<String> command, String... flags) throws IOException {
    return Cluster.builder(directory)
        .command(command)
        .stableLeader()
        .flags(Stream.concat(Stream.of(PERIODIC_CORRUPT_CHECK), Stream.of(flags)).toList())
        .start();
  }

  private static void upgradeUnderLoad(
      Cluster cluster, List<String> older, List<String> newer, int newLevel) throws Exception {
    List<ClusterMember> order = new ArrayList<>(cluster.followers());
    order.add(cluster.leader());
    // The load's streams start on the second member and fail over to the first, which has been
    // upgraded by then.
    List<String> endpoints =
        Stream.of(1, 0, 2).map(order::get).map(ClusterMember::endpoint).toList();
    try (SteadyLoad load = SteadyLoad.start(endpoints)) {
      load.awaitMoreWrites();
      int oldLevel = level(order.getLast());

      replace(order.getFirst(), newer);
      assertMixedVersionsWork(load, order, oldLevel);
      assertThat(order.getLast().isLeader()).as("the new member follows an older one").isTrue();

      cluster.transferLeadership(order.getFirst());
      assertMixedVersionsWork(load, order, oldLevel);

      replace(order.get(1), newer);
      assertMixedVersionsWork(load, order, oldLevel);
      assertThat(order.getFirst().isLeader()).as("older members follow a new one").isTrue();

      // The old build has to read what the new one has written, as the leader.
      replace(order.getFirst(), older);
      assertMixedVersionsWork(load, order, oldLevel);

      // The member that was rolled back is now the only one that holds the level down.
      replace(order.getLast(), newer);
      assertMixedVersionsWork(load, order, oldLevel);

      replace(order.getFirst(), newer);
      load.awaitMoreWrites();
      for (ClusterMember member : order) {
        await("the new feature level").until(() -> level(member) == newLevel);
      }
      assertDoctorIsQuiet(order);
      load.finish();
      KeyHash.assertEqualOn(order);
      assertThat(order.getFirst().status().getErrorsList()).as("alarms").isEmpty();
    }
  }

  private static void replace(ClusterMember member, List<String> command) throws Exception {
    assertThat(member.process().terminate()).isZero();
    member.setCommand(command);
    member.restart();
  }

  private static void assertMixedVersionsWork(
      SteadyLoad load, List<ClusterMember> members, int oldLevel) throws Exception {
    load.awaitMoreWrites();
    assertSameKeys(members);
    assertThat(level(members.getFirst())).isEqualTo(oldLevel);
    assertDoctorIsQuiet(members);
  }

  /// Asks every member, because each release has its own checks.
  private static void assertDoctorIsQuiet(List<ClusterMember> members) {
    for (ClusterMember member : members) {
      await("doctor on " + member.name() + " to be quiet")
          .untilAsserted(() ->
              assertThat(doctor(member).getFindingsList())
                  .filteredOn(it -> it.getSeverityValue() >= Finding.Severity.WARNING_VALUE)
                  .isEmpty());
    }
  }

  private static void assertNamesVersionsAndRemedy(String diagnosis) {
    assertThat(diagnosis)
        .containsPattern("speaks version \\d+ .* speaks version \\d+")
        .containsIgnoringCase("stop all members once")
        .doesNotContain("force-new-cluster");
  }

  private static DoctorResponse doctor(ClusterMember member) {
    return AdminGrpc.newBlockingStub(member.channel()).doctor(DoctorRequest.getDefaultInstance());
  }

  /// Waits for a leader first, so that the write is not lost in an election.
  private static void put(ClusterMember member, String key) throws IOException {
    member.awaitHealthy();
    var _ = member.kv().put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  private static void assertSameKeys(List<ClusterMember> members) {
    RangeRequest everything =
        EVERYTHING.toBuilder()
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
