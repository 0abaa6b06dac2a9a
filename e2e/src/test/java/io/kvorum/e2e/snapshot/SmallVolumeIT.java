package io.kvorum.e2e.snapshot;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.common.FileOperations;
import io.kvorum.e2e.Tmpfs;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.PutRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that members get by on volumes of a few times their store's size, without an operator
/// (decision 11).
@Tag("full")
class SmallVolumeIT {
  private static final int VALUE_BYTES = 100_000;
  private static final int VALUES_PER_COMPACTION = 100;

  @TempDir private Path directory;
  private final SplittableRandom random = new SplittableRandom(Long.getLong("kvorum.seed", 1));
  private int writes;
  private int refusals;

  @BeforeEach
  void check() throws Exception {
    assumeTrue(
        Tmpfs.isAvailable(directory),
        "needs to mount a tmpfs: run as root with the capability SYS_ADMIN");
  }

  /// The link is barely faster than the writes, so the store is replaced twice during the transfer.
  @Test
  void followerNeedsASnapshot_slowLinkAndSteadyWrites_returnsWithOneTransfer() throws Exception {
    int keys = 400;
    try (Cluster cluster = Cluster.builder(directory).diskMebibytes(300).stableLeader().start()) {
      ClusterMember leader = cluster.leader();
      ClusterMember follower = cluster.followers().getFirst();
      follower.stop();
      for (int i = 0; i < 4 * keys; i++) {
        write(leader, i < keys ? i : random.nextInt(keys));
        Thread.sleep(10);
      }
      refusals = 0;
      int port = loopbackPort();

      try (TcpProxy proxy =
          TcpProxy.start(
              new InetSocketAddress(
                  InetAddress.getLoopbackAddress(), URI.create(follower.peerUrl()).getPort()),
              new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
        proxy.throttle(24e6);
        follower.start("--listen-peer-urls=http://127.0.0.1:" + port);
        long startNanos = System.nanoTime();
        for (int i = 0; follower.countLogLines("ready to serve client requests") < 2; i++) {
          assertThat(i).as("writes, 20 per second, until the follower is back").isLessThan(4_000);
          write(leader, random.nextInt(keys));
          Thread.sleep(Duration.ofMillis(50L * i).minusNanos(System.nanoTime() - startNanos));
        }

        assertThat(follower.receivedSnapshots()).isOne();
        assertThat(leader.countLogLines("sending snapshot")).isOne();
        assertThat(refusals).isZero();
      }
    }
  }

  /// The rewrites leave about 55 MiB of deleted values, among live ones in every file.
  @Test
  void diskIsNearlyFullOfDeletedValues_leftAlone_putsAreAcceptedAgain() throws Exception {
    int keys = 400;
    try (Cluster cluster =
        Cluster.builder(directory).size(1).diskMebibytes(1024).flags("--undo-window=0").start()) {
      ClusterMember member = cluster.member(0);
      for (int i = 0; i < keys + 600; i++) {
        write(member, i < keys ? i : random.nextInt(keys));
      }
      Tmpfs disk = member.disk().orElseThrow();
      long usedBytes =
          FileOperations.totalBytes(disk.root()) - FileOperations.usableBytes(disk.root());

      disk.resize((int) (usedBytes >> 20) + 45);

      await("a nearly full disk").until(() -> member.countLogLines("disk is nearly full") > 0);
      await("room").until(() -> member.countLogLines("disk has room again") > 0);
      await("a put")
          .ignoreExceptions()
          .until(() -> CatchUpWorkload.put(member, "k", ByteString.EMPTY) > 0);
    }
  }

  @Test
  void learnerNeverCame_removed_itsLogIsReleasedWithoutFurtherWrites() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).size(1).start()) {
      ClusterMember member = cluster.member(0);
      ClusterMember learner = cluster.addLearner("absent");
      ByteString value = ByteString.copyFrom(new byte[1 << 20]);
      PutRequest copy =
          PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setIgnoreValue(true).build();
      for (int i = 0; i < 150; i++) {
        long _ = CatchUpWorkload.put(member, "k", value);
        var _ = member.kv().put(copy); // the log is kept while it is smaller than the store
      }
      assertThat(countSegments(member)).isGreaterThan(8);

      cluster.removeMember(learner);

      await("the log is released").until(() -> countSegments(member) <= 3);
    }
  }

  private static long countSegments(ClusterMember member) throws IOException {
    return FileOperations.list(member.dataDirectory().resolve("member/wal")).stream()
        .filter(file -> file.toString().endsWith(".segment"))
        .count();
  }

  /// Puts a value that does not compress, and sometimes compacts the history.
  private void write(ClusterMember member, int key) {
    byte[] value = new byte[VALUE_BYTES];
    random.nextBytes(value);
    try {
      long revision = CatchUpWorkload.put(member, "k" + key, ByteString.copyFrom(value));
      if (++writes % VALUES_PER_COMPACTION == 0) {
        var _ = member.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
      }
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      refusals++;
    }
  }
}
