package io.kvorum.server.lifecycle;

import java.time.Duration;
import java.util.List;

/// An input of [ServerState#next].

public sealed interface LifecycleEvent {
  /// The current state has moved on to another step, or waits for something else.
  record StepStarted(String detail) implements LifecycleEvent {}

  /// The data directory belongs to no member yet.
  record DirectoryEmpty() implements LifecycleEvent {}

  /// The peers have shown, before the log was opened, that the data directory must not be used.
  record DirectoryStale() implements LifecycleEvent {}

  /// What a member that is not serving yet knows about its cluster. Reported a few times per
  /// second.
  ///
  /// @param connectedVoters includes this member, if it votes
  /// @param rejections the peers' reasons for rejecting the data directory
  record RaftProgress(
      long nowNanos,
      Duration electionTimeout,
      boolean hasLeader,
      int connectedVoters,
      int voters,
      long appliedIndex,
      List<String> rejections)
      implements LifecycleEvent {
    String summary() {
      return "it has %s leader, %d of %d voting members are connected, and it has applied Raft index %d"
          .formatted(hasLeader ? "a" : "no", connectedVoters, voters, appliedIndex);
    }
  }

  /// The member has caught up, and verifies its data before it serves clients.
  record CheckStarted(String detail) implements LifecycleEvent {}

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

  /// A repair or a replacement has made the data directory usable.
  record Recovered() implements LifecycleEvent {}

  /// The cluster has removed the member.
  record MemberRemoved() implements LifecycleEvent {}

  /// The server is being closed.
  record StopRequested() implements LifecycleEvent {}
}
