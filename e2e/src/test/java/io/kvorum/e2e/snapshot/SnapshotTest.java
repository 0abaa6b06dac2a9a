package io.kvorum.e2e.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.kvorum.e2e.snapshot.SmallCluster.Node;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A follower was away for so long that the leader no longer has the entries it misses.
@Timeout(1200)
class SnapshotTest {
  private static final String INSTALLED = "installed snapshot";
  private static final int WRITES = 200;

  /// More entries than a leader sends to a member that does not answer.
  private static final int MANY_WRITES = 1_200;

  @TempDir private static Path directory;
  private static SmallCluster cluster;
  private Node follower;
  private long installedBefore;

  /// The last revision before the test.
  private long start;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = SmallCluster.start(directory);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @BeforeEach
  void chooseFollower() throws Exception {
    follower = cluster.follower();
    installedBefore = follower.timesLogged(INSTALLED);
    start = cluster.leader().put("first", ByteString.EMPTY);
  }

  private void assertInstalled() throws IOException {
    assertThat(follower.timesLogged(INSTALLED)).isGreaterThan(installedBefore);
  }

  @Test
  void followerKilled_logDroppedMeanwhile_startsAndCatchesUpBySnapshot() throws Exception {
    follower.kill();
    long last = cluster.writeWithout(follower, WRITES, 100);

    follower.restart();

    cluster.assertEqualAt(last);
    assertInstalled();
    assertThat(follower.metric("etcd_network_snapshot_receive_success")).isPositive();
    follower.kill();
    follower.restart();
    cluster.assertEqualAt(last);
  }

  @Test
  void memberAdded_withAnEmptyState_startsWithASnapshot() throws Exception {
    Node leader = cluster.leader();
    for (int i = 0; i < 50; i++) {
      leader.put("k" + i, ByteString.copyFromUtf8("v"));
    }

    Node joined = cluster.join();

    try {
      assertThat(joined.timesLogged(INSTALLED)).isPositive();
      cluster.assertEqualAt(leader.put("last", ByteString.EMPTY));
      joined.kill();
      joined.restart();
      cluster.assertEqualAt(leader.put("last", ByteString.EMPTY));
    } finally {
      cluster.remove(joined);
    }
  }

  @Test
  void followerPaused_withAWatchOpen_installsWhileServingAndTheWatchMissesNothing()
      throws Exception {
    BlockingQueue<WatchResponse> responses = watchFollower();
    follower.signal("STOP");
    long last = cluster.writeWithout(follower, MANY_WRITES, 100);

    follower.signal("CONT");
    CompletableFuture<Long> serializable = CompletableFuture.supplyAsync(() -> readUntil(last));
    var linearizable = follower.kv().range(follower.get("last").build());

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
    cluster.assertEqualAt(last);
  }

  /// Reads from this member until it shows revision `last`. Its revision must never fall.
  private long readUntil(long last) {
    long reads = 0;
    long seen = 0;
    while (seen < last) {
      long revision =
          follower
              .kv()
              .range(follower.get("last").setSerializable(true).build())
              .getHeader()
              .getRevision();
      assertThat(revision).isGreaterThanOrEqualTo(seen);
      seen = revision;
      reads++;
    }
    return reads;
  }

  @Test
  void followerPaused_historyCompactedMeanwhile_theWatchIsCancelledAsCompacted() throws Exception {
    BlockingQueue<WatchResponse> responses = watchFollower();
    follower.signal("STOP");
    long written = cluster.writeWithout(follower, MANY_WRITES, 100);
    Node other = cluster.leader();
    var _ = other.kv().compact(CompactionRequest.newBuilder().setRevision(written).build());
    long last = cluster.writeWithout(follower, WRITES, 100);

    follower.signal("CONT");

    WatchResponse response = take(responses);
    while (!response.getCanceled()) { // events before the cancellation
      response = take(responses);
    }
    assertThat(response.getCompactRevision()).isEqualTo(written);
    assertInstalled();
    cluster.assertEqualAt(last);
  }

  @Test
  void receiverKilled_duringTheTransfer_startsAgainAndCatchesUp() throws Exception {
    long last = loadWithoutFollower();
    for (int round = 0; round < 3; round++) {
      follower.spawn();
      awaitTransfer();
      follower.kill();
    }

    follower.restart();

    cluster.assertEqualAt(last);
    assertInstalled();
  }

  @Test
  void senderKilled_duringTheTransfer_theFollowerGetsItFromTheNextLeader() throws Exception {
    long last = loadWithoutFollower();
    Node leader = cluster.leader();
    follower.spawn();
    awaitTransfer();

    leader.kill();

    leader.restart();
    cluster.assertEqualAt(last);
    assertInstalled();
  }

  private long loadWithoutFollower() throws Exception {
    follower.kill();
    return cluster.writeWithout(follower, 40, 1 << 20);
  }

  private void awaitTransfer() throws InterruptedException {
    while (!Files.exists(follower.incoming())) {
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
    assertThat(response).as("nothing came").isNotNull();
    return response;
  }
}
