package io.kvorum.raft;

/// What a leader knows about the disk of another member, from its heartbeat replies (raft-H1).
final class FollowerDisk {
  private final int timeoutTicks;
  private long reportedTicks;
  private long reportAgeTicks;
  private long ticksSinceRetransmission;

  FollowerDisk(RaftOptions.Election election) {
    this.timeoutTicks = election.timeoutTicks();
    this.reportAgeTicks = timeoutTicks; // no report yet
  }

  void tick() {
    reportAgeTicks++;
    ticksSinceRetransmission++;
  }

  void reported(long latencyTicks) {
    reportedTicks = latencyTicks;
    reportAgeTicks = 0;
  }

  boolean isStalled() {
    return reportedTicks >= timeoutTicks;
  }

  /// Whether the latency is below `limitTicks` even if the disk has hung since the last report. A
  /// member that has gone silent therefore does not qualify.
  boolean isFasterThan(long limitTicks) {
    return reportedTicks < limitTicks - reportAgeTicks;
  }

  /// Whether unacknowledged appends may be retransmitted now. A stalled member has most likely
  /// received them, so it gets one retransmission per election timeout (raft-H6).
  boolean tryRetransmit() {
    if (isStalled() && ticksSinceRetransmission < timeoutTicks) {
      return false;
    }
    ticksSinceRetransmission = 0;
    return true;
  }
}
