package io.kvorum.raft;

/// The leader's replication progress for one follower.
///
/// @param matchIndex the highest index known to be durable on the follower
/// @param nextIndex the index of the next entry to send
/// @param inFlight the number of unacknowledged appends
/// @param isPaused whether the leader must wait for a reply before sending more
/// @param isRecentlyActive whether the follower has replied since the last quorum check
/// @param isDiskStalled whether the follower has reported a stalled disk (raft-H1)
public record PeerProgress(
    Mode mode,
    long matchIndex,
    long nextIndex,
    int inFlight,
    boolean isPaused,
    boolean isRecentlyActive,
    boolean isDiskStalled) {
  /// How the leader sends appends (raft-R1 to raft-R4).
  public enum Mode {
    /// The leader is searching for the last matching entry; at most one append is in flight.
    PROBE,
    /// The logs match; appends are pipelined up to the in-flight window.
    REPLICATE,
    /// A snapshot is being sent; appends are paused.
    SNAPSHOT
  }
}
