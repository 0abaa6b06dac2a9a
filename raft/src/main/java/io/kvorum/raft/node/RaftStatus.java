package io.kvorum.raft.node;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import java.util.Optional;

/// A point-in-time view of a member's Raft state. `appliedIndex` is the last index reported by the
/// applier.
public record RaftStatus(
    MemberId self,
    RoleKind role,
    long term,
    Optional<MemberId> leader,
    long commitIndex,
    long lastIndex,
    long appliedIndex) {
  RaftStatus withAppliedAtLeast(long index) {
    return index <= appliedIndex
        ? this
        : new RaftStatus(self, role, term, leader, commitIndex, lastIndex, index);
  }
}
