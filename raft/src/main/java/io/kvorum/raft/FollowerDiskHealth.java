package io.kvorum.raft;

/// The leader's view of a follower's disk health, as reported in heartbeat replies (raft-H1).
final class FollowerDiskHealth {
  private final int timeoutTicks;
  private long reportedTicks;
  private long reportAgeTicks;
  private long ticksSinceRetransmission;

  FollowerDiskHealth(RaftOptions.Election election) {
    this.timeoutTicks = election.timeoutTicks();
    this.reportAgeTicks = timeoutTicks; // no report yet
  }

  void tick() {
    reportAgeTicks++;
    ticksSinceRetransmission++;
  }

  void recordLatency(long latencyTicks) {
    reportedTicks = latencyTicks;
    reportAgeTicks = 0;
  }

  boolean isStalled() {
    return reportedTicks >= timeoutTicks;
  }

  /// Whether a write has taken at least a whole tick. Any write can span the start of one.
  boolean isSlow() {
    return reportedTicks >= 2;
  }

  /// Whether the latency is below `limitTicks` even assuming that the disk has been hung since the
  /// last report. An unresponsive follower therefore never qualifies.
  boolean isFasterThan(long limitTicks) {
    return reportedTicks < limitTicks - reportAgeTicks;
  }

  /// Returns whether unacknowledged appends can be retransmitted now. A stalled follower has most
  /// likely received them already, so it is limited to one retransmission per election timeout
  /// (raft-H6).
  boolean tryRetransmit() {
    if (isStalled() && ticksSinceRetransmission < timeoutTicks) {
      return false;
    }
    ticksSinceRetransmission = 0;
    return true;
  }
}
