package io.kvorum.replica.proposal;

/// Tracks the lag between commit and apply, which the apply thread reports. Any thread can read it.
public final class ApplyBacklog {
  private static final long IDLE = Long.MIN_VALUE;

  /// An applier that is this far behind is stalled. One that is merely busy takes milliseconds.
  private static final long STALL_NANOS = 1_000_000_000L;

  private volatile long oldestNanos = IDLE;

  /// Records that the applier has started a batch whose oldest entry arrived at `arrivalNanos`.
  public void onBatchStarted(long arrivalNanos) {
    oldestNanos = arrivalNanos;
  }

  /// Records that the applier has applied every entry it dequeued.
  public void onIdle() {
    oldestNanos = IDLE;
  }

  /// Returns the age of the oldest entry being applied, or 0 if the applier is idle.
  public long ageNanos(long nowNanos) {
    long oldest = oldestNanos;
    return oldest == IDLE ? 0 : Math.max(0, nowNanos - oldest);
  }

  /// Returns whether the applier is far behind, as it is during a large command.
  public boolean isStalled(long nowNanos) {
    return ageNanos(nowNanos) >= STALL_NANOS;
  }
}
