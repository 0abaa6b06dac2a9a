package io.kvorum.replica.proposal;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.Optional;

/// Tracks the most recent leader change, to determine whether an election may have caused a
/// timeout.
///
/// Written by the Raft thread and readable from any thread.
final class LeaderHistory {
  private record Reign(Optional<MemberId> leader, long sinceNanos) {}

  private final long windowNanos;
  private volatile Reign reign;

  LeaderHistory(Duration window, long nowNanos) {
    this.windowNanos = window.toNanos();
    this.reign = new Reign(Optional.empty(), nowNanos - windowNanos);
  }

  /// Records the current leader. Returns `true` if there is a leader and it has changed.
  boolean changedTo(Optional<MemberId> leader, long nowNanos) {
    if (reign.leader().equals(leader)) {
      return false;
    }
    reign = new Reign(leader, nowNanos);
    return leader.isPresent();
  }

  boolean hasLeader() {
    return reign.leader().isPresent();
  }

  /// Returns whether a command was submitted shortly before the current leader was elected.
  boolean electionAround(long submittedNanos) {
    Reign now = reign;
    return now.leader().isPresent()
        && submittedNanos < now.sinceNanos()
        && submittedNanos > now.sinceNanos() - windowNanos;
  }
}
