package io.kvorum.server.recovery.replacement;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.Boot;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory.Position;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.PeerReport.State;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.server.recovery.replacement.StartingMember.Directory;
import io.kvorum.server.recovery.replacement.StartingMember.Empty;
import io.kvorum.server.recovery.replacement.StartingMember.Origin;
import io.kvorum.server.recovery.replacement.StartingMember.Stale;
import io.kvorum.server.recovery.replacement.StartingMember.Usable;
import io.kvorum.server.recovery.replacement.StartupDecision.CreateCluster;
import io.kvorum.server.recovery.replacement.StartupDecision.Defer;
import io.kvorum.server.recovery.replacement.StartupDecision.Fail;
import io.kvorum.server.recovery.replacement.StartupDecision.Join;
import io.kvorum.server.recovery.replacement.StartupDecision.MarkRolledBack;
import io.kvorum.server.recovery.replacement.StartupDecision.Open;
import io.kvorum.server.recovery.replacement.StartupDecision.Quarantine;
import io.kvorum.server.recovery.replacement.StartupDecision.Replace;
import io.kvorum.server.recovery.replacement.StartupDecision.TakeOver;
import io.kvorum.server.recovery.replacement.StartupDecision.Wait;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The starting member is `a`, in a cluster that began with the voters `a`, `b` and `c`.
class StartupPolicyTest {
  private static final long CLUSTER = 0x77;
  private static final long A = 0xa;
  private static final long B = 0xb;
  private static final long C = 0xc;
  private static final long SUCCESSOR = 0xa2;
  private static final long EPOCH = 5;
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration SETTLING_TIME = Duration.ofSeconds(20);
  private static final StoreIdentity STORE =
      new StoreIdentity(CLUSTER, new MemberId(A), new UUID(1, 2), StoreIdentity.State.MEMBER);

  private static final Incarnation INCARNATION = new Incarnation(0, 0x1d);
  private static final Directory EMPTY = new Empty(Origin.NEW_CLUSTER);
  private static final Directory FORMED = new Empty(Origin.NEW_CLUSTER, Optional.of("a record"));
  private static final Directory CORRUPT = new Stale(Optional.of(STORE));
  private static final Directory USABLE = new Usable(STORE, new Boot(EPOCH, 0), true);
  private static final Replace REPLACE_A = new Replace(new MemberId(A));

  private final NavigableMap<String, PeerReport.Builder> reports = new TreeMap<>();
  private Membership membership = cluster(started(A, "a")).build();
  private boolean isContacted;
  private Incarnation ownIncarnation = INCARNATION;

  @Test
  void formedBefore_allOthersEmpty_createsNoCluster() {
    waiting("b", State.EMPTY);
    waiting("c", State.EMPTY);

    assertWaits(decide(FORMED), "a record");
  }

  @Test
  void emptyDirectory_onePeerKnowsOfABootstrap_createsNoCluster() {
    waiting("b", State.EMPTY);
    waiting("c", State.EMPTY_AFTER_BOOTSTRAP);

    assertWaits(decide(EMPTY), "see the log of http://c");
  }

  @Test
  void formedBefore_lateInitialMember_takesItsIdOnlyIfTheClusterHasData() {
    membership = cluster(unstarted(A, "a")).setMembers(2, unstarted(C, "c")).build();
    waiting("c", State.EMPTY_AFTER_BOOTSTRAP);
    running("b", B, 0).setAppliedIndex(1);
    assertWaits(decide(FORMED), "a record");

    running("b", B, 0).setAppliedIndex(2);
    assertThat(decide(FORMED)).isEqualTo(new TakeOver(new MemberId(A)));
  }

  @Test
  void formedBefore_clusterHasLeader_isReplaced() {
    running("b", B, B).setAppliedIndex(9);

    assertThat(decide(FORMED)).isEqualTo(REPLACE_A);
  }

  @Test
  void emptyDirectory_allInitialMembersEmpty_createsClusterAfterListening() {
    waiting("b", State.EMPTY);
    waiting("c", State.EMPTY);

    assertDeferred(decide(EMPTY), StartupPolicy.DIAL_TIME, new CreateCluster());
  }

  @Test
  void twoOfThreeWiped_survivorDown_waitsForIt() {
    waiting("b", State.EMPTY);

    assertThat(decide(EMPTY)).isEqualTo(new Wait("http://c to confirm that the cluster is new"));
  }

  @ParameterizedTest
  @EnumSource(names = {"UNKNOWN", "STALE", "CHECKING"})
  void twoOfThreeWiped_survivorWaitingWithData_waitsForIt(State state) {
    waiting("b", State.EMPTY);
    waiting("c", state);

    assertWaits(decide(EMPTY), "http://c");
  }

  @Test
  void twoOfThreeWiped_survivorRunning_waitsForQuorum() {
    waiting("b", State.EMPTY);
    running("c", C, 0);

    assertWaits(decide(EMPTY), "a quorum");
  }

  @Test
  void allInitialMembersWiped_laterMemberDials_createsNoCluster() {
    waiting("b", State.EMPTY);
    waiting("c", State.EMPTY);
    isContacted = true;

    assertWaits(decide(EMPTY), "the existing cluster");
  }

  @Test
  void directoryThatMustNotBootstrap_allOthersEmpty_createsNoCluster() {
    waiting("b", State.EMPTY);
    waiting("c", State.EMPTY);

    for (Directory directory :
        List.of(
            new Empty(Origin.EXISTING_CLUSTER),
            new Empty(Origin.JOIN),
            new Stale(Optional.empty()))) {
      assertWaits(decide(directory), "a running member");
    }
  }

  @Test
  void lateInitialMember_everyVoterConfirms_takesItsId() {
    membership = cluster(unstarted(A, "a")).setMembers(2, unstarted(C, "c")).build();
    running("b", B, 0);
    waiting("c", State.EMPTY);

    assertThat(decide(EMPTY)).isEqualTo(new TakeOver(new MemberId(A)));
  }

  @Test
  void unpublishedVoter_onePeerIsDownOrWiped_doesNotTakeItsId() {
    membership = cluster(unstarted(A, "a")).build();
    running("b", B, 0);
    assertWaits(decide(EMPTY), "http://c to confirm");

    waiting("c", State.EMPTY);
    assertWaits(decide(EMPTY), "http://c to confirm");
  }

  @Test
  void unpublishedVoter_peerDownButLeaderExists_isReplacedAfterAWhile() {
    membership = cluster(unstarted(A, "a")).build();
    running("b", B, B);

    assertDeferred(decide(EMPTY), SETTLING_TIME, REPLACE_A);
  }

  @Test
  void unpublishedVoter_onceConnectedToAPeer_isReplaced() {
    membership = cluster(unstarted(A, "a")).build();
    running("b", B, B);
    remembers(running("c", C, B), STORE.storeUuid(), 1);

    assertThat(decide(EMPTY)).isEqualTo(REPLACE_A);
  }

  @Test
  void lostData_clusterHasLeader_replacesBeforeSettingAnythingAside() {
    running("b", B, B);

    assertThat(decide(EMPTY)).isEqualTo(REPLACE_A);
    assertThat(decide(CORRUPT)).isEqualTo(REPLACE_A);
    assertThat(decide(new Stale(Optional.empty()))).isEqualTo(REPLACE_A);
  }

  @Test
  void staleDirectory_ownIdNeverPublished_stillReplaces() {
    membership = cluster(unstarted(A, "a")).build();
    running("b", B, B);
    running("c", C, B);

    assertThat(decide(CORRUPT)).isEqualTo(REPLACE_A);
  }

  @Test
  void staleDirectory_peersStillFollowItsMember_waits() {
    running("b", B, A);

    assertWaits(decide(CORRUPT), "a quorum");
  }

  @Test
  void replacementCommitted_onePeerLags_quarantinesAndTakesOver() {
    running("b", B, B).setAppliedIndex(8);
    membership = cluster(unstarted(SUCCESSOR, "a").setLearner(true)).addRemoved(A).build();
    running("c", C, B).setAppliedIndex(9);

    assertThat(shouldStop()).isTrue();
    assertThat(decide(USABLE)).isEqualTo(new Quarantine());
    assertThat(decide(new Stale(Optional.empty()))).isEqualTo(new Quarantine());
    assertThat(decide(EMPTY)).isEqualTo(new TakeOver(new MemberId(SUCCESSOR)));
  }

  @Test
  void unstartedLearner_noLeader_mayBeOldNews() {
    membership = cluster(unstarted(SUCCESSOR, "a").setLearner(true)).build();
    running("b", B, 0);

    assertWaits(decide(EMPTY), "a quorum");
    assertWaits(decide(new Stale(Optional.empty())), "a quorum");
  }

  @Test
  void directoryFromBeforeAReplacement_successorIsDown_replacesTheSuccessor() {
    membership = cluster(started(SUCCESSOR, "a")).addRemoved(A).build();
    running("b", B, B);

    assertThat(decide(USABLE)).isEqualTo(new Replace(new MemberId(SUCCESSOR)));
  }

  @Test
  void runningUnderAReplacedId_noLeader_stopsInsteadOfLeaving() {
    membership = cluster(started(SUCCESSOR, "a")).addRemoved(A).build();
    running("b", B, 0);

    assertThat(shouldStop()).isTrue();
  }

  @Test
  void nameMovedToOtherUrls_oldMachineReturns_onlyAnEmptyDirectoryClaimsIt() {
    membership = cluster(started(SUCCESSOR, "a").setPeerUrls(0, "http://z")).addRemoved(A).build();
    running("b", B, B);

    assertThat(decide(USABLE)).isEqualTo(new Open());
    assertWaits(decide(CORRUPT), "an operator");
    assertThat(decide(EMPTY)).isEqualTo(new Replace(new MemberId(SUCCESSOR)));
  }

  @Test
  void removedByOperator_started_neverReplacesAnyone() {
    membership = cluster(started(A, "a")).removeMembers(0).addRemoved(A).build();
    running("b", B, B);

    assertThat(decide(USABLE)).isEqualTo(new Open());
    assertThat(shouldStop()).isFalse();
    assertWaits(decide(CORRUPT), "an operator");
    assertWaits(decide(EMPTY), "an operator to add this member with --peer-urls=http://a");
    assertThat(decide(new Empty(Origin.JOIN))).isEqualTo(new Join()); // which the cluster refuses
  }

  @Test
  void secondProcess_voterWithItsNameResponds_fails() {
    membership = cluster(started(A, "a").setPeerUrls(0, "http://z")).build();
    running("z", A, B);

    assertFails(decide(EMPTY), "member a is already running at http://z");
  }

  @Test
  void ambiguousIdentity_started_fails() {
    membership = cluster(started(A, "a").setName("other")).build();
    running("b", B, B);
    assertFails(decide(EMPTY), "whose name is other");

    membership = cluster(started(SUCCESSOR, "a")).addMembers(started(A, "z")).build();
    running("b", B, B);
    assertFails(decide(CORRUPT), "its data directory belongs to member a");

    membership =
        cluster(started(A, "y").setName("a")).addMembers(started(0xd, "z").setName("a")).build();
    running("b", B, B);
    assertFails(decide(EMPTY), "several members");
  }

  @Test
  void peersOfTwoClusters_emptyDirectory_waits() {
    running("b", B, B);
    running("c", C, C).setClusterId(CLUSTER + 1);

    assertWaits(decide(EMPTY), "different clusters");
  }

  @Test
  void usableDirectory_peerRemembersItsLastStart_opens() {
    remembers(running("b", B, B), STORE.storeUuid(), EPOCH);
    remembers(running("c", C, C).setIncarnationId(0x2d), new UUID(3, 4), EPOCH);

    assertThat(decide(USABLE)).isEqualTo(new Open());
  }

  @Test
  void usableDirectory_oneStartBehind_isMarkedEvenWithoutQuorum() {
    remembers(running("b", B, 0), STORE.storeUuid(), EPOCH + 1);

    assertThat(decide(USABLE)).isEqualTo(new MarkRolledBack());
  }

  @Test
  void usableDirectory_peerRemembersAnotherBootWithItsEpoch_isMarked() {
    remembers(running("b", B, 0), STORE.storeUuid(), EPOCH);

    assertThat(decide(new Usable(STORE, new Boot(EPOCH, 71), true)))
        .isEqualTo(new MarkRolledBack());
  }

  @Test
  void usableDirectory_peerKnowsAnotherStore_isReplacedOnlyWithALeader() {
    remembers(running("b", B, 0), new UUID(3, 4), EPOCH + 1);
    assertWaits(decide(USABLE), "a quorum");
    assertWaits(decide(USABLE), "http://b knew it with another data directory");

    running("c", C, C);
    assertThat(decide(USABLE)).isEqualTo(REPLACE_A);
  }

  @Test
  void usableDirectory_noPeerResponds_opensAfterALimitedWait() {
    assertThat(decide(new Usable(STORE, new Boot(EPOCH, 0), false))).isEqualTo(new Open());
    assertDeferred(decide(USABLE), StartupPolicy.MAX_CHECK_TIME, new Open());

    isContacted = true;
    assertDeferred(decide(USABLE), StartupPolicy.DIAL_TIME, new Open());

    waiting("b", State.CHECKING)
        .setClusterId(CLUSTER)
        .setIncarnationId(INCARNATION.id())
        .setMemberId(B);
    assertThat(decide(USABLE)).isEqualTo(new Open());
  }

  @Test
  void rejectedRunningMember_othersHaveQuorum_stops() {
    remembers(running("b", B, C), STORE.storeUuid(), EPOCH + 1);
    running("c", C, C);
    running("a", A, C);

    assertThat(shouldStop()).isTrue();
  }

  @Test
  void rejectedRunningMember_neededForQuorum_keepsRunning() {
    remembers(running("b", B, 0), STORE.storeUuid(), EPOCH + 1);
    running("a", A, C);
    running("c", C, C);
    assertThat(shouldStop()).isFalse();

    remembers(running("b", B, B), STORE.storeUuid(), EPOCH + 1);
    assertThat(shouldStop()).isFalse();
  }

  @Test
  void runningMember_rejectedForAnotherReason_keepsRunning() {
    running("b", B, B);
    running("c", C, B);

    assertThat(shouldStop()).isFalse();
  }

  @Test
  void directoryWithData_peersOfAnotherIncarnation_haveNoSay() {
    membership = cluster(unstarted(SUCCESSOR, "a").setLearner(true)).addRemoved(A).build();
    remembers(running("b", B, B).setIncarnationId(0x2d), new UUID(3, 4), EPOCH + 1);
    running("c", C, B).setIncarnationId(0x2d);

    assertThat(decide(USABLE)).isEqualTo(new Open());
    assertThat(shouldStop()).isFalse();
    assertWaits(decide(CORRUPT), "its peers have 000000000000002d");
  }

  @Test
  void directoryOfUnknownIncarnation_stale_isReplacedOnlyForPeersThatKnowIt() {
    ownIncarnation = Incarnation.NONE;
    running("b", B, B);
    assertWaits(decide(CORRUPT), "incarnation (unknown)");

    remembers(running("b", B, B), STORE.storeUuid(), EPOCH);
    assertThat(decide(CORRUPT)).isEqualTo(REPLACE_A);
  }

  @Test
  void emptyDirectory_twoIncarnations_joinsTheOnlyOneWithALeader() {
    running("b", B, B);
    running("c", C, 0).setIncarnationId(0x2d).setAppliedIndex(99).clearMembership();
    assertThat(decide(EMPTY)).isEqualTo(REPLACE_A);

    running("c", C, C).setIncarnationId(0x2d);
    assertWaits(decide(EMPTY), "different clusters");
  }

  @Test
  void waitingMember_getsItsOwnReport_isNotAlreadyRunning() {
    remembers(running("b", B, B), new UUID(3, 4), EPOCH);
    running("a", A, 0).setState(State.CHECKING);

    assertThat(decide(USABLE)).isEqualTo(REPLACE_A);
  }

  private StartupDecision decide(Directory directory) {
    return StartupPolicy.decide(local(directory), view(), ELECTION_TIMEOUT);
  }

  private boolean shouldStop() {
    return StartupPolicy.shouldStop(
        local(new Usable(STORE, new Boot(EPOCH, 0), false)), view(), ELECTION_TIMEOUT);
  }

  private StartingMember local(Directory directory) {
    return new StartingMember(
        "a",
        List.of("http://a"),
        directory,
        directory instanceof Empty ? Incarnation.NONE : ownIncarnation,
        () -> Position.NONE);
  }

  private ClusterView view() {
    NavigableMap<String, PeerReport> built = new TreeMap<>();
    reports.forEach((url, report) -> built.put(url, report.build()));
    return new ClusterView(List.of(List.of("http://b"), List.of("http://c")), built, isContacted);
  }

  private PeerReport.Builder waiting(String host, State state) {
    PeerReport.Builder report = PeerReport.newBuilder().setState(state);
    reports.put("http://" + host, report);
    return report;
  }

  private PeerReport.Builder running(String host, long id, long leader) {
    return waiting(host, State.RUNNING)
        .setClusterId(CLUSTER)
        .setIncarnationId(INCARNATION.id())
        .setMemberId(id)
        .setLeaderId(leader)
        .setMembership(membership);
  }

  private static void remembers(PeerReport.Builder peer, UUID store, long bootEpoch) {
    peer.addKnownPeersBuilder()
        .setMemberId(A)
        .setStoreUuid(store.toString())
        .setBootEpoch(bootEpoch);
  }

  private static Membership.Builder cluster(Member.Builder first) {
    return Membership.newBuilder()
        .addMembers(first)
        .addMembers(started(B, "b"))
        .addMembers(started(C, "c"));
  }

  private static Member.Builder unstarted(long id, String host) {
    return Member.newBuilder().setId(id).addPeerUrls("http://" + host);
  }

  private static Member.Builder started(long id, String name) {
    return unstarted(id, name).setName(name).addClientUrls("http://" + name + ":2379");
  }

  private static void assertWaits(StartupDecision decision, String text) {
    assertThat(decision)
        .isInstanceOfSatisfying(Wait.class, wait -> assertThat(wait.waitingFor()).contains(text));
  }

  private static void assertFails(StartupDecision decision, String text) {
    assertThat(decision)
        .isInstanceOfSatisfying(Fail.class, fail -> assertThat(fail.message()).contains(text));
  }

  private static void assertDeferred(
      StartupDecision decision, Duration delay, StartupDecision then) {
    assertThat(decision)
        .isInstanceOfSatisfying(
            Defer.class,
            defer -> assertThat(defer).isEqualTo(new Defer(defer.waitingFor(), delay, then)));
  }
}
