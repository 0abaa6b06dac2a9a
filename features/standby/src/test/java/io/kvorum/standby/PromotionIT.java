package io.kvorum.standby;

import static io.kvorum.server.RunningMember.eventually;
import static io.kvorum.standby.StandbyFixture.advance;
import static io.kvorum.standby.StandbyFixture.alarms;
import static io.kvorum.standby.StandbyFixture.awaitPhase;
import static io.kvorum.standby.StandbyFixture.awaitProblem;
import static io.kvorum.standby.StandbyFixture.request;
import static io.kvorum.standby.StandbyFixture.status;
import static io.kvorum.standby.StandbyFixture.verify;
import static io.kvorum.standby.StandbyFixture.warnings;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.server.RunningMember;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Fences a Kvorum source, and then commits or aborts the promotion of its standby.
@Tag("slow")
class PromotionIT {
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

  @Test
  void promotion_abortedThenRepeated_carriesOverLeasesAndUsers() throws Exception {
    RpcClient standby = fixture.connect(fixture.startStandby("standby"));
    awaitPhase(standby, Phase.FOLLOWING);
    advance(standby, Action.FENCE, Phase.DRAINED);
    assertThatThrownBy(() -> fixture.put("k", "fenced")).hasMessageContaining("corrupt cluster");
    request(standby, Action.ABORT);
    eventually(() -> assertThat(status(standby).getSourceFenced()).isFalse());
    fixture.enableAuth();
    long lease = fixture.primary.lease().grant(Duration.ofSeconds(777)).join().getID();
    long last = fixture.put("k", "last");

    advance(standby, Action.FENCE, Phase.DRAINED);
    advance(standby, Action.COMMIT, Phase.PROMOTED);

    assertThat(standby.kv().put("k", "first").join().getHeader().getRevision()).isEqualTo(last + 1);
    assertThat(standby.lease().renew(lease).join().getTTL()).isEqualTo(777);
    assertThat(standby.auth().status().join().getEnabled()).isTrue();
    assertThatThrownBy(() -> fixture.put("k", "fenced")).hasMessageContaining("corrupt cluster");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fence_disarmedWhileTheStandbyIsDown_endsTheAttempt(boolean compacts) throws Exception {
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    advance(standby, Action.FENCE, Phase.DRAINED);
    member.stop();
    var _ = fixture.primary.maintenance().disarm(alarms(fixture.primary).getFirst()).join();
    long last = fixture.put("k", "after the fence");
    if (compacts) {
      var _ = fixture.primary.kv().compact(last).join();
    }
    fixture.source.stop();
    member.launch();
    member.server();

    request(standby, Action.COMMIT);

    assertThat(status(standby).getPhase()).isEqualTo(Phase.DRAINED);
    fixture.source.launch();
    awaitPhase(standby, Phase.FOLLOWING);
    eventually(() -> assertThat(status(standby).getSourceFenced()).isFalse());
    assertThat(alarms(fixture.primary)).isEmpty();
  }

  @Test
  void requestToFence_whileTheSourceIsDown_lapses() throws Exception {
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    fixture.awaitCaughtUp(standby);
    member.stop();
    fixture.source.stop();
    member.launch();
    member.server();

    request(standby, Action.FENCE);

    assertThat(warnings(standby)).anyMatch(text -> text.contains("Its lag is unknown"));
    fixture.source.launch();
    assertThat(verify(standby)).isEmpty();
    assertThat(alarms(fixture.primary)).isEmpty();
  }

  @Test
  void user_addedWhileTheSourceIsFenced_blocksTheCommitAndIsNotCopied() throws Exception {
    RpcClient standby = fixture.connect(fixture.startStandby("standby"));
    advance(standby, Action.FENCE, Phase.DRAINED);
    var _ = fixture.primary.auth().addUser("stranger", "pw").join();

    request(standby, Action.COMMIT);

    assertThat(status(standby).getPhase()).isEqualTo(Phase.DRAINED);
    assertThat(verify(standby)).contains("users or roles have changed");
    request(standby, Action.COMMIT_UNCONFIRMED);
    assertThat(standby.auth().users().join().getUsersList()).isEmpty();
  }

  @Test
  void user_addedBeforeTheFenceIsDisarmed_isCopiedOnlyOnceAccepted() throws Exception {
    fixture.enableAuth();
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    advance(standby, Action.FENCE, Phase.DRAINED);
    var _ = fixture.primary.auth().addUser("stranger", "pw").join();

    var _ = fixture.primary.maintenance().disarm(alarms(fixture.primary).getFirst()).join();

    awaitPhase(standby, Phase.FOLLOWING);
    assertThat(verify(standby)).contains("--accept-users");
    assertThat(member.metric("kvorum_standby_promotion_blocked")).isOne();
    assertThat(standby.auth().users().join().getUsersList()).containsExactly("root");
    request(standby, Action.ACCEPT_USERS);
    assertThat(verify(standby)).isEmpty();
    assertThat(standby.auth().users().join().getUsersList()).contains("stranger");
  }

  @Test
  void standbyOfAStandby_started_copiesNothingUntilItsSourceIsPromoted() throws Exception {
    fixture.source = fixture.startStandby("middle");
    RpcClient middle = fixture.connect(fixture.source);
    awaitPhase(middle, Phase.FOLLOWING);

    RpcClient last = fixture.connect(fixture.startStandby("last"));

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
    members.forEach(fixture::track);
    fixture.source = members.getFirst();
    RunningMember member = fixture.startStandby("standby");
    RpcClient standby = fixture.connect(member);
    awaitPhase(standby, Phase.FOLLOWING);

    assertThat(verify(standby)).contains("only 1 of the source's 3 voting members");

    request(standby, Action.FENCE);
    assertThat(verify(standby)).isNotEmpty();
    assertThat(alarms(fixture.connect(fixture.source))).isEmpty();
    member.stop();
    fixture.source.becomeLeader();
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
    RpcClient first = fixture.connect(fixture.startStandby("first"));
    RpcClient second = fixture.connect(fixture.startStandby("second"));
    awaitPhase(second, Phase.FOLLOWING);
    advance(first, Action.FENCE, Phase.DRAINED);
    advance(first, Action.COMMIT, Phase.PROMOTED);
    List<AlarmMember> fence = alarms(fixture.primary);

    request(second, Action.FENCE);

    assertThat(warnings(fixture.primary)).anyMatch(text -> text.contains("Do not disarm"));
    assertThat(verify(second)).contains("another standby has fenced");
    assertThat(warnings(second)).anyMatch(text -> text.contains("another standby has fenced"));
    assertThat(alarms(fixture.primary)).isEqualTo(fence);
    request(second, Action.ABORT);
    assertThat(verify(second)).contains("another standby has fenced");
    assertThat(alarms(fixture.primary)).isEqualTo(fence);
  }
}
