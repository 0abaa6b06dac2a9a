package io.kvorum.replica.proposal;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.Optional;

/// Tracks the most recent leader change, to determine whether an election may have caused a
/// timeout.
///
/// Written by the `peer` thread and readable from any thread.
final class LeaderChangeTracker {
  private record LeaderState(Optional<MemberId> leader, long sinceNanos) {}

  private final long windowNanos;
  private volatile LeaderState state;

  LeaderChangeTracker(Duration window, long nowNanos) {
    this.windowNanos = window.toNanos();
    this.state = new LeaderState(Optional.empty(), nowNanos - windowNanos);
  }

  /// Records the current leader. Returns `true` if there is a leader and it has changed.
  boolean update(Optional<MemberId> leader, long nowNanos) {
    if (state.leader().equals(leader)) {
      return false;
    }
    state = new LeaderState(leader, nowNanos);
    return leader.isPresent();
  }

  boolean hasLeader() {
    return state.leader().isPresent();
  }

  /// Returns whether a command was submitted shortly before the current leader was elected.
  boolean overlapsElection(long submittedNanos) {
    LeaderState current = state;
    return current.leader().isPresent()
        && submittedNanos < current.sinceNanos()
        && submittedNanos > current.sinceNanos() - windowNanos;
  }
}
