package io.kvorum.standby;

import static io.kvorum.server.RunningMember.eventually;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.admin.AdminFeature;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.common.FileOperations;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.membership.JoinRequest;
import io.kvorum.proto.membership.MembershipGrpc;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.server.RunningMember;
import io.kvorum.server.feature.Feature;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A standby of one member that follows another Kvorum. `SwitchoverIT` has etcd as the source, and
/// the simulator has the faults.
@Tag("slow")
class StandbyIT {
  private static final StandbyLimits SMALL_LIMITS =
      new StandbyLimits(4 << 10, 16, Duration.ofMillis(200));
  private static final List<Feature> FEATURES =
      List.of(new StandbyFeature(() -> SMALL_LIMITS), new AdminFeature());

  @TempDir private Path directory;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private RunningMember source;
  private RpcClient primary;

  @BeforeEach
  void startSource() throws Exception {
    source =
        track(
            new RunningMember(directory.resolve("source"), builder -> builder.features(FEATURES)));
    primary = connect(source);
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T track(T resource) {
    resources.push(resource);
    return resource;
  }

  private RpcClient connect(RunningMember member) {
    return track(
        RpcClient.builder(member.endpoint())
            .credentials("root", "pw")
            .allowPlaintextCredentials()
            .build());
  }

  private RunningMember startStandby(String name, String... settings) throws Exception {
    return track(
        RunningMember.cluster(
                directory.resolve(name),
                1,
                builder -> {
                  builder.features(FEATURES);
                  for (int i = 0; i < settings.length; i += 2) {
                    builder.set(settings[i], settings[i + 1]);
                  }
                  return builder
                      .set("standby-of", source.endpoint())
                      .set("standby-user", "root:pw");
                })
            .getFirst());
  }

  private static StandbyStatus status(RpcClient standby) {
    return standby
        .calls()
        .read(StandbyGrpc.getStatusMethod(), StandbyRequest.getDefaultInstance())
        .join()
        .getStatus();
  }

  private static void request(RpcClient standby, Action action) {
    var request = PromoteRequest.newBuilder().setAction(action).setRevisionBump(1_000);
    var _ =
        standby
            .calls()
            .write(
                StandbyGrpc.getPromoteMethod(),
                request.setAttempt(status(standby).getAttempt()).build())
            .join();
  }

  /// Repeats a request until the standby has carried it out, as `kvorum promote` does.
  private static void advance(RpcClient standby, Action action, Phase target) {
    eventually(
        () -> {
          if (status(standby).getPhase() != target) {
            request(standby, action);
          }
          assertThat(status(standby).getPhase()).isEqualTo(target);
        });
  }

  /// Returns the error of a verification, by whose end the standby has handled earlier requests.
  private static String verify(RpcClient standby) {
    request(standby, Action.VERIFY);
    eventually(() -> assertThat(status(standby).getVerificationPending()).isFalse());
    return status(standby).getVerificationError();
  }

  private static List<AlarmMember> alarms(RpcClient cluster) {
    return cluster.maintenance().alarms().join().getAlarmsList();
  }

  private static List<String> warnings(RpcClient cluster) {
    return new AdminClient(cluster)
        .doctor().join().getFindingsList().stream()
            .filter(finding -> finding.getSeverity().compareTo(Finding.Severity.WARNING) >= 0)
            .map(finding -> finding.getMessage() + " " + finding.getRemedy())
            .toList();
  }

  private static void awaitPhase(RpcClient standby, Phase phase) {
    eventually(() -> assertThat(status(standby).getPhase()).isEqualTo(phase));
  }

  private static void awaitProblem(RpcClient standby, String text) {
    eventually(() -> assertThat(status(standby).getProgress().getProblem()).contains(text));
  }

  private static List<KeyValue> keys(RpcClient client, long revision) {
    return client.kv().get(Get.of(RequestRange.all()).revision(revision)).join().getKvsList();
  }

  private static long revision(RpcClient client) {
    return client.kv().get("k").join().getHeader().getRevision();
  }

  @CanIgnoreReturnValue
  private long put(String key, String value) {
    return primary.kv().put(key, value).join().getHeader().getRevision();
  }

  private void enableAuth() {
    var _ = primary.auth().addUser("root", "pw").join();
    var _ = primary.auth().grantRole("root", "root").join();
    var _ = primary.auth().enable().join();
  }

  private void awaitCaughtUp(RpcClient standby) {
    eventually(() -> assertThat(revision(standby)).isEqualTo(revision(primary)));
    assertThat(keys(standby, 0)).isEqualTo(keys(primary, 0));
  }

  /// Writes revisions of all sizes, some of them far larger than a step.
  private void writeHistory(String prefix) {
    long lease = primary.lease().grant(Duration.ofHours(1)).join().getID();
    for (int round = 0; round < 4; round++) {
      String parent = prefix + "/" + round + "/" + "long".repeat(20);
      Op[] puts =
          IntStream.range(0, 100)
              .mapToObj(i -> Put.of(parent + i, "v".repeat(i * 30)).lease(i % 3 == 0 ? lease : 0))
              .toArray(Op[]::new);
      var _ = primary.kv().txn(Txn.when().then(puts)).join();
      put("counter", prefix + round);
    }
    var _ = primary.kv().delete(Delete.prefix(prefix + "/1/")).join();
    var _ = primary.lease().revoke(lease).join();
  }

  @Test
  void standby_copiesThenFollows_hasTheSameHistoryAndCompaction() throws Exception {
    writeHistory("compacted");
    long first = revision(primary) - 3;
    var _ = primary.kv().compact(first).join();
    RpcClient standby = connect(startStandby("standby"));
    awaitCaughtUp(standby);

    writeHistory("watched");
    awaitCaughtUp(standby);

    for (long revision = first; revision <= revision(primary); revision++) {
      assertThat(keys(standby, revision)).isEqualTo(keys(primary, revision));
    }
    assertThatThrownBy(() -> standby.kv().put("k", "v").join())
        .hasMessageContaining("is a standby");
    assertThatThrownBy(() -> standby.lease().renew(7).join()).hasMessageContaining("is a standby");
    var _ = primary.kv().compact(first + 5).join();
    eventually(
        () -> assertThatThrownBy(() -> keys(standby, first + 4)).hasMessageContaining("compacted"));
    assertThat(keys(standby, first + 5)).isEqualTo(keys(primary, first + 5));
    eventually(() -> assertThat(standby.lease().list().join().getLeasesList()).isEmpty());
    assertThat(new AdminClient(standby).doctor().join().getFindingsList())
        .anyMatch(finding -> finding.getMessage().contains("last found equal to the source's"));
  }

  @Test
  void source_compactsPastAStoppedStandby_isCopiedAgainOnlyWithTheFlag() throws Exception {
    writeHistory("old");
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    awaitCaughtUp(standby);
    List<KeyValue> copy = keys(standby, 0);
    member.stop();
    var _ = primary.kv().delete(Delete.prefix("old/2/")).join();
    writeHistory("new");
    var _ = primary.kv().compact(revision(primary) - 2).join();

    member.launch();

    awaitProblem(standby, "--standby-auto-resync");
    assertThat(keys(standby, 0)).isEqualTo(copy);
    member.stop();
    member.launch(builder -> builder.set("standby-auto-resync", "true"));
    awaitCaughtUp(standby);
    eventually(
        () -> assertThat(status(standby).getVerifiedRevision()).isEqualTo(revision(primary)));
    assertThat(member.metric("kvorum_standby_phase{phase=\"following\"}")).isOne();
  }

  /// The new source has the same cluster ID, and is behind, level, ahead, or ahead and compacted.
  @ParameterizedTest
  @CsvSource({"0, false", "3, false", "9, false", "9, true"})
  void source_isEmptiedAndReused_standbyStopsAndKeepsItsData(int puts, boolean compacts)
      throws Exception {
    IntStream.range(0, 3).forEach(i -> put("k", "old" + i));
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    awaitCaughtUp(standby);
    List<KeyValue> copy = keys(standby, 0);
    member.stop();
    source.stop();
    FileOperations.deleteTree(source.embedded().data());
    source.launch();
    IntStream.range(0, puts).forEach(i -> put("k", "new" + i));
    if (compacts) {
      var _ = primary.kv().compact(revision(primary)).join();
    }

    member.launch(builder -> builder.set("standby-auto-resync", "true"));

    awaitPhase(standby, Phase.STOPPED);
    assertThat(keys(standby, 0)).isEqualTo(copy);
    assertThat(new AdminClient(standby).doctor().join().getSeverity())
        .isEqualTo(Finding.Severity.CRITICAL);
    request(standby, Action.FORCE);
    assertThat(keys(standby, 1_004)).isEqualTo(copy);
    assertThatThrownBy(() -> keys(standby, 4)).hasMessageContaining("compacted");
  }

  @Test
  void source_exceedsALimit_standbySaysWhichAndServesNothing() throws Exception {
    put("k".repeat(2_000), "v");

    RpcClient standby = connect(startStandby("standby", "max-key-bytes", "1024"));

    awaitProblem(standby, "raise --max-key-bytes");
    assertThatThrownBy(() -> standby.kv().withTimeout(Duration.ofMillis(300)).get("k").join());
    assertThatThrownBy(() -> standby.maintenance().snapshot(_ -> {}).join())
        .hasMessageContaining("is copying");
    assertThatThrownBy(() -> request(standby, Action.FORCE)).hasMessageContaining("is copying");
  }

  @Test
  void usedCluster_startedAsAStandby_failsAndKeepsItsData() throws Exception {
    put("k", "v");
    source.stop();

    source.launch(builder -> builder.set("standby-of", "127.0.0.1:1"));

    assertThatThrownBy(source::server).hasMessageContaining("has data of its own");
    source.launch();
    assertThat(keys(primary, 0)).hasSize(1);
  }

  @Test
  void promotion_abortedThenRepeated_carriesOverLeasesAndUsers() throws Exception {
    RpcClient standby = connect(startStandby("standby"));
    awaitPhase(standby, Phase.FOLLOWING);
    advance(standby, Action.FENCE, Phase.DRAINED);
    assertThatThrownBy(() -> put("k", "fenced")).hasMessageContaining("corrupt cluster");
    request(standby, Action.ABORT);
    eventually(() -> assertThat(status(standby).getSourceFenced()).isFalse());
    enableAuth();
    long lease = primary.lease().grant(Duration.ofSeconds(777)).join().getID();
    long last = put("k", "last");

    advance(standby, Action.FENCE, Phase.DRAINED);
    advance(standby, Action.COMMIT, Phase.PROMOTED);

    assertThat(standby.kv().put("k", "first").join().getHeader().getRevision()).isEqualTo(last + 1);
    assertThat(standby.lease().renew(lease).join().getTTL()).isEqualTo(777);
    assertThat(standby.auth().status().join().getEnabled()).isTrue();
    assertThatThrownBy(() -> put("k", "fenced")).hasMessageContaining("corrupt cluster");
  }

  @Test
  void source_differsOnlyInAnOlderValue_noneOfItsRevisionsIsApplied() throws Exception {
    putManyPages("right");
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    awaitCaughtUp(standby);
    member.stop();
    source.stop();
    FileOperations.deleteTree(source.embedded().data());
    source.launch();
    putManyPages("wrong");
    put("c", "of the wrong history");

    member.launch();

    awaitPhase(standby, Phase.STOPPED);
    assertThat(revision(standby)).isEqualTo(12);
  }

  /// Writes revisions 2 to 12. The value is in the first of them, and on the last page of keys.
  private void putManyPages(String value) {
    put("z", value);
    for (int from = 0; from < 1_000; from += 100) {
      Op[] puts =
          IntStream.range(from, from + 100).mapToObj(i -> Put.of("k" + i, "v")).toArray(Op[]::new);
      var _ = primary.kv().txn(Txn.when().then(puts)).join();
    }
  }

  @Test
  void standby_beforeItsFirstCopy_isNotReadyAndAdmitsNoMember() throws Exception {
    source.stop();

    RunningMember member = startStandby("standby");

    var join = JoinRequest.newBuilder().addPeerUrls("http://127.0.0.1:1").build();
    assertThatThrownBy(() -> MembershipGrpc.newBlockingStub(member.channel()).join(join))
        .hasMessageContaining("is copying");
    assertThat(member.getWithStatus("/readyz")).startsWith("503");
    assertThat(member.getWithStatus("/livez")).startsWith("200");
    source.launch();
    eventually(() -> assertThat(member.getWithStatus("/readyz")).startsWith("200"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fence_disarmedWhileTheStandbyIsDown_endsTheAttempt(boolean compacts) throws Exception {
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    advance(standby, Action.FENCE, Phase.DRAINED);
    member.stop();
    var _ = primary.maintenance().disarm(alarms(primary).getFirst()).join();
    long last = put("k", "after the fence");
    if (compacts) {
      var _ = primary.kv().compact(last).join();
    }
    source.stop();
    member.launch();
    member.server();

    request(standby, Action.COMMIT);

    assertThat(status(standby).getPhase()).isEqualTo(Phase.DRAINED);
    source.launch();
    awaitPhase(standby, Phase.FOLLOWING);
    eventually(() -> assertThat(status(standby).getSourceFenced()).isFalse());
    assertThat(alarms(primary)).isEmpty();
  }

  @Test
  void requestToFence_whileTheSourceIsDown_lapses() throws Exception {
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    awaitCaughtUp(standby);
    member.stop();
    source.stop();
    member.launch();
    member.server();

    request(standby, Action.FENCE);

    assertThat(warnings(standby)).anyMatch(text -> text.contains("Its lag is unknown"));
    source.launch();
    assertThat(verify(standby)).isEmpty();
    assertThat(alarms(primary)).isEmpty();
  }

  @Test
  void user_addedWhileTheSourceIsFenced_blocksTheCommitAndIsNotCopied() throws Exception {
    RpcClient standby = connect(startStandby("standby"));
    advance(standby, Action.FENCE, Phase.DRAINED);
    var _ = primary.auth().addUser("stranger", "pw").join();

    request(standby, Action.COMMIT);

    assertThat(status(standby).getPhase()).isEqualTo(Phase.DRAINED);
    assertThat(verify(standby)).contains("users or roles have changed");
    request(standby, Action.COMMIT_UNCONFIRMED);
    assertThat(standby.auth().users().join().getUsersList()).isEmpty();
  }

  @Test
  void user_addedBeforeTheFenceIsDisarmed_isCopiedOnlyOnceAccepted() throws Exception {
    enableAuth();
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    advance(standby, Action.FENCE, Phase.DRAINED);
    var _ = primary.auth().addUser("stranger", "pw").join();

    var _ = primary.maintenance().disarm(alarms(primary).getFirst()).join();

    awaitPhase(standby, Phase.FOLLOWING);
    assertThat(verify(standby)).contains("--accept-users");
    assertThat(member.metric("kvorum_standby_promotion_blocked")).isOne();
    assertThat(standby.auth().users().join().getUsersList()).containsExactly("root");
    request(standby, Action.ACCEPT_USERS);
    assertThat(verify(standby)).isEmpty();
    assertThat(standby.auth().users().join().getUsersList()).contains("stranger");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void source_losesAUser_standbyStopsOrCopiesTheUsersAgain(boolean addsAnother) throws Exception {
    enableAuth();
    var _ = primary.auth().addUser("lost", "pw").join();
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    awaitPhase(standby, Phase.FOLLOWING);
    member.stop();
    source.stop();
    FileOperations.deleteTree(source.embedded().data());
    source.launch();
    source.server();
    primary = connect(source);
    enableAuth();
    if (addsAnother) {
      var _ = primary.auth().addUser("other", "pw").join();
    }

    member.launch();

    awaitPhase(standby, addsAnother ? Phase.FOLLOWING : Phase.STOPPED);
    if (addsAnother) {
      assertThat(verify(standby)).isEmpty();
      assertThat(standby.auth().users().join().getUsersList()).containsExactly("other", "root");
    }
  }

  @Test
  void standbyOfAStandby_started_copiesNothingUntilItsSourceIsPromoted() throws Exception {
    source = startStandby("middle");
    RpcClient middle = connect(source);
    awaitPhase(middle, Phase.FOLLOWING);

    RpcClient last = connect(startStandby("last"));

    awaitProblem(last, "itself a standby");
    assertThat(status(last).getPhase()).isEqualTo(Phase.COPYING);
    request(middle, Action.FORCE);
    awaitPhase(last, Phase.FOLLOWING);
  }

  @Test
  @Tag("full")
  void sourceOfThree_verified_needsAMajorityThatIsListedAndUp() throws Exception {
    List<RunningMember> members =
        RunningMember.cluster(directory.resolve("three"), 3, builder -> builder);
    members.forEach(this::track);
    source = members.getFirst();
    RunningMember member = startStandby("standby");
    RpcClient standby = connect(member);
    awaitPhase(standby, Phase.FOLLOWING);

    assertThat(verify(standby)).contains("only 1 of the source's 3 voting members");

    request(standby, Action.FENCE);
    assertThat(verify(standby)).isNotEmpty();
    assertThat(alarms(connect(source))).isEmpty();
    member.stop();
    source.becomeLeader();
    members.getLast().stop();
    String all = members.stream().map(RunningMember::endpoint).collect(joining(","));
    member.launch(builder -> builder.set("standby-of", all));
    member.server();
    assertThat(verify(standby)).isEmpty();
    assertThat(new AdminClient(standby).doctor().join().getFindingsList())
        .anyMatch(finding -> finding.getMessage().contains("on 2 of its 3 voting members"));
  }

  @Test
  void firstStandbyPromoted_secondAndSource_sayThatTheyAreReplaced() throws Exception {
    RpcClient first = connect(startStandby("first"));
    RpcClient second = connect(startStandby("second"));
    awaitPhase(second, Phase.FOLLOWING);
    advance(first, Action.FENCE, Phase.DRAINED);
    advance(first, Action.COMMIT, Phase.PROMOTED);
    List<AlarmMember> fence = alarms(primary);

    request(second, Action.FENCE);

    assertThat(warnings(primary)).anyMatch(text -> text.contains("Do not disarm"));
    assertThat(verify(second)).contains("another standby has fenced");
    assertThat(warnings(second)).anyMatch(text -> text.contains("another standby has fenced"));
    assertThat(alarms(primary)).isEqualTo(fence);
    request(second, Action.ABORT);
    assertThat(verify(second)).contains("another standby has fenced");
    assertThat(alarms(primary)).isEqualTo(fence);
  }
}
