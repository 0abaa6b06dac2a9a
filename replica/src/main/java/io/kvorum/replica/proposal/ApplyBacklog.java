package io.kvorum.replica.proposal;

import java.util.concurrent.atomic.AtomicLong;

/// Measures how far applying lags behind committing, in bytes and in time (raft-B3).
///
/// The thread `raft` reports committed entries, and the thread `apply` reports its progress. Any
/// thread may read the result.
public final class ApplyBacklog {
  private static final long IDLE = Long.MIN_VALUE;

  private final AtomicLong bytes = new AtomicLong();
  private volatile long oldestNanos = IDLE;

  /// Entries of this size were committed. They still have to be applied.
  public void committed(long entryBytes) {
    bytes.addAndGet(entryBytes);
  }

  /// The applier starts to apply entries. The oldest of them has waited since `arrivedNanos`.
  public void begun(long arrivedNanos) {
    oldestNanos = arrivedNanos;
  }

  /// Entries of this size were applied.
  public void applied(long entryBytes) {
    bytes.addAndGet(-entryBytes);
  }

  /// The applier has applied all entries that it had taken.
  public void idle() {
    oldestNanos = IDLE;
  }

  /// The size of the entries that are committed but not yet applied.
  public long bytes() {
    return bytes.get();
  }

  /// How long the oldest entry that is being applied has waited, or 0 if the applier is idle.
  public long ageNanos(long nowNanos) {
    long oldest = oldestNanos;
    return oldest == IDLE ? 0 : Math.max(0, nowNanos - oldest);
  }
}
