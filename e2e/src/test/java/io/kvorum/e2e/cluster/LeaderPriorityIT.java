package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.health.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests two sites and a distant arbiter (decision 6).
@Tag("full")
class LeaderPriorityIT {
  private static final int ARBITER = 2;
  private static final Duration ONE_WAY_DELAY = Duration.ofMillis(50);
  private static final String TRANSFERS =
      "kvorum_automatic_actions_total{action=\"priority_transfer\"}";
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();

  @TempDir private Path directory;

  @Test
  void preferredMemberIsDown_itStarts_takesOverAndWritesWithoutTheArbiter() throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory)
            .flags("--bootstrap-with-quorum")
            .proxied()
            .stableLeader()
            .build()) {
      ClusterMember preferred = cluster.member(0);
      delayArbiter(cluster);
      cluster.member(1).start();
      cluster.member(ARBITER).start();
      ClusterMember first = cluster.leader();

      preferred.start("--leader-priority=5");

      first.awaitHealthy();
      await("a transfer").until(() -> first.process().metric(TRANSFERS) == 1);
      await("doctor reports it")
          .untilAsserted(() ->
              assertThat(findings(preferred))
                  .anyMatch(it -> it.startsWith("n1 leads with the highest priority"))
                  .anyMatch(it -> it.contains("to n1, which has a higher priority")));
      forEachRoute(ARBITER, cluster.network()::block);
      var _ = preferred.kv().put(PUT);
    }
  }

  /// Uses the default timeouts, and prints the latencies and interruptions. A site is lost without
  /// its connections being closed, which is the slowest failure to detect.
  @Test
  @Timeout(900)
  void twoSitesAndAnArbiter_leadingSiteIsLost_otherSiteTakesOver() throws Exception {
    try (Cluster cluster = startSites()) {
      for (int round = 0; round < 8; round++) {
        await("a site leads a healthy cluster").until(() -> isSettled(cluster));
        int lost = cluster.members().indexOf(cluster.leader());
        ClusterMember survivor = cluster.member(1 - lost);
        printLatency("a site leads", survivor);
        long term = survivor.status().getRaftTerm();

        Writer writer = new Writer(survivor);
        writer.writeUntil(() -> true);
        forEachRoute(lost, cluster.network()::block);
        writer.writeUntil(survivor::isLeader);

        System.out.printf(
            "lost n%d: writes paused for %d ms, over %d terms%n",
            lost + 1, writer.longestGap().toMillis(), survivor.status().getRaftTerm() - term);
        cluster.network().heal();
        delayArbiter(cluster);
      }
    }
  }

  @Test
  @Timeout(600)
  void twoSitesAndAnArbiter_otherSiteIsLost_writesContinueWithoutAnElection() throws Exception {
    try (Cluster cluster = startSites()) {
      for (int round = 0; round < 4; round++) {
        await("a site leads a healthy cluster").until(() -> isSettled(cluster));
        ClusterMember leader = cluster.leader();
        int lost = 1 - cluster.members().indexOf(leader);
        long term = leader.status().getRaftTerm();

        Writer writer = new Writer(leader);
        writer.writeUntil(() -> true);
        forEachRoute(lost, cluster.network()::block);
        writer.writeUntil(() -> cluster.member(lost).status().getLeader() == 0);
        cluster.network().heal();
        delayArbiter(cluster);
        writer.writeUntil(() -> isSettled(cluster));

        System.out.printf(
            "lost n%d: writes paused for %d ms%n", lost + 1, writer.longestGap().toMillis());
        assertThat(leader.status().getRaftTerm()).isEqualTo(term);
      }
    }
  }

  @Test
  @Timeout(600)
  void twoSitesAndAnArbiter_operatorMovesLeadershipToIt_returnsAfterTwoMinutes() throws Exception {
    try (Cluster cluster = startSites()) {
      ClusterMember arbiter = cluster.member(ARBITER);
      await("a site leads a healthy cluster").until(() -> isSettled(cluster));
      long startNanos = System.nanoTime();

      cluster.transferLeadership(arbiter);

      printLatency("the arbiter leads", cluster.member(0));
      await("a site leads again")
          .atMost(Duration.ofMinutes(4))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> cluster.member(0).isLeader() || cluster.member(1).isLeader());
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThan(Duration.ofMinutes(2));
    }
  }

  private Cluster startSites() throws IOException {
    Cluster cluster = Cluster.builder(directory).proxied().build();
    cluster.member(0).addFlags("--leader-priority=1");
    cluster.member(1).addFlags("--leader-priority=1");
    delayArbiter(cluster);
    return cluster.start();
  }

  private static boolean isSettled(Cluster cluster) {
    long leader = cluster.member(ARBITER).status().getLeader();
    return leader != 0
        && leader != cluster.member(ARBITER).id()
        && cluster.members().stream().allMatch(it -> it.status().getLeader() == leader);
  }

  private static void delayArbiter(Cluster cluster) {
    forEachRoute(ARBITER, route -> cluster.network().delay(route, ONE_WAY_DELAY));
  }

  private static void forEachRoute(int member, Consumer<Route> action) {
    for (int other = 0; other < 3; other++) {
      if (other != member) {
        action.accept(new Route(member, other));
        action.accept(new Route(other, member));
      }
    }
  }

  private static List<String> findings(ClusterMember member) {
    return AdminGrpc.newBlockingStub(member.channel())
        .withWaitForReady()
        .doctor(DoctorRequest.getDefaultInstance())
        .getFindingsList()
        .stream()
        .map(Finding::getMessage)
        .toList();
  }

  private static void printLatency(String situation, ClusterMember member) {
    long[] nanos = new long[200];
    for (int i = 0; i < nanos.length; i++) {
      long startNanos = System.nanoTime();
      var _ = member.kv().put(PUT);
      nanos[i] = System.nanoTime() - startNanos;
    }
    Arrays.sort(nanos);
    System.out.printf(
        "%s: the median put on a follower takes %.1f ms%n",
        situation, nanos[nanos.length / 2] / 1e6);
  }

  /// Starts a put at every poll, so that one that is lost does not delay the next.
  private static final class Writer implements StreamObserver<PutResponse> {
    private final ClusterMember member;
    private long successes;
    private long lastSuccessNanos;
    private long longestGapNanos;

    Writer(ClusterMember member) {
      this.member = member;
    }

    /// Writes until `condition` holds, and ten more puts have succeeded.
    void writeUntil(BooleanSupplier condition) {
      poll(condition);
      long target = successes() + 10;
      poll(() -> successes() >= target);
    }

    private void poll(BooleanSupplier condition) {
      await("progress on " + member.name())
          .until(() -> {
            KVGrpc.newStub(member.channel()).put(PUT, this);
            return condition.getAsBoolean();
          });
    }

    private synchronized long successes() {
      return successes;
    }

    synchronized Duration longestGap() {
      return Duration.ofNanos(longestGapNanos);
    }

    @Override
    public synchronized void onNext(PutResponse response) {
      long nowNanos = System.nanoTime();
      if (successes++ > 0) {
        longestGapNanos = Math.max(longestGapNanos, nowNanos - lastSuccessNanos);
      }
      lastSuccessNanos = nowNanos;
    }

    @Override
    public void onError(Throwable failure) {} // shows as a gap

    @Override
    public void onCompleted() {}
  }
}
