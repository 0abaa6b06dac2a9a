package io.kvorum.e2e.snapshot;

import static io.kvorum.e2e.Defragmentation.defragment;
import static io.kvorum.e2e.Polling.await;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.assertConverges;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.put;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.writeExcluding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.Tmpfs;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests followers that return to a small store with a large undo window (decision 25).
@Tag("full")
class UndoWindowSnapshotIT {
  private static final String WINDOW_BYTES = "kvorum_undo_window_bytes";
  private static final String GAPS = "kvorum_archive_gaps_total";
  private static final int VALUE_BYTES = 512 << 10;
  private static final int WINDOW_MIB = 60;

  @TempDir private Path directory;

  @BeforeEach
  void check() throws Exception {
    assumeTrue(
        Tmpfs.isAvailable(directory),
        "needs to mount a tmpfs: run as root with the capability SYS_ADMIN");
  }

  @Test
  void followerWithoutRoomForTheWindow_returns_getsTheStoreAndDoctorReportsIt() throws Exception {
    try (Cluster cluster = start()) {
      ClusterMember follower = cluster.followers().getFirst();
      long last = fillWindowWithout(cluster, follower);
      follower.disk().orElseThrow().fillUntilFree(WINDOW_MIB - 10);

      follower.restart();

      assertConverges(cluster, last);
      ClusterMember leader = cluster.leader();
      assertThat(leader.process().metric(WINDOW_BYTES)).isGreaterThan(WINDOW_MIB << 20);
      follower.disk().orElseThrow().freeSpace();
      await("doctor names the shorter window")
          .until(() ->
              AdminGrpc.newBlockingStub(leader.channel())
                  .doctor(DoctorRequest.getDefaultInstance())
                  .toString()
                  .contains("The undo window of " + follower.name()));
    }
  }

  @Test
  void archiveInDirectories_followerReturns_getsTheWindowOnlyIfItFits() throws Exception {
    try (Cluster cluster =
        start("--archive=" + directory.resolve("archive"), "--archive-interval=100ms")) {
      ClusterMember follower = cluster.followers().getFirst();
      awaitArchived(follower);
      long last = fillWindowWithout(cluster, follower);

      follower.restart();

      assertConverges(cluster, last);
      awaitArchived(follower);
      assertThat(follower.receivedSnapshots()).isPositive();
      assertThat(follower.process().metric(GAPS)).isZero();

      last = fillWindowWithout(cluster, follower);
      follower.disk().orElseThrow().fillUntilFree(WINDOW_MIB - 10);

      follower.restart();

      assertConverges(cluster, last);
      assertThat(cluster.leader().process().metric(GAPS)).isZero();
    }
  }

  /// The follower has enough space to keep its window, but then not enough for the grown store.
  @Test
  void ownWindowLeavesNoRoomForTheStore_followerReturns_givesItUp() throws Exception {
    try (Cluster cluster = start()) {
      ClusterMember follower = cluster.followers().getFirst();
      fillWindow(cluster.leader());
      await("the follower has the window")
          .until(() -> follower.process().metric(WINDOW_BYTES) > WINDOW_MIB << 20);
      defragment(follower); // flushes, so that a replay of the log takes no space
      follower.stop();
      var _ = putValues(cluster.leader(), 220, i -> "big" + i);
      long last = writeExcluding(cluster, follower, 30, 10);
      follower.disk().orElseThrow().fillUntilFree(200);

      follower.restart();

      assertConverges(cluster, last);
    }
  }

  @Test
  void followerWithoutRoomForTheStore_returns_doctorNamesItsDisk() throws Exception {
    try (Cluster cluster = start("--snapshot-catchup-entries=20")) {
      ClusterMember leader = cluster.leader();
      ClusterMember follower = cluster.followers().getFirst();
      follower.stop();
      var _ = putValues(leader, 130, i -> "big" + i);
      long last = writeExcluding(cluster, follower, 30, 10);
      follower.disk().orElseThrow().fillUntilFree(120);

      follower.start();

      await("doctor names the disk")
          .until(
              () ->
                  AdminGrpc.newBlockingStub(leader.channel())
                      .doctor(DoctorRequest.getDefaultInstance())
                      .toString(),
              report ->
                  report.contains("its data disk has no room for it")
                      && report.contains("The data disk of " + follower.name())
                      && report.contains("cannot tolerate"));
      follower.disk().orElseThrow().freeSpace();
      await("the follower has a snapshot")
          .until(() -> follower.countLogLines("installed snapshot") > 0);
      follower.awaitHealthy();
      assertConverges(cluster, last);
    }
  }

  private Cluster start(String... flags) throws IOException {
    return Cluster.builder(directory).diskMebibytes(1024).stableLeader().flags(flags).start();
  }

  /// Stops the follower, and rewrites one key until the others have the window. Returns the last
  /// revision.
  private static long fillWindowWithout(Cluster cluster, ClusterMember follower) throws Exception {
    ClusterMember leader = cluster.leader();
    follower.stop();
    fillWindow(leader);
    return writeExcluding(cluster, follower, 30, 10);
  }

  private static void fillWindow(ClusterMember leader) {
    long revision = putValues(leader, WINDOW_MIB + 1, _ -> "k");
    var _ = leader.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  private static long putValues(ClusterMember leader, int mebibytes, IntFunction<String> keys) {
    SplittableRandom random = new SplittableRandom(1);
    byte[] value = new byte[VALUE_BYTES];
    long revision = 0;
    for (int i = 0; i < (mebibytes << 20) / VALUE_BYTES; i++) {
      random.nextBytes(value);
      revision = put(leader, keys.apply(i), ByteString.copyFrom(value));
    }
    return revision;
  }

  private static void awaitArchived(ClusterMember member) {
    long startNanos = System.nanoTime();
    await("the archive is current")
        .until(() ->
            (System.nanoTime() - startNanos) / 1e9
                > member.process().metric("kvorum_archive_age_seconds"));
  }
}
