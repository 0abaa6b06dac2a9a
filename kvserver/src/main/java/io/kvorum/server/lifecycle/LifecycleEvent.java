package io.kvorum.server.lifecycle;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// An input of [ServerState#next].
public sealed interface LifecycleEvent {
  /// The current state has moved on to another step, or waits for something else.
  record StepStarted(String detail) implements LifecycleEvent {}

  /// The data directory belongs to no member yet.
  record DirectoryEmpty() implements LifecycleEvent {}

  /// The peers have shown, before the log was opened, that the data directory must not be used.
  record DirectoryStale() implements LifecycleEvent {}

  /// Another volume has taken the place of the directory that was being examined or recovered.
  record DirectoryChanged() implements LifecycleEvent {}

  /// What a member that is not serving yet knows about its cluster. Reported a few times per
  /// second.
  ///
  /// @param connectedVoters includes this member, if it votes
  /// @param rejections one reason for each voter that rejects the data directory
  /// @param protocolMismatches one line for each voter that speaks an incompatible peer protocol
  /// @param abstains whether the member stays out of elections because of a rejection
  /// @param ignoresUnknownPeers whether it denies its vote to a peer outside its configuration
  /// @param peerAppliedIndex the highest index that a peer had applied when it was dialed
  record RaftProgress(
      long nowNanos,
      Duration electionTimeout,
      boolean hasLeader,
      int connectedVoters,
      int voters,
      long appliedIndex,
      List<String> rejections,
      List<String> protocolMismatches,
      boolean abstains,
      boolean ignoresUnknownPeers,
      long peerAppliedIndex)
      implements LifecycleEvent {
    /// Returns [ServerState.Rejected] if so many voters reject the member that the rest are no
    /// quorum. Fewer prove nothing, because they may be the ones with the wrong data.
    public Optional<ServerState> rejection() {
      return hasLeader || rejections.isEmpty() || voters - rejections.size() > voters / 2
          ? Optional.empty()
          : Optional.of(new ServerState.Rejected(rejections));
    }

    /// Returns the state that explains an outage which only an operator can end. A member that is
    /// already serving stays in its state, but gives this reason at `/readyz`.
    public Optional<ServerState> lastingOutage() {
      boolean isOutnumbered =
          !hasLeader && connectedVoters <= voters / 2 && !protocolMismatches.isEmpty();
      return rejection()
          .or(() ->
              isOutnumbered
                  ? Optional.of(new ServerState.WaitingForQuorum(this))
                  : Optional.empty());
    }

    /// Returns why voters that are running may still not form a quorum, each with a leading
    /// separator.
    String obstacles() {
      String incompatible =
          protocolMismatches.isEmpty()
              ? ""
              : "; " + String.join("; ", protocolMismatches) + "; " + Remedies.UPGRADE_AT_ONCE;
      String rejected =
          rejections.stream().map(reason -> "; " + reason).collect(Collectors.joining())
              + (abstains
                  ? "; it does not vote, because a peer has rejected its data directory"
                  : "")
              + (ignoresUnknownPeers && !hasLeader
                  ? "; it does not vote for a peer outside its configuration, because its data"
                      + " directory has never served this cluster and may have been wiped; start"
                      + " the other voting members, which can have writes that this peer lacks"
                  : "");
      return connectedVoters <= voters / 2 || peerAppliedIndex <= appliedIndex
          ? incompatible + rejected
          : incompatible
              + rejected
              + "; a peer has applied index "
              + peerAppliedIndex
              + ", and only a member with that entry can be elected."
              + " If all such members are lost, restart the others to continue without it,"
              + " or during a switch from etcd, run 'kvorum snapshot revert' on them";
    }

    String summary() {
      return "it has %s leader, %d of %d voting members are connected, and it has applied Raft index %d"
          .formatted(hasLeader ? "a" : "no", connectedVoters, voters, appliedIndex);
    }
  }

  /// The member has caught up, and verifies its data before it serves clients.
  record CheckStarted(String detail) implements LifecycleEvent {}

  /// The member has caught up, and warms up before it serves clients.
  record WarmUpStarted() implements LifecycleEvent {}

  /// The member can serve clients.
  record Ready() implements LifecycleEvent {}

  /// The member, or a recovery, has failed.
  ///
  /// @param canRepair whether `--auto-repair` is on, and the cluster has enough voters for it
  /// @param canReplace whether `--auto-replace` is on
  record MemberFailed(FailureKind kind, boolean canRepair, boolean canReplace)
      implements LifecycleEvent {}

  /// The store has been repaired too often to be repaired again for now.
  record RepairLimitReached(String detail) implements LifecycleEvent {}

  /// The data directory is stale, but holds too many quarantined copies to take another.
  record QuarantineLimitReached(String detail) implements LifecycleEvent {}

  /// A repair or a replacement has made the data directory usable.
  record Recovered() implements LifecycleEvent {}

  /// The cluster has removed the member.
  record MemberRemoved() implements LifecycleEvent {}

  /// The server is being closed.
  record StopRequested() implements LifecycleEvent {}
}
