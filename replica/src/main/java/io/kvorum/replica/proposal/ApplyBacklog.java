package io.kvorum.replica.proposal;

import java.util.concurrent.atomic.AtomicLong;

/// Tracks the lag between commit and apply, in bytes and in time (raft-B3).
///
/// The `peer` thread reports committed entries and the apply thread reports progress. Any thread
/// can read the result.
public final class ApplyBacklog {
  private static final long IDLE = Long.MIN_VALUE;

  private final AtomicLong bytes = new AtomicLong();
  private volatile long oldestNanos = IDLE;

  /// Adds newly committed entries to the backlog.
  public void onCommitted(long entryBytes) {
    bytes.addAndGet(entryBytes);
  }

  /// Records that the applier has started a batch whose oldest entry arrived at `arrivalNanos`.
  public void onBatchStarted(long arrivalNanos) {
    oldestNanos = arrivalNanos;
  }

  /// Removes applied entries from the backlog.
  public void onApplied(long entryBytes) {
    bytes.addAndGet(-entryBytes);
  }

  /// Records that the applier has applied every entry it dequeued.
  public void onIdle() {
    oldestNanos = IDLE;
  }

  /// Returns the size of the entries that are committed but not yet applied.
  public long bytes() {
    return bytes.get();
  }

  /// Returns the age of the oldest entry being applied, or 0 if the applier is idle.
  public long ageNanos(long nowNanos) {
    long oldest = oldestNanos;
    return oldest == IDLE ? 0 : Math.max(0, nowNanos - oldest);
  }
}
