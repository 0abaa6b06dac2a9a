package io.kvorum.e2e.snapshot;

import static io.kvorum.e2e.Polling.await;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.GET_LAST;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.assertConverges;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.localRevision;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.put;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.writeExcluding;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests a follower that was down so long that the leader no longer has the entries it needs.
@Tag("slow")
@Timeout(1200)
class SnapshotIT {
  private static final String INSTALLED = "installed snapshot";
  private static final int WRITES = 200;

  /// More entries than a leader sends to an unresponsive member.
  private static final int MANY_WRITES = 1_200;

  /// That many values exceed the 48 MiB that are retained for a paused but connected member.
  private static final int VALUE_BYTES = 48_000;

  @TempDir private Path directory;
  private Cluster cluster;
  private ClusterMember follower;
  private long installedBefore;

  /// The last revision before the test.
  private long start;

  /// The tests cannot share a cluster, because a leader keeps more of its log after a transfer.
  @BeforeEach
  void startCluster() throws Exception {
    cluster = Cluster.start(directory, "--snapshot-catchup-entries=20");
    follower = cluster.followers().getFirst();
    installedBefore = follower.countLogLines(INSTALLED);
    start = put(cluster.leader(), "first", ByteString.EMPTY);
  }

  @AfterEach
  void stopCluster() {
    cluster.close();
  }

  /// The member logs the installation only after the new state has become readable.
  private void assertInstalled() {
    await("the installation to be logged")
        .until(() -> follower.countLogLines(INSTALLED) > installedBefore);
  }

  @Test
  @Tag("full")
  void followerKilled_logCompactedMeanwhile_catchesUpFromSnapshot() throws Exception {
    follower.kill();
    long last = writeExcluding(cluster, follower, WRITES);

    follower.restart();

    assertConverges(cluster, last);
    assertInstalled();
    assertThat(follower.receivedSnapshots()).isPositive();
    assertThat(follower.process().metric("etcd_network_snapshot_receive_success")).isPositive();
    follower.restart();
    assertConverges(cluster, last);
  }

  @Test
  @Tag("full")
  void memberAdded_withAnEmptyState_startsWithASnapshot() throws Exception {
    ClusterMember leader = cluster.leader();
    for (int i = 0; i < 50; i++) {
      put(leader, "k" + i, Values.random(new SplittableRandom(i)));
    }

    ClusterMember joined = cluster.addMember("n4");
    try {
      joined.start();
      joined.awaitHealthy();
      assertThat(joined.countLogLines(INSTALLED)).isPositive();
      assertConverges(cluster, put(leader, "last", ByteString.EMPTY));
      joined.restart();
      assertConverges(cluster, put(leader, "last", ByteString.EMPTY));
    } finally {
      cluster.removeMember(joined);
      joined.close();
    }
  }

  @Test
  @Tag("full")
  void pausedFollowerWithOpenWatch_installsSnapshotWhileServing_missesNoEvents() throws Exception {
    BlockingQueue<WatchResponse> responses = watchFollower();
    follower.pause();
    long last = writeExcluding(cluster, follower, MANY_WRITES, VALUE_BYTES);

    follower.resume();
    CompletableFuture<Long> serializable = CompletableFuture.supplyAsync(() -> readUntil(last));
    var linearizable = follower.kv().range(GET_LAST);

    assertThat(linearizable.getKvs(0).getValue().toStringUtf8()).isEqualTo(Long.toString(last));
    assertThat(serializable.get()).isPositive();
    assertInstalled();
    long next = start + 1;
    while (next <= last) {
      WatchResponse response = take(responses);
      assertThat(response.getCanceled()).isFalse();
      for (var event : response.getEventsList()) {
        assertThat(event.getKv().getModRevision()).isEqualTo(next);
        next++;
      }
    }
    assertConverges(cluster, last);
  }

  /// Reads from this member until it reaches revision `last`. Its revision must never decrease.
  private long readUntil(long last) {
    long reads = 0;
    long seen = 0;
    while (seen < last) {
      long revision = localRevision(follower);
      assertThat(revision).isGreaterThanOrEqualTo(seen);
      seen = revision;
      reads++;
    }
    return reads;
  }

  @Test
  @Tag("full")
  void followerPaused_historyCompactedMeanwhile_watchIsCanceledAsCompacted() throws Exception {
    BlockingQueue<WatchResponse> responses = watchFollower();
    follower.pause();
    long written = writeExcluding(cluster, follower, MANY_WRITES, VALUE_BYTES);
    ClusterMember other = cluster.leader();
    var _ = other.kv().compact(CompactionRequest.newBuilder().setRevision(written).build());
    long last = writeExcluding(cluster, follower, WRITES);

    follower.resume();

    WatchResponse response = take(responses);
    while (!response.getCanceled()) { // events before the cancellation
      response = take(responses);
    }
    assertThat(response.getCompactRevision()).isEqualTo(written);
    assertInstalled();
    assertConverges(cluster, last);
  }

  @Test
  void receiverKilled_duringTransfer_restartsAndCatchesUp() throws Exception {
    long last = loadWithoutFollower();
    follower.start();
    awaitTransfer();
    follower.kill();

    follower.restart();

    assertConverges(cluster, last);
    assertInstalled();
  }

  @Test
  @Tag("full")
  void senderKilled_duringTransfer_followerGetsSnapshotFromNextLeader() throws Exception {
    long last = loadWithoutFollower();
    ClusterMember leader = cluster.leader();
    follower.start();
    awaitTransfer();

    leader.restart();
    assertConverges(cluster, last);
    assertInstalled();
  }

  private long loadWithoutFollower() throws Exception {
    follower.kill();
    return writeExcluding(cluster, follower, 40, 1 << 20);
  }

  private void awaitTransfer() throws InterruptedException {
    Path incoming = follower.dataDirectory().resolve("member/snap/incoming");
    while (!Files.exists(incoming)) {
      TimeUnit.MILLISECONDS.sleep(1);
    }
  }

  private BlockingQueue<WatchResponse> watchFollower() throws InterruptedException {
    BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(follower.channel())
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    responses.add(response);
                  }

                  @Override
                  public void onError(Throwable failure) {}

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("\0"))
                    .setRangeEnd(ByteString.copyFromUtf8("\0"))
                    .setStartRevision(start + 1))
            .build());
    assertThat(take(responses).getCreated()).isTrue();
    return responses;
  }

  private static WatchResponse take(BlockingQueue<WatchResponse> responses)
      throws InterruptedException {
    WatchResponse response = responses.poll(60, TimeUnit.SECONDS);
    assertThat(response).as("watch response").isNotNull();
    return response;
  }
}
