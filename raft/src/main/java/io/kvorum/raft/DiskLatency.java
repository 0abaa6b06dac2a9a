package io.kvorum.raft;

/// Measures in ticks how long this member waits for its disk (raft-H1, raft-H2).
///
/// The log's wait is the time without a completion while a storage command is outstanding, so it
/// covers every step of a write: creating a segment, writing, and syncing. The state store's wait
/// is the time for which the shell has reported it as blocked.
///
/// The latency also includes the log's previous wait. Otherwise a disk that needs a minute for
/// every sync would look healthy at the start of each one.
final class DiskLatency {
  private final int timeoutTicks;
  private final WriteLedger writes;
  private long logWaitTicks;
  private long previousLogWaitTicks;
  private long logIdleTicks;
  private long stateStoreWaitTicks;
  private boolean isStateStoreBlocked;

  DiskLatency(RaftOptions.Election election, WriteLedger writes) {
    this.timeoutTicks = election.timeoutTicks();
    this.writes = writes;
  }

  void tick() {
    if (isStateStoreBlocked) {
      stateStoreWaitTicks++;
    }
    if (writes.hasOutstanding()) {
      logWaitTicks++;
    } else if (previousLogWaitTicks >= timeoutTicks && ++logIdleTicks >= timeoutTicks) {
      writes.requestProbe(); // only another write can show that the disk has recovered
    }
  }

  void logWriteCompleted() {
    previousLogWaitTicks = logWaitTicks;
    logWaitTicks = 0;
    logIdleTicks = 0;
  }

  void stateStoreBlocked() {
    isStateStoreBlocked = true;
  }

  void stateStoreResumed() {
    isStateStoreBlocked = false;
    stateStoreWaitTicks = 0;
  }

  /// How long the write that is in progress has taken so far.
  long waitTicks() {
    return Math.max(logWaitTicks, stateStoreWaitTicks);
  }

  long latencyTicks() {
    return Math.max(waitTicks(), previousLogWaitTicks);
  }

  boolean isStalled() {
    return latencyTicks() >= timeoutTicks;
  }

  /// Whether the disk is stalled and a write is waiting for it.
  boolean isStalledOnWrite() {
    return isStalled() && waitTicks() > 0;
  }
}
