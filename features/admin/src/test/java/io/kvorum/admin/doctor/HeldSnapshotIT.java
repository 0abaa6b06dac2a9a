package io.kvorum.admin.doctor;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.admin.AdminFeature;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.server.RunningMember;
import io.kvorum.server.ServerHooks;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.DefaultMessageSizeEstimator;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a follower whose snapshot is held back on its way, as that of a large store would be.
@Tag("full")
class HeldSnapshotIT {
  /// More than one chunk and the small files that can precede it, and less than two chunks.
  private static final int UNHELD_BYTES = 400_000;

  /// More than the 48 MiB that any connected peer may lack.
  private static final int WRITTEN_MEGABYTES = 60;

  private final CompletableFuture<Void> snapshotReleased = new CompletableFuture<>();
  private volatile CompletableFuture<Void> messagesReleased =
      CompletableFuture.completedFuture(null);
  private List<RunningMember> members;
  private RunningMember leader;
  private RunningMember follower;

  @BeforeEach
  void startTransfer(@TempDir Path directory) throws Exception {
    members =
        RunningMember.cluster(
            directory,
            3,
            it ->
                it.features(List.of(new AdminFeature()))
                    .set("snapshot-catchup-entries", "20")
                    .set("undo-window", "0s")
                    .set("election-timeout", "2000"));
    leader = members.getFirst();
    follower = members.getLast();
    leader.becomeLeader();
    follower.stop();
    // The log is also kept for the third member, whose reports of its position can be seconds old.
    writeMoreThanAPeerMayLack();
    Random random = new Random(1);
    for (int i = 0; i < 50; i++) {
      leader.put("k" + i, new BigInteger(160_000, random).toString(32));
    }
    truncateLog();
    follower.launch(builder ->
        builder.hooks(
            new ServerHooks() {
              @Override
              public void onPeerChannel(Channel channel) {
                channel.pipeline().addFirst(new Holder());
              }
            }));
    eventually(() -> assertThat(snapshots("send_inflights_total")).isOne());
  }

  @AfterEach
  void stop() {
    members.forEach(RunningMember::close);
  }

  @Test
  void transferIsHeld_diagnosed_showsItsProgressAndNoTolerance() throws Exception {
    eventually(() -> {
      DoctorResponse report =
          AdminGrpc.newBlockingStub(leader.channel()).doctor(DoctorRequest.getDefaultInstance());
      assertThat(report.getFailureTolerance()).isZero();
      assertThat(report.toString())
          .contains("c has yet to catch up")
          .containsPattern("receiving a snapshot, and has [23]\\d\\d[0-9.]* KiB of [0-9.]+ [KM]iB");
      assertThat(leader.metric("kvorum_cluster_failure_tolerance")).isZero();
      // Until then, no peer has been connected for long enough to allow a removal.
      assertThat(report.getMembersList()).allMatch(it -> it.getUptimeMillis() > 6_000);
    });

    MemberRemoveRequest removal =
        MemberRemoveRequest.newBuilder().setID(members.get(1).id()).build();
    assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(leader.channel()).memberRemove(removal))
        .hasMessageContaining("unhealthy cluster");
  }

  /// The last flushes come after the delivery and before the replay, so the replay always loses the
  /// race (raft-S10).
  @Test
  void transferIsHeld_writesAndFlushesGoOn_oneSnapshotIsEnough() throws Exception {
    writeMoreThanAPeerMayLack();
    messagesReleased = new CompletableFuture<>();
    snapshotReleased.complete(null);
    eventually(() -> assertThat(snapshots("send_success")).isOne());
    truncateLog();

    messagesReleased.complete(null);

    follower.server();
    eventually(() -> assertThat(snapshots("send_inflights_total")).isZero());
    assertThat(snapshots("send_success")).isOne();
  }

  private void writeMoreThanAPeerMayLack() {
    String value = "v".repeat(1_000_000);
    for (int i = 0; i < WRITTEN_MEGABYTES; i++) {
      leader.put("k", value);
    }
    truncateLog();
  }

  /// A physical compaction waits for a flush of the store. A truncation is deferred while an
  /// earlier one is running.
  private void truncateLog() {
    for (int i = 0; i < 3; i++) {
      long revision = leader.put("flush", "");
      var _ =
          leader
              .kv()
              .compact(
                  CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    }
  }

  /// Sums one of the leader's snapshot metrics over its peers.
  private double snapshots(String metric) throws IOException, InterruptedException {
    return leader
        .get("/metrics")
        .lines()
        .filter(line -> line.startsWith("etcd_network_snapshot_" + metric + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  /// Delays what arrives on one of the follower's peer connections, and keeps it in order.
  private final class Holder extends ChannelInboundHandlerAdapter {
    private CompletableFuture<Void> forwarded = CompletableFuture.completedFuture(null);
    private long bytes;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      boolean isSnapshot = !context.channel().config().isAutoRead() && bytes > UNHELD_BYTES;
      bytes += DefaultMessageSizeEstimator.DEFAULT.newHandle().size(message);
      CompletableFuture<Void> released = isSnapshot ? snapshotReleased : messagesReleased;
      if (forwarded.isDone() && released.isDone()) {
        context.fireChannelRead(message);
      } else {
        forwarded =
            forwarded.runAfterBothAsync(
                released,
                () -> context.fireChannelRead(message).fireChannelReadComplete(),
                context.executor());
      }
    }
  }
}
