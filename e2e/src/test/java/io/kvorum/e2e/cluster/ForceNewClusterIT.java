package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.proto.mvcc.Event;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two of three members are lost, and the third is restarted with `--force-new-cluster`.
@Tag("full")
class ForceNewClusterIT {
  private static final String FORCE = "--force-new-cluster";
  private static final String NO_STRICT_CHECK = "--strict-reconfig-check=false";
  private static final String KEEP_HISTORY = "--force-new-cluster-bump=0";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration TTL = Duration.ofMinutes(10);
  private static final long NO_QUORUM_WAIT_MILLIS = 2_000;
  private static final int WRITES = 200;

  @TempDir private Path directory;

  private Cluster cluster;
  private ClusterMember survivor;
  private List<ClusterMember> lost;
  private StatusResponse before;

  @BeforeEach
  void start() throws Exception {
    cluster = Cluster.start(directory, NO_STRICT_CHECK, KEEP_HISTORY);
    ClusterMember leader = cluster.leader();
    survivor = cluster.followers().getFirst();
    lost = List.of(leader, cluster.followers().getLast());
    before = survivor.status();
  }

  @AfterEach
  void stop() {

    cluster.close();
  }

  /// The writes that the cluster acknowledged.
  ///
  /// @param keys in write order; each has its own revision, starting at 2
  private record Acknowledged(List<String> keys, long lease) {}

  /// Kills a follower and later the leader while clients write. The survivor then holds everything
  /// that was acknowledged, but has not learned that the last entries are committed.
  private Acknowledged writeAndKillTwoMembers() throws Exception {
    List<String> keys = new ArrayList<>();
    CountDownLatch enough = new CountDownLatch(WRITES);
    try (RpcClient client = RpcClient.of(lost.getFirst().endpoint())) {
      long lease = client.lease().grant(TTL).join().getID();
      client.kv().put(Put.of("leased", "v").lease(lease)).join();
      keys.add("leased");
      lost.getLast().kill();
      Thread killer = Thread.ofVirtual().start(() -> killLeaderAfter(enough));
      try {
        while (true) {
          String key = "k" + keys.size();
          client.kv().put(key, "v").join();
          keys.add(key);
          enough.countDown();
        }
      } catch (CompletionException _) {
        killer.join();
        return new Acknowledged(List.copyOf(keys), lease);
      }
    }
  }

  private void killLeaderAfter(CountDownLatch writes) {
    try {
      writes.await();
      lost.getFirst().kill();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void assertSingleMemberCluster() {
    assertThat(members()).containsExactly(before.getHeader().getMemberId());
    assertThat(survivor.status().getHeader().getClusterId())
        .isEqualTo(before.getHeader().getClusterId());
  }

  private List<Long> members() {
    return survivor
        .cluster()
        .memberList(MemberListRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .map(member -> member.getID())
        .toList();
  }

  private void assertContains(Acknowledged written) throws Exception {
    try (RpcClient client = RpcClient.of(survivor.endpoint())) {
      List<String> keys = written.keys();
      assertThat(client.kv().get(Get.prefix("").keysOnly()).join().getKvsList())
          .extracting(pair -> pair.getKey().toStringUtf8())
          .containsAll(keys);
      assertThat(firstEvents(client, keys.size())).isEqualTo(keys);
      var lease = client.lease().timeToLiveWithKeys(written.lease()).join();
      assertThat(lease.getTTL()).isPositive();
      assertThat(lease.getKeysList())
          .extracting(key -> key.toStringUtf8())
          .containsExactly("leased");
      assertThat(client.kv().put("later", "v").join().getHeader().getRevision())
          .isGreaterThan(keys.size() + 1L);
    }
  }

  /// Returns the keys of the first events that a watch from revision 1 receives.
  private static List<String> firstEvents(RpcClient client, int count) throws InterruptedException {
    BlockingQueue<Event> events = new LinkedBlockingQueue<>();
    WatchObserver listener =
        new WatchObserver() {
          @Override
          public void onEvents(List<Event> some) {
            events.addAll(some);
          }

          @Override
          public void onError(RpcException reason) {
            throw new AssertionError(reason);
          }
        };
    List<String> keys = new ArrayList<>();
    try (ClientWatcher _ = client.watch().watch(WatchSpec.prefix("").from(1), listener)) {
      while (keys.size() < count) {
        Event event = events.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        assertThat(event).as("event after %d", keys.size()).isNotNull();
        keys.add(event.getKv().getKey().toStringUtf8());
        assertThat(event.getKv().getModRevision()).isEqualTo(keys.size() + 1L);
      }
    }
    return keys;
  }

  @Test
  void lastSurvivorOfThree_forceNewCluster_keepsAcknowledgedWritesAndCanGrow() throws Exception {
    Acknowledged written = writeAndKillTwoMembers();
    survivor.kill();
    assertUnavailableWithoutQuorum();

    survivor.restart(FORCE);
    assertSingleMemberCluster();
    assertContains(written);
    assertThat(survivor.logFile()).content().contains("FORCING A NEW CLUSTER");

    survivor.kill(); // its state was not flushed yet, so it replays the log
    survivor.restart(FORCE);
    assertSingleMemberCluster();
    assertContains(written);

    List<ClusterMember> grown = grow();
    survivor.restart(FORCE); // acts only once

    assertThat(members()).hasSize(3).contains(before.getHeader().getMemberId());
    for (ClusterMember member : grown) {
      try (RpcClient client = RpcClient.of(member.endpoint())) {
        assertThat(client.kv().get(written.keys().getLast()).join().getCount()).isOne();
      }
    }

    survivor.restart();
    survivor.restart(FORCE);
    assertSingleMemberCluster();
  }

  /// Checks that the survivor has no quorum without the flag.
  private void assertUnavailableWithoutQuorum() throws Exception {
    survivor.start();
    TimeUnit.MILLISECONDS.sleep(NO_QUORUM_WAIT_MILLIS);
    assertThat(survivor.isRunning()).isTrue();
    assertThat(survivor.process().isHealthy()).isFalse();
  }

  /// Adds two members one at a time, and returns all members once they agree on the membership.
  private List<ClusterMember> grow() throws Exception {

    List<ClusterMember> grown = new ArrayList<>();
    for (String name : List.of("n4", "n5")) {
      ClusterMember member = cluster.addMember(name);
      member.start();
      member.awaitHealthy();
      grown.add(member);
    }
    return grown;
  }

  @Test
  void oldMembers_restarted_areAnotherIncarnation_andDoNotDisruptCluster() throws Exception {
    Acknowledged written = writeAndKillTwoMembers();
    survivor.restart(FORCE);
    long term = survivor.status().getRaftTerm();

    startLostMembers();
    assertLostMembersAreRejected();
    assertThat(survivor.status().getRaftTerm()).isEqualTo(term);
    assertSingleMemberCluster();

    survivor
        .kill(); // its log still has the old configuration, in which the other two form a quorum
    survivor.restart();

    assertSingleMemberCluster();
    assertContains(written);
  }

  private void startLostMembers() throws IOException {
    for (ClusterMember member : lost) {
      member.start();
    }
  }

  private void assertLostMembersAreRejected() {
    for (ClusterMember member : lost) {
      await("a rejection").until(() -> member.countLogLines("different incarnation") > 0);
    }
  }
}
