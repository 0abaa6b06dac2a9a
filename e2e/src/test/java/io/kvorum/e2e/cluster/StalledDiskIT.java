package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.mvcc.Event;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Makes fsync hang on a real member (decisions 6 and 35).
@Tag("full")
class StalledDiskIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration TTL = Duration.ofSeconds(15);

  /// A disk counts as stalled after this timeout, so healthy disks must stay well below it.
  private static final String ELECTION_TIMEOUT = "--election-timeout=3000";

  @Test
  void leader_fsyncHangs_transfersLeadershipAndLeasesAndWatchesSurvive(@TempDir Path directory)
      throws Exception {
    Path compiler = OptionalProgram.GCC.require();
    try (Cluster cluster =
        Cluster.builder(directory)
            .proxied()
            .processFaults(compiler)
            .flags(ELECTION_TIMEOUT)
            .start()) {
      ClusterMember stalled = cluster.leader();
      ClusterMember follower = cluster.followers().getFirst();
      SyncFaults syncs = stalled.processFaults().orElseThrow().syncs();
      try (RpcClient client =
              RpcClient.builder("http://" + follower.endpoint()).callTimeout(TIMEOUT).build();
          RpcClient watching =
              RpcClient.of("http://" + stalled.endpoint(), "http://" + follower.endpoint())) {
        long lease = client.lease().grant(TTL).get().getID();
        KeepAlive keepAlive = client.lease().keepAlive(lease, TTL);
        CompletableFuture<List<Event>> events = firstEvents(watching, "leased");

        syncs.delay(Duration.ofMinutes(10));
        client.kv().put(Put.of("leased", "v").lease(lease)).get();

        long renewals = keepAlive.renewals() + 4; // more than one TTL
        await("renewals")
            .until(() -> keepAlive.renewals() >= renewals || keepAlive.lost().isDone());
        assertThat(keepAlive.lost()).isNotDone();
        assertThat(client.kv().get("leased").get().getCount()).isEqualTo(1);
        await("another leader").until(() -> !cluster.leader().equals(stalled));
        assertThat(stalled.process().get("/readyz")).contains("[-]disk failed: disk is stalled");
        await("a healthy follower")
            .until(() -> follower.process().get("/readyz/disk").equals("ok\n"));
        assertThat(Files.readString(stalled.logFile())).contains("disk is stalled");
        assertThat(events).as("the watch").succeedsWithin(TIMEOUT);
      }

      syncs.heal();

      await("readiness").until(() -> stalled.process().get("/readyz").equals("ok\n"));
      await("the log line")
          .until(() -> Files.readString(stalled.logFile()).contains("disk has recovered"));
    }
  }

  /// The puts outnumber the appends that can usually be in flight, and the compaction starts a
  /// flush.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anyMember_fsyncHangsUntilThePowerFails_servesMeanwhileAndLosesNothing(
      boolean isLeader, @TempDir Path directory) throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory)
            .processFaults(OptionalProgram.GCC.require())
            .flags(ELECTION_TIMEOUT)
            .start()) {
      ClusterMember stalled = isLeader ? cluster.leader() : cluster.followers().getFirst();
      ProcessFaults faults = stalled.processFaults().orElseThrow();
      int puts = 0;
      try (RpcClient client = RpcClient.of("http://" + stalled.endpoint())) {
        faults.syncs().delay(Duration.ofMinutes(10));

        for (int end = Integer.MAX_VALUE; puts < end; puts++) {
          long revision = client.kv().put(Put.of("k" + puts, "v")).get().getHeader().getRevision();
          assertThat(client.kv().get("k" + puts).get().getCount()).isOne();
          if (puts == 100) {
            var _ =
                stalled.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
          }
          if (puts % 100 == 0 && stalled.countLogLines("disk is stalled") > 0) {
            end = Math.min(end, puts + 1_000);
          }
        }
      }
      assertThat(stalled.isLeader()).isFalse();

      stalled.kill();
      var _ = faults.power().simulate(new SplittableRandom(1));
      faults.syncs().heal();
      stalled.restart();

      try (RpcClient client = RpcClient.of("http://" + stalled.endpoint())) {
        assertThat(client.kv().get(Get.prefix("k").countOnly()).get().getCount()).isEqualTo(puts);
      }
      assertThat(stalled.recoveryRecords()).isEmpty();
    }
  }

  /// A change of users waits for the member's own log, and so does everything after it.
  @Test
  void follower_cannotApplyDuringAStall_sendsItsClientsToTheOthers(@TempDir Path directory)
      throws Exception {
    try (Cluster cluster =
        Cluster.builder(directory)
            .processFaults(OptionalProgram.GCC.require())
            .flags(ELECTION_TIMEOUT)
            .start()) {
      ClusterMember stalled = cluster.followers().getFirst();
      SyncFaults syncs = stalled.processFaults().orElseThrow().syncs();
      PutRequest put = Put.of("key", "value").request();
      RangeRequest get = Get.of("key").request();
      syncs.delay(Duration.ofMinutes(10));
      try (RpcClient healthy = RpcClient.of("http://" + cluster.leader().endpoint())) {
        var _ = healthy.auth().addUser("user", "secret").get();
      }

      await("a rejection that clients retry")
          .untilAsserted(() ->
              assertThatThrownBy(
                      () -> stalled.kv().withDeadlineAfter(Duration.ofSeconds(1)).put(put))
                  .hasMessage("UNAVAILABLE: there is no connection available"));
      assertThatThrownBy(() -> stalled.kv().range(get)).hasMessageEndingWith("no leader");
      var _ = stalled.kv().range(get.toBuilder().setSerializable(true).build());
      await("the reason").until(() -> stalled.countLogLines("sending clients to other") > 0);

      syncs.heal();
      await("a put").ignoreExceptions().until(() -> stalled.kv().put(put).hasHeader());
    }
  }

  private static CompletableFuture<List<Event>> firstEvents(RpcClient client, String key) {
    CompletableFuture<List<Event>> first = new CompletableFuture<>();
    client
        .watch()
        .watch(
            WatchSpec.of(key).from(1),
            new WatchObserver() {
              @Override
              public void onEvents(List<Event> events) {
                first.complete(events);
              }

              @Override
              public void onError(RpcException error) {
                first.completeExceptionally(error);
              }
            });
    return first;
  }
}
