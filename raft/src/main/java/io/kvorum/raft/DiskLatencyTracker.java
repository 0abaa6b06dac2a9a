package io.kvorum.raft;

/// Tracks this member's disk latency, in ticks (raft-H1, raft-H2).
///
/// Log wait time is the time since the last completion while a storage command is outstanding, so
/// it covers segment creation, writing and fsync. State store wait time is how long the driver has
/// reported the store as blocked.
///
/// The latency also takes the previous log wait into account. Otherwise a disk that takes a minute
/// per fsync would look healthy at the start of each one.
final class DiskLatencyTracker {
  private final int timeoutTicks;
  private final WriteTracker writes;
  private long logWaitTicks;
  private long previousLogWaitTicks;
  private long logIdleTicks;
  private long stateStoreWaitTicks;
  private boolean isStateStoreBlocked;

  DiskLatencyTracker(RaftOptions.Election election, WriteTracker writes) {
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
      writes.requestProbe(); // only another write can confirm recovery
    }
  }

  void onLogWriteCompleted() {
    previousLogWaitTicks = logWaitTicks;
    logWaitTicks = 0;
    logIdleTicks = 0;
  }

  void onStateStoreBlocked() {
    isStateStoreBlocked = true;
  }

  void onStateStoreResumed() {
    isStateStoreBlocked = false;
    stateStoreWaitTicks = 0;
  }

  /// Returns how long the in-flight write has been waiting.
  long waitTicks() {
    return Math.max(logWaitTicks, stateStoreWaitTicks);
  }

  long latencyTicks() {
    return Math.max(waitTicks(), previousLogWaitTicks);
  }

  boolean isStalled() {
    return latencyTicks() >= timeoutTicks;
  }

  /// Returns whether the disk is stalled with a write outstanding.
  boolean isStalledOnWrite() {
    return isStalled() && waitTicks() > 0;
  }
}
