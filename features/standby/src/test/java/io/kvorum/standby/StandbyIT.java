package io.kvorum.standby;

import static io.kvorum.server.RunningMember.eventually;
import static io.kvorum.standby.StandbyFixture.awaitPhase;
import static io.kvorum.standby.StandbyFixture.awaitProblem;
import static io.kvorum.standby.StandbyFixture.keys;
import static io.kvorum.standby.StandbyFixture.localKeys;
import static io.kvorum.standby.StandbyFixture.request;
import static io.kvorum.standby.StandbyFixture.revision;
import static io.kvorum.standby.StandbyFixture.status;
import static io.kvorum.standby.StandbyFixture.verify;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.common.FileOperations;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.membership.JoinRequest;
import io.kvorum.proto.membership.MembershipGrpc;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.server.RunningMember;
import io.kvorum.server.ServerHooks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A standby of one member that copies and follows another Kvorum. [PromotionIT] promotes it,
/// `SwitchoverIT` has etcd as the source, and the simulator has the faults.
@Tag("slow")
class StandbyIT {
  @TempDir private Path directory;
  private StandbyFixture fixture;

  @BeforeEach
  void startSource() throws Exception {
    fixture = new StandbyFixture(directory);
  }

  @AfterEach
  void stop() throws Exception {
    fixture.stop();
  }

  /// Writes revisions of all sizes, some of them far larger than a step.
  private void writeHistory(String prefix) {
    long lease = fixture.primary.lease().grant(Duration.ofHours(1)).join().getID();
    for (int round = 0; round < 4; round++) {
      String parent = prefix + "/" + round + "/" + "long".repeat(20);
      Op[] puts =
          IntStream.range(0, 100)
              .mapToObj(i -> Put.of(parent + i, "v".repeat(i * 30)).lease(i % 3 == 0 ? lease : 0))
              .toArray(Op[]::new);
      var _ = fixture.primary.kv().txn(Txn.when().then(puts)).join();
      fixture.put("counter", prefix + round);
    }
    var _ = fixture.primary.kv().delete(Delete.prefix(prefix + "/1/")).join();
    var _ = fixture.primary.lease().revoke(lease).join();
  }

  @Test
  void standby_copiesThenFollows_hasTheSameHistoryAndCompaction() throws Exception {
    writeHistory("compacted");
    long first = revision(fixture.primary) - 3;
    var _ = fixture.primary.kv().compact(first).join();
    RpcClient standby = fixture.connect(fixture.startStandby("standby"));
    fixture.awaitCaughtUp(standby);

    writeHistory("watched");
    fixture.awaitCaughtUp(standby);

    for (long revision = first; revision <= revision(fixture.primary); revision++) {
      assertThat(keys(standby, revision)).isEqualTo(keys(fixture.primary, revision));
    }
    assertThatThrownBy(() -> standby.kv().put("k", "v").join())
        .hasMessageContaining("is a standby");
    assertThatThrownBy(() -> standby.lease().renew(7).join()).hasMessageContaining("is a standby");
    var _ = fixture.primary.kv().compact(first + 5).join();
    eventually(
        () -> assertThatThrownBy(() -> keys(standby, first + 4)).hasMessageContaining("compacted"));
    assertThat(keys(standby, first + 5)).isEqualTo(keys(fixture.primary, first + 5));
    eventually(() -> assertThat(standby.lease().list().join().getLeasesList()).isEmpty());
    assertThat(new AdminClient(standby).doctor().join().getFindingsList())
        .anyMatch(finding -> finding.getMessage().contains("last found equal to the source's"));
  }

  @Test
  void source_compactsPastItsSnapshotDuringTheCopy_standbyFollowsWithEveryRevision()
      throws Exception {
    CompletableFuture<Void> sent = new CompletableFuture<>();
    CompletableFuture<Void> compacted = new CompletableFuture<>();
    fixture.source.stop();
    fixture.source.launch(builder -> builder.hooks(holdSnapshots(sent, compacted)));
    fixture.source.server();
    fixture.primary = fixture.connect(fixture.source);
    fixture.put("k", "in the snapshot");
    RpcClient standby = fixture.connect(fixture.startStandby("standby"));
    sent.join();

    writeHistory("meanwhile");
    var _ = fixture.primary.kv().compact(revision(fixture.primary)).join();
    compacted.complete(null);

    fixture.awaitCaughtUp(standby);
    fixture.put("k", "after the copy");
    fixture.awaitCaughtUp(standby);
    assertThat(verify(standby)).isEmpty();
  }

  /// Completes `sent` when a snapshot has been sent, and ends its call only after `released`.
  private static ServerHooks holdSnapshots(
      CompletableFuture<Void> sent, CompletableFuture<Void> released) {
    ServerInterceptor holder =
        new ServerInterceptor() {
          @Override
          public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
              ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
            var held =
                new SimpleForwardingServerCall<>(call) {
                  @Override
                  public void close(Status status, Metadata trailers) {
                    var _ = released.thenRun(() -> call.close(status, trailers));
                    sent.complete(null);
                  }
                };
            boolean isSnapshot = "Snapshot".equals(call.getMethodDescriptor().getBareMethodName());
            return next.startCall(isSnapshot ? held : call, headers);
          }
        };
    return new ServerHooks() {
      @Override
      public ServerServiceDefinition decorate(ServerServiceDefinition service) {
        return ServerInterceptors.intercept(service, holder);
      }
    };
  }

  @Test
  void source_compactsPastAStoppedStandby_isCopiedAgainOnlyWithTheFlag() throws Exception {
    writeHistory("old");
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    fixture.awaitCaughtUp(standby);
    List<KeyValue> copy = keys(standby, 0);
    member.stop();
    var _ = fixture.primary.kv().delete(Delete.prefix("old/2/")).join();
    writeHistory("new");
    var _ = fixture.primary.kv().compact(revision(fixture.primary) - 2).join();

    member.launch();

    awaitProblem(standby, "--standby-auto-resync");
    assertThat(localKeys(standby)).isEqualTo(copy);
    member.stop();
    member.launch(builder -> builder.set("standby-auto-resync", "true"));
    fixture.awaitCaughtUp(standby);
    eventually(() ->
        assertThat(status(standby).getVerifiedRevision()).isEqualTo(revision(fixture.primary)));
    assertThat(member.metric("kvorum_standby_phase{phase=\"following\"}")).isOne();
  }

  /// The new source has the same cluster ID, and is behind, level, ahead, or ahead and compacted.
  @ParameterizedTest
  @CsvSource({"0, false", "3, false", "9, false", "9, true"})
  void source_isEmptiedAndReused_standbyStopsAndKeepsItsData(int puts, boolean compacts)
      throws Exception {
    IntStream.range(0, 3).forEach(i -> fixture.put("k", "old" + i));
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    fixture.awaitCaughtUp(standby);
    List<KeyValue> copy = keys(standby, 0);
    member.stop();
    fixture.source.stop();
    FileOperations.deleteTree(fixture.source.embedded().data());
    fixture.source.launch();
    IntStream.range(0, puts).forEach(i -> fixture.put("k", "new" + i));
    if (compacts) {
      var _ = fixture.primary.kv().compact(revision(fixture.primary)).join();
    }

    member.launch(builder -> builder.set("standby-auto-resync", "true"));

    awaitPhase(standby, Phase.STOPPED);
    assertThat(localKeys(standby)).isEqualTo(copy);
    assertThatThrownBy(() -> member.readAll(0)).hasMessageContaining("does not follow");
    assertThat(new AdminClient(standby).doctor().join().getSeverity())
        .isEqualTo(Finding.Severity.CRITICAL);
    request(standby, Action.FORCE);
    assertThat(keys(standby, 1_004)).isEqualTo(copy);
    assertThatThrownBy(() -> keys(standby, 4)).hasMessageContaining("compacted");
  }

  @Test
  void source_exceedsALimit_standbySaysWhichAndServesNothing() throws Exception {
    fixture.put("k".repeat(2_000), "v");

    RpcClient standby = fixture.connect(fixture.startStandby("standby", "max-key-bytes", "1024"));

    awaitProblem(standby, "raise --max-key-bytes");
    assertThatThrownBy(() -> standby.kv().withTimeout(Duration.ofMillis(300)).get("k").join());
    assertThatThrownBy(() -> standby.maintenance().snapshot(_ -> {}).join())
        .hasMessageContaining("is copying");
    assertThatThrownBy(() -> request(standby, Action.FORCE)).hasMessageContaining("is copying");
  }

  @Test
  void usedCluster_startedAsAStandby_failsAndKeepsItsData() throws Exception {
    fixture.put("k", "v");
    fixture.source.stop();

    fixture.source.launch(builder -> builder.set("standby-of", "127.0.0.1:1"));

    assertThatThrownBy(fixture.source::server).hasMessageContaining("has data of its own");
    fixture.source.launch();
    assertThat(keys(fixture.primary, 0)).hasSize(1);
  }

  @Test
  void source_differsOnlyInAnOlderValue_noneOfItsRevisionsIsApplied() throws Exception {
    putManyPages("right");
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    fixture.awaitCaughtUp(standby);
    member.stop();
    fixture.source.stop();
    FileOperations.deleteTree(fixture.source.embedded().data());
    fixture.source.launch();
    putManyPages("wrong");
    fixture.put("c", "of the wrong history");

    member.launch();

    awaitPhase(standby, Phase.STOPPED);
    assertThat(status(standby).getRevision()).isEqualTo(12);
  }

  /// Writes revisions 2 to 12. The value is in the first of them, and on the last page of keys.
  private void putManyPages(String value) {
    fixture.put("z", value);
    for (int from = 0; from < 1_000; from += 100) {
      Op[] puts =
          IntStream.range(from, from + 100).mapToObj(i -> Put.of("k" + i, "v")).toArray(Op[]::new);
      var _ = fixture.primary.kv().txn(Txn.when().then(puts)).join();
    }
  }

  @Test
  void standby_beforeItsFirstCopy_isNotReadyAndAdmitsNoMember() throws Exception {
    fixture.source.stop();

    RunningMember member = fixture.startStandby("standby");

    var join = JoinRequest.newBuilder().addPeerUrls("http://127.0.0.1:1").build();
    assertThatThrownBy(() -> MembershipGrpc.newBlockingStub(member.channel()).join(join))
        .hasMessageContaining("is copying");
    assertThat(member.getWithStatus("/readyz")).startsWith("503");
    assertThat(member.getWithStatus("/livez")).startsWith("200");
    fixture.source.launch();
    eventually(() -> assertThat(member.getWithStatus("/readyz")).startsWith("200"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void source_losesAUser_standbyStopsOrCopiesTheUsersAgain(boolean addsAnother) throws Exception {
    fixture.enableAuth();
    var _ = fixture.primary.auth().addUser("lost", "pw").join();
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    awaitPhase(standby, Phase.FOLLOWING);
    member.stop();
    fixture.source.stop();
    FileOperations.deleteTree(fixture.source.embedded().data());
    fixture.source.launch();
    fixture.source.server();
    fixture.primary = fixture.connect(fixture.source);
    fixture.enableAuth();
    if (addsAnother) {
      var _ = fixture.primary.auth().addUser("other", "pw").join();
    }

    member.launch();

    awaitPhase(standby, addsAnother ? Phase.FOLLOWING : Phase.STOPPED);
    if (addsAnother) {
      assertThat(verify(standby)).isEmpty();
      assertThat(standby.auth().users().join().getUsersList()).containsExactly("other", "root");
    }
  }
}
