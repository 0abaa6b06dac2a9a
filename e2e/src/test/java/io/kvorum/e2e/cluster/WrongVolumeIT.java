package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.Tmpfs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Starts real processes on empty mount points instead of their volumes (decision 20).
@Tag("slow")
class WrongVolumeIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path directory;
  private final List<Path> mounts = new ArrayList<>();

  @AfterEach
  void unmount() throws IOException {
    for (Path mount : mounts) {
      Processes.run("umount", mount.toString());
    }
  }

  @Test
  void membersWaitOnEmptyMountPoints_volumesMounted_serveTheirData() throws Exception {
    try (Cluster cluster = Cluster.start(directory, "--auto-replace")) {
      writeAndDetach(cluster);
      // Pausing them keeps them from forming a cluster before the volumes arrive.
      for (ClusterMember member : cluster.members()) {
        LogTail log = LogTail.of(member);
        member.start();
        log.await("to confirm that the cluster is new");
        member.pause();
      }

      for (ClusterMember member : cluster.members()) {
        mount(member);
      }
      for (ClusterMember member : cluster.members()) {
        member.resume();
      }

      assertKeys(cluster, 1);
    }
  }

  @Test
  void memberServesFromAnEmptyMountPoint_volumeMounted_exitsAndKeepsTheData() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).start()) {
      writeAndDetach(cluster);
      ClusterMember member = cluster.start().member(0);

      mount(member);

      assertThat(member.process().awaitExit(TIMEOUT)).isEqualTo(74);
      assertThat(member.countLogLines("mount the right volumes")).isPositive();
      assertKeys(cluster.start(), 1);
    }
  }

  @Test
  @Tag("full")
  void oneMemberHasABootstrapMarker_allStartEmpty_waitUntilItIsDeleted() throws Exception {
    Path record = directory.resolve("formed");
    try (Cluster cluster = Cluster.start(directory, "--auto-replace")) {
      cluster.member(0).addFlags("--bootstrap-marker=" + record);
      cluster.member(0).restart();
      writeAndDetach(cluster);

      for (ClusterMember member : cluster.members()) {
        LogTail log = LogTail.of(member);
        member.start();
        log.await("has been formed before");
      }

      await("that none bootstraps")
          .during(Duration.ofSeconds(6))
          .until(() ->
              cluster.members().stream()
                  .noneMatch(
                      member -> Files.exists(member.dataDirectory().resolve("member/identity"))));
      Files.delete(record);
      assertKeys(cluster, 0);
      assertThat(record).exists();
    }
  }

  @Test
  @Tag("full")
  void emptyClusterForcedBesideBackups_rotatesItsOwn_keepsTheRealOne() throws Exception {
    Path backups = directory.resolve("backups");
    try (Cluster cluster =
        Cluster.builder(directory)
            .size(1)
            .flags("--archive=" + backups, "--archive-keep=1", "--archive-min-age=0")
            .start()) {
      ClusterMember member = cluster.member(0);
      await("a backup").until(() -> member.countLogLines("saved backup") == 1);
      writeAndDetach(cluster);
      Path incarnation = FileOperations.list(backups.resolve(member.name())).getFirst();
      Path real = FileOperations.list(incarnation.resolve("bases")).getFirst();
      member.start();
      assertThat(member.process().awaitExit(TIMEOUT)).isEqualTo(1);

      member.start("--force-bootstrap", "--archive-base-interval=1s");
      await("a rotation").until(() -> member.countLogLines("saved backup") >= 3);

      assertThat(real).exists();
      Processes.run(
          ServerKind.snapshotCommand(
              "verify", backups.toString(), "--incarnation=" + incarnation.getFileName()));
    }
  }

  private static void writeAndDetach(Cluster cluster) throws Exception {
    try (RpcClient client = connect(cluster.member(0))) {
      client.kv().put("key", "value").join();
    }
    cluster.stop();
    for (ClusterMember member : cluster.members()) {
      Files.move(member.dataDirectory(), volume(member));
    }
  }

  private void mount(ClusterMember member) throws IOException {
    assumeTrue(
        Tmpfs.isAvailable(directory), "needs to mount: run as root with the capability SYS_ADMIN");
    Processes.run("mount", "--bind", volume(member).toString(), member.dataDirectory().toString());
    mounts.add(member.dataDirectory());
  }

  private static Path volume(ClusterMember member) {
    return member.directory().resolve("volume");
  }

  private static void assertKeys(Cluster cluster, long count) throws IOException {
    for (ClusterMember member : cluster.members()) {
      member.awaitHealthy();
      try (RpcClient client = connect(member)) {
        assertThat(client.kv().get("key").join().getCount()).isEqualTo(count);
      }
    }
  }

  private static RpcClient connect(ClusterMember member) {
    return RpcClient.builder(member.endpoint()).callTimeout(TIMEOUT).build();
  }
}
