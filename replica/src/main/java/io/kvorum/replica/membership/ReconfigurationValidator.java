package io.kvorum.replica.membership;

import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Validates membership changes before they are proposed, to prevent quorum loss
/// (spec/operations.md §5.6). Checks that depend only on the log are repeated by the state machine
/// at apply time.
///
/// Thread-safe.
public final class ReconfigurationValidator {
  /// The total length of a member's peer URLs, which every member keeps on the heap.
  private static final int MAX_URLS_LENGTH = 4 << 10;

  /// How long a member must have been connected to count as healthy.
  private static final Duration HEALTH_INTERVAL = Duration.ofSeconds(5);

  /// A learner that has been disconnected for this long no longer counts toward the learner limit.
  /// The limit bounds the leader's replication load, and such a learner adds no load and may never
  /// reconnect.
  private static final Duration INACTIVE_LEARNER_TIMEOUT = Duration.ofMinutes(1);

  /// The percentage of the leader's log that a learner must have replicated to be promoted.
  private static final int READY_PERCENT = 90;

  private final MemberId self;
  private final ReconfigurationChecks checks;
  private final int maxLearners;
  private final Supplier<ClusterState> cluster;
  private final PeerConnectionTracker connections;
  private final Predicate<MemberId> isBehind;

  /// @param isBehind whether a voter has to catch up before it can acknowledge a new entry
  public ReconfigurationValidator(
      MemberId self,
      ReconfigurationChecks checks,
      int maxLearners,
      Supplier<ClusterState> cluster,
      PeerConnectionTracker connections,
      Predicate<MemberId> isBehind) {
    this.self = self;
    this.checks = checks;
    this.maxLearners = maxLearners;
    this.cluster = cluster;
    this.connections = connections;
    this.isBehind = isBehind;
  }

  /// Validates peer URLs and returns the reason to reject them, if any.
  public static Optional<MembershipError> validateUrls(List<String> peerUrls) {
    return peerUrls.isEmpty()
            || peerUrls.stream().mapToLong(String::length).sum() > MAX_URLS_LENGTH
            || !peerUrls.stream().allMatch(ListenUrl::isValid)
        ? Optional.of(MembershipError.INVALID_URLS)
        : Optional.empty();
  }

  /// Builds the change that adds a member.
  public MemberChange newAddChange(List<String> peerUrls, boolean isLearner, long unixSeconds) {
    List<String> sorted = peerUrls.stream().sorted().distinct().toList();
    return MemberChange.newBuilder()
        .setAdded(
            MemberChange.Added.newBuilder()
                .setId(MemberIds.computeAddedMemberId(sorted, unixSeconds).value())
                .addAllPeerUrls(sorted)
                .setLearner(isLearner)
                .setMaxLearners(maxLearners + countInactiveLearners()))
        .build();
  }

  /// Builds the change that replaces a member with a learner.
  public static MemberChange newReplaceChange(
      MemberId old, List<String> peerUrls, long unixSeconds) {
    List<String> sorted = peerUrls.stream().sorted().distinct().toList();
    return MemberChange.newBuilder()
        .setReplaced(
            MemberChange.Replaced.newBuilder()
                .setOldId(old.value())
                .setNewId(MemberIds.computeMemberId(sorted, old + "@" + unixSeconds).value())
                .addAllPeerUrls(sorted))
        .build();
  }

  private int countInactiveLearners() {
    return (int)
        cluster.get().membership().getMembersList().stream()
            .filter(Member::getLearner)
            .filter(member ->
                connections.isDisconnectedFor(
                    new MemberId(member.getId()), INACTIVE_LEARNER_TIMEOUT))
            .count();
  }

  /// Returns the reason to reject the change in the current cluster state, if any.
  public Optional<MembershipError> validate(MemberChange change) {
    return switch (change.getChangeCase()) {
      case ADDED -> validateAdd(change.getAdded());
      case REMOVED -> validateRemove(change.getRemoved());
      case PROMOTED -> validatePromote(change.getPromoted());
      case REPLACED -> Optional.empty(); // the leader decides
      case SOLE_MEMBER, CHANGE_NOT_SET -> Optional.empty(); // never produced by a client request
    };
  }

  private Optional<MembershipError> validateAdd(MemberChange.Added added) {
    if (checks == ReconfigurationChecks.OFF) {
      return Optional.empty();
    }
    List<Member> voters = voters();
    if (voters.size() == 1 && (added.getLearner() || countStarted(voters) == 1)) {
      return Optional.empty(); // otherwise a single-member cluster could never grow
    }
    int newQuorum = quorumSize(voters.size() + 1);
    if (!added.getLearner() && countStarted(voters) < newQuorum) {
      return Optional.of(MembershipError.NOT_ENOUGH_STARTED);
    }
    // Count a learner as a voter, since it is expected to be promoted soon.
    return countHealthy(voters) < newQuorum
        ? Optional.of(MembershipError.UNHEALTHY)
        : Optional.empty();
  }

  private Optional<MembershipError> validateRemove(long id) {
    Optional<Member> target = find(id);
    if (target.isEmpty()) {
      return Optional.of(MembershipError.MEMBER_NOT_FOUND);
    }
    if (checks == ReconfigurationChecks.OFF || target.get().getLearner()) {
      return Optional.empty();
    }
    List<Member> voters = voters();
    List<Member> remaining = voters.stream().filter(member -> member.getId() != id).toList();
    if (countStarted(remaining) < quorumSize(remaining.size())) {
      return Optional.of(MembershipError.NOT_ENOUGH_STARTED);
    }
    MemberId member = new MemberId(id);
    boolean isDown =
        isBehind.test(member) || (!member.equals(self) && connections.uptime(member).isEmpty());
    // The snapshot that a voter needs can be withheld until a member in dispute has been removed
    // (raft-S12). The alarm rejects all writes, so none has to wait for that voter.
    boolean isCorrupt = cluster.get().alarms().isActive(AlarmType.CORRUPT);
    long available = isCorrupt ? connected(voters).count() : countHealthy(voters);
    return !isDown && available - 1 < quorumSize(remaining.size())
        ? Optional.of(MembershipError.UNHEALTHY)
        : Optional.empty();
  }

  private Optional<MembershipError> validatePromote(long id) {
    if (find(id).isEmpty()) {
      return Optional.of(MembershipError.MEMBER_NOT_FOUND);
    }
    List<Member> voters = voters();
    return checks == ReconfigurationChecks.STRICT
            && countStarted(voters) + 1 < quorumSize(voters.size() + 1)
        ? Optional.of(MembershipError.NOT_ENOUGH_STARTED)
        : Optional.empty();
  }

  /// Runs the checks that only the leader can perform, because they need replication progress.
  /// Returns the reason to reject the change, if any.
  ///
  /// @param matchIndexes the match index of each other member
  public static Optional<MembershipError> validateOnLeader(
      MemberChange change, RaftStatus leader, Map<MemberId, Long> matchIndexes) {
    if (!change.hasPromoted()) {
      return Optional.empty();
    }
    MemberId learnerId = new MemberId(change.getPromoted());
    long matchIndex =
        learnerId.equals(leader.self())
            ? leader.lastIndex()
            : matchIndexes.getOrDefault(learnerId, 0L);
    return matchIndex * 100 < leader.lastIndex() * READY_PERCENT
        ? Optional.of(MembershipError.LEARNER_NOT_READY)
        : Optional.empty();
  }

  private List<Member> voters() {
    return cluster.get().membership().getMembersList().stream()
        .filter(member -> !member.getLearner())
        .toList();
  }

  private Optional<Member> find(long id) {
    return cluster.get().membership().getMembersList().stream()
        .filter(member -> member.getId() == id)
        .findFirst();
  }

  private static long countStarted(List<Member> members) {
    return members.stream().filter(member -> !member.getName().isEmpty()).count();
  }

  private long countHealthy(List<Member> members) {
    return connected(members).filter(isBehind.negate()).count();
  }

  private Stream<MemberId> connected(List<Member> members) {
    return members.stream()
        .map(member -> new MemberId(member.getId()))
        .filter(
            member -> member.equals(self) || connections.isConnectedFor(member, HEALTH_INTERVAL));
  }

  private static int quorumSize(int members) {
    return members / 2 + 1;
  }
}
