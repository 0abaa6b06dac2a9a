package io.kvorum.replica.membership;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.recovery.ReplacementPolicy;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.peer.PeerConnectionTracker;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Tells [ReplacementPolicy] which members are up, and so validates a request to replace a member
/// (raft-M16). A member is down only if it has been disconnected from the leader for two election
/// timeouts, throughout which that leader was in office.
///
/// Thread-safe, but [#tick] must be called from a single thread.
public final class ReplacementValidator {
  private static final int DOWN_ELECTION_TIMEOUTS = 2;

  private final Supplier<RaftStatus> status;
  private final Supplier<ClusterState> cluster;
  private final PeerConnectionTracker connections;
  private final Duration downTime;
  private long ledTerm; // the latest term that tick() has seen this member lead
  private long ledSinceNanos;

  /// The latest term in which this member has been the leader for `downTime`.
  private volatile long establishedTerm;

  public ReplacementValidator(
      Supplier<RaftStatus> status,
      Supplier<ClusterState> cluster,
      PeerConnectionTracker connections,
      Duration electionTimeout) {
    this.status = status;
    this.cluster = cluster;
    this.connections = connections;
    this.downTime = electionTimeout.multipliedBy(DOWN_ELECTION_TIMEOUTS);
  }

  /// Measures how long this member has been the leader. Called a few times per second.
  public void tick(long nowNanos) {
    RaftStatus current = status.get();
    if (current.role() != RoleKind.LEADER) {
      return;
    }
    if (current.term() != ledTerm) {
      ledTerm = current.term();
      ledSinceNanos = nowNanos;
    } else if (nowNanos - ledSinceNanos >= downTime.toNanos()) {
      establishedTerm = ledTerm;
    }
  }

  /// Returns the reason why this member, as the leader, must not propose to replace `target`, if
  /// any. The check is conservative: the target is up unless it is known to be down, and any other
  /// member is up only while it is connected.
  public Optional<MembershipError> validate(MemberId target) {
    RaftStatus leader = status.get();
    boolean isTargetDown =
        leader.term() == establishedTerm && connections.isDisconnectedFor(target, downTime);
    return decide(
        cluster.get().membership(),
        target,
        member ->
            member.equals(leader.self())
                || (member.equals(target)
                    ? !isTargetDown
                    : connections.uptime(member).isPresent()));
  }

  /// Repeats the checks that depend only on the log, since another change may have been committed
  /// after the leader's check.
  static Optional<MembershipError> validateOnApply(Membership membership, MemberId target) {
    return decide(membership, target, member -> !member.equals(target));
  }

  private static Optional<MembershipError> decide(
      Membership membership, MemberId target, Predicate<MemberId> isUp) {
    Configuration configuration = ClusterState.toConfiguration(membership.getMembersList());
    Set<MemberId> up = configuration.members().stream().filter(isUp).collect(Collectors.toSet());
    @SuppressWarnings("HashCollisions") // a cluster has few members
    Set<MemberId> replacements = Set.copyOf(ClusterState.replacements(membership));
    return switch (ReplacementPolicy.decide(configuration, target, up, replacements)) {
      case ALLOWED -> Optional.empty();
      case NOT_A_MEMBER -> Optional.of(MembershipError.MEMBER_NOT_FOUND);
      case MEMBER_IS_UP -> Optional.of(MembershipError.MEMBER_IS_UP);
      case REPLACEMENT_IN_PROGRESS -> Optional.of(MembershipError.REPLACEMENT_IN_PROGRESS);
      case NO_QUORUM -> Optional.of(MembershipError.UNHEALTHY);
    };
  }
}
