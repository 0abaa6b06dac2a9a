package io.kvorum.replica.membership;

import static io.kvorum.raft.peer.PeerListener.Direction.INCOMING;
import static io.kvorum.raft.peer.PeerListener.Direction.OUTGOING;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the checks in spec/operations.md §5.6. Members 1 to n are voters and member 1 is the local
/// member. Only started members have a name.
class ReconfigurationValidatorTest {
  private static final MemberId SELF = new MemberId(1);

  private final ManualClock clock = new ManualClock();
  private final PeerConnectionTracker connections = new PeerConnectionTracker(clock);
  private final List<MemberId> behind = new ArrayList<>();
  private final List<Member> members = new ArrayList<>();
  private Alarms alarms = Alarms.NONE;

  private void voters(int count, int started) {
    for (int id = 1; id <= count; id++) {
      members.add(Member.newBuilder().setId(id).setName(id <= started ? "n" + id : "").build());
    }
  }

  @Test
  void peerUrls_longerThanLimitInTotal_areInvalid() {
    List<String> urls = IntStream.range(1000, 1400).mapToObj(port -> "http://a:" + port).toList();

    assertThat(ReconfigurationValidator.validateUrls(urls.subList(0, 300))).isEmpty();
    assertThat(ReconfigurationValidator.validateUrls(urls)).contains(MembershipError.INVALID_URLS);
  }

  private void connect(int... peers) {
    for (int peer : peers) {
      connections.onConnected(new MemberId(peer), INCOMING);
      connections.onConnected(new MemberId(peer), OUTGOING);
    }
  }

  private Optional<MembershipError> rejectionOf(MemberChange.Builder change) {
    return validatorWith(ReconfigurationChecks.STRICT).validate(change.build());
  }

  private ReconfigurationValidator validatorWith(ReconfigurationChecks checks) {
    ClusterState state =
        new ClusterState(
            alarms, Membership.newBuilder().addAllMembers(members).build(), Optional.empty());
    return new ReconfigurationValidator(
        SELF, checks, 1, () -> state, connections, behind::contains);
  }

  private static MemberChange.Builder addChange(boolean learner) {
    return MemberChange.newBuilder().setAdded(MemberChange.Added.newBuilder().setLearner(learner));
  }

  private static MemberChange.Builder removeChange(long id) {
    return MemberChange.newBuilder().setRemoved(id);
  }

  private static MemberChange.Builder promoteChange(long id) {
    return MemberChange.newBuilder().setPromoted(id);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 1, ''", // a single-member cluster can always add a second member
    "2, 1, NOT_ENOUGH_STARTED",
    "3, 2, NOT_ENOUGH_STARTED", // four voters need three
    "3, 3, ''",
    "4, 3, ''", // five voters need three
  })
  void voter_added_needsStartedQuorumInNewConfiguration(int voters, int started, String rejection) {
    voters(voters, started);
    connect(2, 3, 4);
    clock.advance(Duration.ofSeconds(5));

    assertThat(rejectionOf(addChange(false)).map(Enum::name).orElse("")).isEqualTo(rejection);
  }

  @Test
  void voterIsBehind_membershipChanged_countsAsDown() {
    voters(3, 3);
    connect(2, 3);
    clock.advance(Duration.ofSeconds(5));

    behind.add(new MemberId(3));

    assertThat(rejectionOf(removeChange(2))).contains(MembershipError.UNHEALTHY);
    assertThat(rejectionOf(addChange(false))).contains(MembershipError.UNHEALTHY);
    assertThat(rejectionOf(removeChange(3))).isEmpty();
  }

  @Test
  void voterIsBehindUnderCorrupt_membershipChanged_countsOnlyForARemoval() {
    voters(3, 3);
    connect(2, 3);
    clock.advance(Duration.ofSeconds(5));
    behind.add(new MemberId(3));

    alarms = alarms.with(new Alarms.Alarm(new MemberId(2), AlarmType.CORRUPT), OptionalLong.of(1));

    assertThat(rejectionOf(removeChange(2))).isEmpty();
    assertThat(rejectionOf(addChange(false))).contains(MembershipError.UNHEALTHY);
    behind.clear();
    connections.onDisconnected(new MemberId(3), INCOMING);
    assertThat(rejectionOf(removeChange(2))).contains(MembershipError.UNHEALTHY);
  }

  @Test
  void member_added_needsStablyConnectedQuorum() {
    voters(3, 3);
    connect(2, 3);

    clock.advance(Duration.ofMillis(4_999));
    assertThat(rejectionOf(addChange(true))).contains(MembershipError.UNHEALTHY);
    clock.advance(Duration.ofMillis(1));
    assertThat(rejectionOf(addChange(false))).isEmpty();
    connections.onDisconnected(new MemberId(3), INCOMING);
    assertThat(rejectionOf(addChange(false)))
        .as("a fourth voter")
        .contains(MembershipError.UNHEALTHY);
    assertThat(rejectionOf(addChange(true))).as("a learner").contains(MembershipError.UNHEALTHY);
    assertThat(validatorWith(ReconfigurationChecks.OFF).validate(addChange(false).build()))
        .isEmpty();
  }

  /// The new learner counts as a voter that is not connected.
  @ParameterizedTest
  @CsvSource({
    "1, 1, ''", // a single-member cluster can always add a second member
    "2, 1, UNHEALTHY",
    "2, 2, ''",
    "3, 2, UNHEALTHY", // four voters need three
    "3, 3, ''",
    "5, 3, UNHEALTHY", // six voters need four
    "5, 4, ''",
  })
  void learner_addedWhileVotersAreDown_needsQuorumAfterPromotion(
      int voters, int connected, String rejection) {
    voters(voters, voters);
    connect(IntStream.rangeClosed(2, connected).toArray());
    clock.advance(Duration.ofSeconds(5));

    assertThat(rejectionOf(addChange(true)).map(Enum::name).orElse("")).isEqualTo(rejection);
  }

  @Test
  void voter_removed_mustLeaveAStartedMajority() {
    voters(1, 1);
    assertThat(rejectionOf(removeChange(1))).contains(MembershipError.NOT_ENOUGH_STARTED);

    members.clear();
    voters(3, 2);
    assertThat(rejectionOf(removeChange(2))).contains(MembershipError.NOT_ENOUGH_STARTED);
    assertThat(rejectionOf(removeChange(9))).contains(MembershipError.MEMBER_NOT_FOUND);
  }

  @Test
  void liveVoter_removedWithoutRemainingQuorum_isRejected() {
    voters(3, 3);
    connect(2);
    clock.advance(Duration.ofSeconds(5));

    assertThat(rejectionOf(removeChange(2))).contains(MembershipError.UNHEALTHY);
    assertThat(rejectionOf(removeChange(3))).as("a voter that is down").isEmpty();
    assertThat(rejectionOf(removeChange(1))).as("this member").contains(MembershipError.UNHEALTHY);
    connect(3);
    clock.advance(Duration.ofSeconds(5));
    assertThat(rejectionOf(removeChange(2))).isEmpty();
  }

  @Test
  void learner_removed_isAlwaysAllowed() {
    voters(1, 1);
    members.add(Member.newBuilder().setId(7).setLearner(true).build());

    assertThat(rejectionOf(removeChange(7))).isEmpty();
  }

  @Test
  void learner_promoted_needsAStartedMajority() {
    voters(3, 1);
    members.add(Member.newBuilder().setId(7).setLearner(true).build());

    assertThat(rejectionOf(promoteChange(7))).contains(MembershipError.NOT_ENOUGH_STARTED);
    assertThat(rejectionOf(promoteChange(8))).contains(MembershipError.MEMBER_NOT_FOUND);
  }

  @ParameterizedTest
  @CsvSource({"899, LEARNER_NOT_READY", "900, ''"})
  void learner_promoted_needsNinetyPercentOfLog(long matched, String rejection) {
    RaftStatus leader =
        new RaftStatus(SELF, RoleKind.LEADER, 3, Optional.of(SELF), 1_000, 1_000, 1_000);
    Map<MemberId, Long> matches = Map.of(new MemberId(7), matched);

    assertThat(
            ReconfigurationValidator.validateOnLeader(promoteChange(7).build(), leader, matches)
                .map(Enum::name)
                .orElse(""))
        .isEqualTo(rejection);
    assertThat(ReconfigurationValidator.validateOnLeader(promoteChange(8).build(), leader, matches))
        .contains(MembershipError.LEARNER_NOT_READY);
    assertThat(
            ReconfigurationValidator.validateOnLeader(
                promoteChange(SELF.value()).build(), leader, matches))
        .as("the leader, rejected because it is not a learner")
        .isEmpty();
    assertThat(ReconfigurationValidator.validateOnLeader(removeChange(8).build(), leader, matches))
        .isEmpty();
  }

  /// The change carries the learner limit because the state machine enforces it at apply time.
  @Test
  void learner_longDisconnected_doesNotCountTowardLimit() {
    voters(1, 1);
    members.add(Member.newBuilder().setId(2).setLearner(true).build());
    connections.setExpectedPeers(Set.of(SELF, new MemberId(2)));

    clock.advance(Duration.ofSeconds(59));
    assertThat(maxLearners()).isEqualTo(1);
    clock.advance(Duration.ofSeconds(1));
    assertThat(maxLearners()).isEqualTo(2);
    connect(2);
    assertThat(maxLearners()).isEqualTo(1);
    connections.onDisconnected(new MemberId(2), INCOMING);
    assertThat(maxLearners()).as("briefly disconnected").isEqualTo(1);
  }

  private int maxLearners() {
    return validatorWith(ReconfigurationChecks.STRICT)
        .newAddChange(List.of("http://127.0.0.1:1"), true, 0)
        .getAdded()
        .getMaxLearners();
  }
}
