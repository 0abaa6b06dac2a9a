package io.kvorum.raft;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import java.util.Set;
import java.util.TreeSet;

/// Determines when a removed member can exit: as soon as the remaining members no longer need it
/// (raft-M10).
///
/// A peer that has not yet learned that the removal was committed still counts the removed member
/// as a voter. It may need that vote, or have no other source for the commit index. Once a peer
/// knows about the commit, it rejects connections from the removed member, even after a crash
/// (decision 16). The removed member therefore keeps running until a majority of the remaining
/// voters have rejected it.
public final class RemovalTracker {
  private final Set<MemberId> rejectedBy = new TreeSet<>();
  private boolean isRemoved;
  private boolean isConfirmedByQuorum;

  /// Called when this member has applied its own removal.
  public void onRemovalApplied() {
    isRemoved = true;
  }

  /// Called when `member` rejects this member as removed and reports the current voters.
  ///
  /// @param voters empty if `member` runs a version that does not report them, in which case its
  ///   rejection is sufficient
  public void onRejectedBy(MemberId member, Set<MemberId> voters) {
    isRemoved = true;
    rejectedBy.add(member);
    isConfirmedByQuorum |=
        voters.isEmpty()
            || Quorum.of(Configuration.ofVoters(voters)).hasQuorum(rejectedBy::contains);
  }

  /// Returns whether this member knows that it has been removed.
  public boolean isRemoved() {
    return isRemoved;
  }

  /// Returns whether the removed member can exit.
  public boolean canExit() {
    return isRemoved && isConfirmedByQuorum;
  }
}
