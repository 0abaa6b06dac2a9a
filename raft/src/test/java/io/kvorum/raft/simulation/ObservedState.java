package io.kvorum.raft.simulation;

import io.kvorum.raft.RaftCore;
import io.kvorum.raft.Ready.RoleChange;

/// The state of a process as last observed by the checkers.
final class ObservedState {
  RoleChange role;
  long commitIndex;

  /// The index that the next applied entry must have.
  long nextToApply;

  /// The index of the last entry delivered to the applier.
  long lastDelivered;

  /// The first index of the current leadership, if this process leads.
  long leadershipStartIndex;

  ObservedState(RaftCore core) {
    role = core.currentRole();
    commitIndex = core.commitIndex();
    nextToApply = core.appliedIndex() + 1;
    lastDelivered = core.appliedIndex();
  }
}
