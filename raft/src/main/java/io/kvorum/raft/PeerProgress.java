package io.kvorum.raft;

/// How far a leader has replicated its log to another member.
///
/// @param matchIndex the member durably holds the leader's log up to this index
/// @param nextIndex the next entry to send
/// @param inFlight number of appends that were sent and not answered
/// @param isPaused whether the leader must wait for a reply before it sends more
/// @param isRecentlyActive whether the leader has heard from the member since its last quorum check
/// @param isDiskStalled whether the member has reported a stalled disk (raft-H1)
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
    /// The leader looks for the last entry that both logs contain; at most one append is in flight.
    PROBE,
    /// The logs agree; appends are pipelined within the window.
    REPLICATE,
    /// A snapshot is being sent, and no appends.
    SNAPSHOT
  }
}
