package io.kvorum.admin.inspect;

import static io.kvorum.admin.inspect.UndoClient.actions;
import static io.kvorum.admin.inspect.UndoClient.all;
import static io.kvorum.admin.inspect.UndoClient.bytes;
import static io.kvorum.admin.inspect.UndoClient.end;
import static io.kvorum.admin.inspect.UndoClient.putRequest;
import static io.kvorum.admin.inspect.UndoClient.rollbackOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.admin.AdminFeature;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.KeyChange;
import io.kvorum.proto.admin.RevisionInfo.Cause;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends History and Rollback to a follower of a real cluster (spec/admin.md §4).
@Tag("slow")
class UndoClusterIT {
  private static final int MAX_REQUEST_BYTES = 100_000;
  private static final List<KvorumServer> servers = new ArrayList<>();
  private static final List<ManagedChannel> channels = new ArrayList<>();
  private static UndoClient leader;
  private static UndoClient follower;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    List<EmbeddedMember> members =
        List.of(EmbeddedMember.in(directory, "a"), EmbeddedMember.in(directory, "b"));
    List<Callable<KvorumServer>> starts = new ArrayList<>();
    for (EmbeddedMember member : members) {
      starts.add(() ->
          member
              .builder(members)
              .features(List.of(new AdminFeature()))
              .set("election-timeout", "1000")
              .set("max-request-bytes", String.valueOf(MAX_REQUEST_BYTES))
              .start());
      channels.add(
          Grpc.newChannelBuilderForAddress(
                  "127.0.0.1", member.clientPort(), InsecureChannelCredentials.create())
              .maxInboundMessageSize(Integer.MAX_VALUE)
              .build());
    }
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<KvorumServer> server : threads.invokeAll(starts)) {
        servers.add(server.get());
      }
    }
    StatusResponse status =
        await()
            .until(
                () ->
                    MaintenanceGrpc.newBlockingStub(channels.getFirst())
                        .status(StatusRequest.getDefaultInstance()),
                it -> it.getLeader() != 0);
    int leaderIndex = status.getLeader() == status.getHeader().getMemberId() ? 0 : 1;
    leader = new UndoClient(channels.get(leaderIndex));
    follower = new UndoClient(channels.get(1 - leaderIndex));
  }

  @AfterAll
  static void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    servers.forEach(KvorumServer::close);
  }

  @Test
  void watchedPrefix_rolledBack_deliversOrdinaryEventsInOneRevision() throws Exception {
    leader.put("w/changed", "old");
    long target = leader.put("w/deleted", "old");
    leader.put("w/changed", "new");
    leader.deletePrefix("w/deleted");
    long base = leader.put("w/added", "new");
    var watch = WatchGrpc.newBlockingV2Stub(leader.channel()).watch();
    watch.write(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(bytes("w/"))
                    .setRangeEnd(end("w/"))
                    .setStartRevision(base + 1))
            .build());
    assertThat(Objects.requireNonNull(watch.read()).getCreated()).isTrue();

    long revision = follower.rollback(rollbackOf("w/", target)).getLast().getHeader().getRevision();

    assertThat(Objects.requireNonNull(watch.read()).getEventsList())
        .allMatch(event -> event.getKv().getModRevision() == revision)
        .map(event ->
            event.getType()
                + " "
                + event.getKv().getKey().toStringUtf8()
                + "="
                + event.getKv().getValue().toStringUtf8())
        .containsExactly("DELETE w/added=", "PUT w/changed=old", "PUT w/deleted=old");
    watch.cancel("done", null);
  }

  @Test
  void valuesOfTheMaximumSize_rolledBack_areRestored() {
    String largest = "x".repeat(MAX_REQUEST_BYTES - 26);
    assertThatThrownBy(() -> leader.put("m/1", largest + "x")).hasMessageContaining("too large");
    leader.put("m/1", largest);
    long target = leader.put("m/2", largest);
    leader.deletePrefix("m/");

    RollbackSummary summary = follower.rollback(rollbackOf("m/", target)).getLast().getSummary();

    assertThat(summary.getAtomic()).isFalse();
    assertThat(leader.get("m/", 0)).isEqualTo(Map.of("m/1", largest, "m/2", largest));
  }

  @Test
  void expiredLease_history_namesTheCauseAndOmitsTheContent() {
    leader.put("lock", "holder", leader.grant(1));
    await().atMost(Duration.ofSeconds(30)).until(() -> leader.get("lock", 0).isEmpty());

    List<KeyChange> changes =
        all(follower
                .admin()
                .history(HistoryRequest.newBuilder().setSelector(UndoClient.key("lock")).build()))
            .getLast()
            .getChangesList();

    assertThat(changes)
        .map(change -> change.getRevision().getCause())
        .containsExactly(Cause.LEASE_EXPIRY, Cause.REQUEST);
    assertThat(changes).allMatch(change -> change.getRevision().getTimeMillis() > 0);
    assertThat(changes.getFirst().hasVersion()).isFalse();
    assertThat(changes.getLast().getVersion().getValue().getSize()).isEqualTo(6);
    assertThat(changes.getLast().getVersion().getValue().getContent()).isEmpty();
  }

  @Test
  void deletedPrefix_rolledBackWhileAnotherClientWrites_isRestored() {
    restoreUnderLoad("some/", 5_000);
  }

  @Test
  @Tag("full")
  void hundredThousandDeletedKeys_rolledBackWhileAnotherClientWrites_areRestored() {
    restoreUnderLoad("many/", 100_000);
  }

  private static void restoreUnderLoad(String prefix, int keyCount) {
    for (int first = 0; first < keyCount; first += 125) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < first + 125; i++) {
        txn.addSuccessBuilder().setRequestPut(putRequest(prefix + i, "%0100d".formatted(i), 0));
      }
      var _ = leader.kv().txn(txn.build());
    }
    long target = leader.deletePrefix(prefix) - 1;

    CompletableFuture<List<RollbackResponse>> rollback =
        CompletableFuture.supplyAsync(
            () -> follower.rollback(rollbackOf(prefix, target).setReportLimit(3)),
            Thread.ofPlatform().daemon()::start);
    List<Long> otherRevisions = new ArrayList<>();
    while (!rollback.isDone()) {
      otherRevisions.add(follower.put("other", "write"));
    }

    List<RollbackResponse> responses = rollback.join();
    assertThat(responses.getLast().getSummary())
        .isEqualTo(
            RollbackSummary.newBuilder()
                .setState(RollbackSummary.State.COMPLETE)
                .setRestored(keyCount)
                .build());
    assertThat(actions(responses)).hasSize(3);
    assertThat(leader.get(prefix, 0)).hasSize(keyCount).isEqualTo(leader.get(prefix, target));
    assertThat(otherRevisions.getLast() - otherRevisions.getFirst())
        .as("the other client's writes are interleaved with the rollback's")
        .isGreaterThanOrEqualTo(otherRevisions.size());
  }
}
