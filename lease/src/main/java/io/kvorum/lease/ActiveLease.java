package io.kvorum.lease;

/// A lease and its deadline, as tracked by the leader.
final class ActiveLease {
  /// The state of the remaining-TTL checkpoint in the log, including pending proposals. A new
  /// leader would resume from this state.
  ///
  /// ```
  /// NONE ──checkpoint proposed──▶ CHECKPOINTED ──renewed──▶ CLEARING ──clear applied──▶ NONE
  ///                                    ▲──────clear failed─────┘
  /// ```
  enum CheckpointState {
    /// There is no checkpoint. Renewals are acknowledged immediately.
    NONE,
    /// A checkpoint is logged or proposed. It must be cleared before a renewal is acknowledged.
    CHECKPOINTED,
    /// A renewal is waiting for the checkpoint to be cleared. No new checkpoint is proposed in this
    /// state.
    CLEARING
  }

  final LeaseTimerQueue.Slot expiryTimer = new LeaseTimerQueue.Slot(this);
  final LeaseTimerQueue.Slot checkpointTimer = new LeaseTimerQueue.Slot(this);
  GrantedLease lease;
  CheckpointState checkpointState;
  long deadlineNanos;

  ActiveLease(GrantedLease lease, long deadlineNanos) {
    this.lease = lease;
    this.checkpointState =
        lease.hasCheckpoint() ? CheckpointState.CHECKPOINTED : CheckpointState.NONE;
    this.deadlineNanos = deadlineNanos;
  }

  LeaseId id() {
    return lease.id();
  }

  boolean isExpired(long nowNanos) {
    return deadlineNanos <= nowNanos;
  }

  long remainingNanos(long nowNanos) {
    return Math.max(0, deadlineNanos - nowNanos);
  }
}
