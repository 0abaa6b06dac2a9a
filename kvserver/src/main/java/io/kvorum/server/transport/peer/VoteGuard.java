package io.kvorum.server.transport.peer;

import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.membership.MemberId;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Predicate;

/// Keeps a starting member out of elections while a peer rejects its data directory as stale
/// (raft-M12).
///
/// The rejection alone only separates those two members. Suppose that `b` was rolled back, and that
/// only `c` remembers its lost start. In a cluster of five, `d` could still be elected with the
/// votes of `b` and `c`, although all three lack a write that `b` once acknowledged.
///
/// The guard ends once the member has had a leader, which was then elected without it. A later
/// rejection does not restore it, so one mistaken peer cannot stop a running cluster. Thread-safe.
public final class VoteGuard {
  private final Set<MemberId> rejectingPeers = new ConcurrentSkipListSet<>();
  private volatile boolean hasHadLeader;

  /// Records that `peer` remembers another store or a later start of this member.
  public void onRejected(MemberId peer) {
    rejectingPeers.add(peer);
  }

  /// Records that `peer` has accepted this member, or has turned out to be of another incarnation.
  public void dropRejection(MemberId peer) {
    rejectingPeers.remove(peer);
  }

  /// Drops the rejections by peers that have been removed. Absence from the configuration is not
  /// enough, because a rolled-back configuration lacks the peers that were added since (raft-M19).
  public void dropRejections(Predicate<MemberId> isRemoved) {
    rejectingPeers.removeIf(isRemoved);
  }

  boolean isRejectedBy(MemberId peer) {
    return rejectingPeers.contains(peer);
  }

  public void onLeader() {
    hasHadLeader = true;
  }

  /// Returns whether the member must neither vote nor campaign.
  public boolean abstains() {
    return !hasHadLeader && !rejectingPeers.isEmpty();
  }

  /// Returns whether `message` must be dropped instead of being sent. Requests are still received,
  /// because the member can learn its incarnation from the commit index in them.
  boolean blocks(RaftMessage message) {
    return abstains()
        && (message instanceof RaftMessage.PreVoteRequest
            || message instanceof RaftMessage.PreVoteReply
            || message instanceof RaftMessage.VoteRequest
            || message instanceof RaftMessage.VoteReply);
  }
}
