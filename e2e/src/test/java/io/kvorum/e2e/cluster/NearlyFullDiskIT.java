package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.Tmpfs;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.health.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests members whose disks are nearly full (decision 11).
@Tag("full")
class NearlyFullDiskIT {
  private static final int DISK_MIB = 400;
  private static final String TOLERANCE = "kvorum_cluster_failure_tolerance";
  private static final String BASE_BYTES = "kvorum_backup_last_size_bytes";
  private static final String WINDOW_BYTES = "kvorum_undo_window_bytes";
  private static final String REJECTING = "kvorum_disk_rejecting_writes";

  @TempDir private Path directory;

  @BeforeEach
  void check() throws Exception {
    assumeTrue(
        Tmpfs.isAvailable(directory),
        "needs to mount a tmpfs: run as root with the capability SYS_ADMIN");
  }

  @Test
  void threeMembers_disksFillOneAfterAnother_moveLeadershipThenRejectGrowth() throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory).diskMebibytes(DISK_MIB).stableLeader().start()) {
      ClusterMember first = cluster.leader();
      awaitMetric(first, TOLERANCE, 1);

      disk(first).fillUntilFree(40);
      awaitMetric(first, actions("disk_full_transfer"), 1);
      ClusterMember second = cluster.leader();
      assertThat(second).isNotSameAs(first);
      assertThat(tryPut(first, "kept", ByteString.EMPTY)).isTrue();
      assertThat(messages(doctor(second)))
          .anyMatch(it -> it.startsWith("The data disk of " + first.name() + " is nearly full"))
          .anyMatch(it -> it.contains("transferred leadership to " + second.name()));

      disk(second).fillUntilFree(40);
      awaitMetric(second, actions("disk_full_transfer"), 1);
      ClusterMember third = cluster.leader();
      long term = third.status().getRaftTerm();
      assertThat(third).isNotIn(first, second);
      for (ClusterMember member : cluster.members()) {
        awaitMetric(member, REJECTING, 1);
        assertThat(tryPut(member, "rejected", ByteString.EMPTY)).isFalse();
        assertThat(count(member, "kept")).isEqualTo(1);
      }
      assertThat(doctor(third).getSeverity()).isEqualTo(Finding.Severity.CRITICAL);
      assertThat(third.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList())
          .isEmpty();

      disk(second).freeSpace();
      awaitMetric(third, actions("disk_full_resume"), 1);
      assertThat(tryPut(third, "resumed", ByteString.EMPTY)).isTrue();
      assertThat(third.status().getRaftTerm()).isEqualTo(term);

      second.kill(); // the quorum now depends on the disk of the first member
      awaitMetric(third, TOLERANCE, 0);
      awaitMetric(third, REJECTING, 1);
      assertThat(doctor(third).getFailureTolerance()).isZero();
    }
  }

  @Test
  void singleMember_putsFillItsDisk_recoversThroughADeleteAndACompaction() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).diskMebibytes(DISK_MIB).start()) {
      ClusterMember member = cluster.member(0);
      SplittableRandom random = new SplittableRandom(57);
      await("a put is rejected")
          .until(() -> !tryPut(member, "big/" + random.nextLong(), randomValue(random)));

      long revision =
          member
              .kv()
              .deleteRange(
                  DeleteRangeRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("big/"))
                      .setRangeEnd(ByteString.copyFromUtf8("big0"))
                      .build())
              .getHeader()
              .getRevision();
      var _ = member.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());

      await("a put succeeds").until(() -> tryPut(member, "small", ByteString.EMPTY));
    }
  }

  @Test
  void separateLogDisk_nearlyFull_leasesStillExpire() throws Exception {
    try (Tmpfs logDisk = Tmpfs.mount(directory.resolve("log"), DISK_MIB);
        Cluster cluster =
            Cluster.builder(directory)
                .size(1)
                .flags("--wal-dir=" + logDisk.root().resolve("wal"))
                .start()) {
      ClusterMember member = cluster.member(0);
      long lease =
          LeaseGrpc.newBlockingStub(member.channel())
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(4).build())
              .getID();
      var _ =
          member
              .kv()
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("leased"))
                      .setLease(lease)
                      .build());

      logDisk.fillUntilFree(40);
      awaitMetric(member, REJECTING, 1);

      await("the lease expires").until(() -> count(member, "leased") == 0);
      assertThat(tryPut(member, "rejected", ByteString.EMPTY)).isFalse();
      assertThat(messages(doctor(member))).anyMatch(it -> it.startsWith("The log disk of"));
    }
  }

  @Test
  void noSpaceForACopyOfTheStore_defragment_failsUntilSpaceIsFreed() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).diskMebibytes(DISK_MIB).start()) {
      ClusterMember member = cluster.member(0);
      SplittableRandom random = new SplittableRandom(57);
      for (int i = 0; i < 30; i++) {
        assertThat(tryPut(member, "big/" + i, randomValue(random))).isTrue();
      }
      disk(member).fillUntilFree(20);

      assertThatThrownBy(
              () -> member.maintenance().defragment(DefragmentRequest.getDefaultInstance()))
          .hasMessageStartingWith("RESOURCE_EXHAUSTED: kvorum: not enough disk space");

      assertThat(count(member, "big/0")).isEqualTo(1);
      disk(member).freeSpace();
      var _ = member.maintenance().defragment(DefragmentRequest.getDefaultInstance());
    }
  }

  /// The store has 30 MiB of values that are small enough to be part of their records, and a backup
  /// leaves 126 MiB. That leaves room to sort the keys, but not the records.
  @Test
  void noSpaceForACopyOfTheStore_backupStreamed_equalsOneWithSpace() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).diskMebibytes(1024).start()) {
      ClusterMember member = cluster.member(0);
      rewriteAndCompact(member, 30, 1);
      ByteString expected = streamBackup(member);
      disk(member).fillUntilFree(145);

      assertThat(streamBackup(member)).isEqualTo(expected);

      disk(member).fillUntilFree(100);
      assertThatThrownBy(() -> streamBackup(member)).hasMessageContaining("a backup requires");
    }
  }

  @Test
  void noSpaceForACopyOfTheUndoWindow_defragment_finishesAndKeepsTheWindow() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).diskMebibytes(1024).start()) {
      ClusterMember member = cluster.member(0);
      rewriteAndCompact(member, 2, 50);
      disk(member).fillUntilFree(230);

      var _ = member.maintenance().defragment(DefragmentRequest.getDefaultInstance());

      awaitMetric(member, "etcd_disk_backend_defrag_duration_seconds_count", 1);
      assertThat(member.process().metric(WINDOW_BYTES)).isGreaterThan(98 << 20);
    }
  }

  /// Writes keys of 1 KiB, and compacts all but their last versions into the undo window.
  private static void rewriteAndCompact(ClusterMember member, int mebibytes, int times) {
    SplittableRandom random = new SplittableRandom(59);
    byte[] value = new byte[1 << 10];
    long revision = 0;
    for (int key = 0; key < times * (mebibytes << 10); ) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (; txn.getSuccessCount() < 128; key++) {
        random.nextBytes(value);
        txn.addSuccessBuilder()
            .getRequestPutBuilder()
            .setKey(ByteString.copyFromUtf8("k" + key % (mebibytes << 10)))
            .setValue(ByteString.copyFrom(value));
      }
      revision = member.kv().txn(txn.build()).getHeader().getRevision();
    }
    var _ =
        member
            .kv()
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  /// Returns the last message, which is the digest.
  private static ByteString streamBackup(ClusterMember member) {
    ByteString last = ByteString.EMPTY;
    var responses = member.maintenance().snapshot(SnapshotRequest.getDefaultInstance());
    while (responses.hasNext()) {
      last = responses.next().getBlob();
    }
    return last;
  }

  /// A store of 40 MiB rejects writes below 144 MiB of free space, and its archive leaves 216 MiB.
  @Test
  void archiveSharesTheDisk_itFills_archiveWaitsAndDeletesNothing() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).diskMebibytes(1024).build()) {
      ClusterMember member = cluster.member(0);
      Path archive = disk(member).root().resolve("archive");
      member.addFlags("--archive=" + archive, "--archive-interval=100ms");
      cluster.start();
      SplittableRandom random = new SplittableRandom(58);
      await("the first base").until(() -> member.process().metric(BASE_BYTES) > 0);
      for (int i = 0; i < 40; i++) {
        assertThat(tryPut(member, "big/" + i, randomValue(random))).isTrue();
      }
      putAndAwaitArchived(member);
      putAndAwaitArchived(member);
      member.stop();
      member.restart("--archive-base-interval=1s");
      await("a large base").until(() -> member.process().metric(BASE_BYTES) > 40 << 20);
      member.stop();
      cluster.start();
      List<Path> bases = bases(archive);

      await("the archive lacks room")
          .until(() -> {
            disk(member).fillUntilFree(190);
            assertThat(tryPut(member, "small", ByteString.EMPTY)).isTrue();
            return messages(doctor(member)).stream()
                .anyMatch(it -> it.contains("more bytes for a backup"));
          });
      assertThat(bases).hasSizeGreaterThan(1).allMatch(Files::exists);

      disk(member).freeSpace();
      putAndAwaitArchived(member);
    }
  }

  private static List<Path> bases(Path archive) throws IOException {
    try (Stream<Path> files = Files.walk(archive)) {
      return files.filter(file -> file.toString().endsWith(".db.zst")).sorted().toList();
    }
  }

  private static void putAndAwaitArchived(ClusterMember member) {
    assertThat(tryPut(member, "small", ByteString.EMPTY)).isTrue();
    long startNanos = System.nanoTime();
    await("the archive has the put")
        .until(() ->
            (System.nanoTime() - startNanos) / 1e9
                > member.process().metric("kvorum_archive_age_seconds"));
  }

  private static Tmpfs disk(ClusterMember member) {
    return member.disk().orElseThrow();
  }

  private static String actions(String kind) {
    return "kvorum_automatic_actions_total{action=\"" + kind + "\"}";
  }

  private static void awaitMetric(ClusterMember member, String series, int value) {
    await("%s is %d on %s".formatted(series, value, member.name()))
        .until(() -> member.process().metric(series) == value);
  }

  private static ByteString randomValue(SplittableRandom random) {
    byte[] bytes = new byte[1 << 20];
    random.nextBytes(bytes); // zeros would take no space in blob files
    return ByteString.copyFrom(bytes);
  }

  /// Returns false if the put fails with etcd's NOSPACE error.
  private static boolean tryPut(ClusterMember member, String key, ByteString value) {
    try {
      var _ =
          member
              .kv()
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8(key))
                      .setValue(value)
                      .build());
      return true;
    } catch (StatusRuntimeException e) {
      assertThat(e)
          .hasMessage(
              Status.Code.RESOURCE_EXHAUSTED + ": etcdserver: mvcc: database space exceeded");
      return false;
    }
  }

  private static long count(ClusterMember member, String key) {
    return member
        .kv()
        .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
        .getCount();
  }

  private static DoctorResponse doctor(ClusterMember member) {
    return AdminGrpc.newBlockingStub(member.channel()).doctor(DoctorRequest.getDefaultInstance());
  }

  private static List<String> messages(DoctorResponse response) {
    return response.getFindingsList().stream().map(Finding::getMessage).toList();
  }
}
