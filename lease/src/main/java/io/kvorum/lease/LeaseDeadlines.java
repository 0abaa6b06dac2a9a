package io.kvorum.lease;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Tracks lease deadlines on the leader.
///
/// An instance is created when the leader applies the first entry of its term and is discarded when
/// it steps down. Renewals bypass the log, so other members do not know the deadlines. A new leader
/// resets each lease to its checkpointed remaining TTL, or to its full TTL if it has no checkpoint.
///
/// **Checkpoints.** The leader checkpoints a lease's remaining TTL to the log while the lease
/// appears abandoned. It does so every tenth of the TTL for leases that it granted and that have
/// never been renewed, and for leases that already have a checkpoint. For all others, checkpointing
/// starts after half the TTL passes without a renewal. A renewal must first clear the checkpoint,
/// which costs one log entry, so a lease never expires earlier than its last acknowledged renewal
/// guarantees. A leader change extends an abandoned lease by at most one checkpoint interval plus
/// the promotion grace period.
///
/// Times are in nanoseconds since the member started. A renewal takes one hash lookup, an expiry
/// takes O(log n) time, and a promotion sorts all leases.
///
/// Confined to the apply thread.
public final class LeaseDeadlines {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private static final Comparator<ActiveLease> BY_DEADLINE =
      Comparator.<ActiveLease>comparingLong(lease -> lease.deadlineNanos)
          .thenComparing(ActiveLease::id);

  private final LeaseLimits limits;
  private final Map<LeaseId, ActiveLease> activeLeases = new HashMap<>(); // never iterated
  private final LeaseTimerQueue expiries = new LeaseTimerQueue();
  private final LeaseTimerQueue checkpoints = new LeaseTimerQueue();

  private LeaseDeadlines(LeaseLimits limits) {
    this.limits = limits;
  }

  /// Initializes the deadlines on promotion to leader. Each lease gets its checkpointed or full
  /// TTL, plus the promotion grace period. Deadlines are spread out as needed to respect the expiry
  /// rate limit.
  public static LeaseDeadlines onPromotion(
      LeaseRegistry leaseRegistry, LeaseLimits limits, long nowNanos) {
    LeaseDeadlines deadlines = new LeaseDeadlines(limits);
    long base = saturatedAdd(nowNanos, limits.promotionGracePeriod().toNanos());
    List<ActiveLease> sorted = new ArrayList<>(leaseRegistry.size());
    for (GrantedLease lease : leaseRegistry.all()) {
      sorted.add(
          new ActiveLease(lease, saturatedAdd(base, lease.remainingMillis() * NANOS_PER_MILLI)));
    }
    sorted.sort(BY_DEADLINE);
    for (int i = 0; i < sorted.size(); i++) {
      ActiveLease lease = sorted.get(i);
      if (i >= limits.expiriesPerSecond()) {
        ActiveLease windowStart = sorted.get(i - limits.expiriesPerSecond());
        lease.deadlineNanos =
            Math.max(
                lease.deadlineNanos, saturatedAdd(windowStart.deadlineNanos, NANOS_PER_SECOND));
      }
      deadlines.add(lease);
      boolean hasCheckpoint = lease.lease.hasCheckpoint();
      long delayNanos =
          hasCheckpoint
              ? deadlines.checkpointInterval(lease)
              : deadlines.firstCheckpointDelay(lease);
      deadlines.checkpoints.schedule(lease.checkpointTimer, saturatedAdd(nowNanos, delayNanos));
    }
    return deadlines;
  }

  /// Starts tracking a newly granted lease.
  public void onGranted(GrantedLease lease, long nowNanos) {
    ActiveLease activeLease = new ActiveLease(lease, saturatedAdd(nowNanos, ttlNanos(lease)));
    add(activeLease);
    checkpoints.schedule(
        activeLease.checkpointTimer, saturatedAdd(nowNanos, checkpointInterval(activeLease)));
  }

  /// Stops tracking a revoked lease.
  public void onRevoked(LeaseId id) {
    ActiveLease lease = activeLeases.remove(id);
    if (lease != null) {
      expiries.cancel(lease.expiryTimer);
      checkpoints.cancel(lease.checkpointTimer);
    }
  }

  /// Renews a lease for its full TTL, unless it has expired. The result indicates what must happen
  /// before the renewal is acknowledged.
  public RenewalResult renew(LeaseId id, long nowNanos) {
    ActiveLease lease = activeLeases.get(id);
    if (lease == null) {
      return new RenewalResult.NotFound();
    }
    if (lease.isExpired(nowNanos)) {
      return new RenewalResult.Expired();
    }
    lease.deadlineNanos = saturatedAdd(nowNanos, ttlNanos(lease.lease));
    expiries.schedule(lease.expiryTimer, lease.deadlineNanos);
    checkpoints.schedule(
        lease.checkpointTimer, saturatedAdd(nowNanos, firstCheckpointDelay(lease)));
    return switch (lease.checkpointState) {
      case NONE -> new RenewalResult.Renewed(lease.lease);
      case CHECKPOINTED -> {
        lease.checkpointState = ActiveLease.CheckpointState.CLEARING;
        yield new RenewalResult.ClearRequired(lease.lease);
      }
      case CLEARING -> new RenewalResult.ClearPending(lease.lease);
    };
  }

  /// Returns up to `max` expired leases, earliest first. A lease that is not revoked within the
  /// retry interval is returned again.
  public List<GrantedLease> pollExpired(long nowNanos, int max) {
    List<GrantedLease> expired = new ArrayList<>();
    for (ActiveLease lease : expiries.pollDue(nowNanos, max)) {
      expiries.schedule(
          lease.expiryTimer, saturatedAdd(nowNanos, limits.expiryRetryInterval().toNanos()));
      expired.add(lease.lease);
    }
    return expired;
  }

  /// Returns up to `max` checkpoints to propose. Any later renewal of these leases must clear the
  /// checkpoint first, even if the proposal fails.
  public List<RemainingTtl> pollCheckpoints(long nowNanos, int max) {
    List<RemainingTtl> due = new ArrayList<>();
    for (ActiveLease lease : checkpoints.pollDue(nowNanos, max)) {
      checkpoints.schedule(
          lease.checkpointTimer, saturatedAdd(nowNanos, checkpointInterval(lease)));
      long remainingMillis = lease.remainingNanos(nowNanos) / NANOS_PER_MILLI;
      boolean hasDecreased = remainingMillis > 0 && remainingMillis < lease.lease.remainingMillis();
      if (hasDecreased && lease.checkpointState != ActiveLease.CheckpointState.CLEARING) {
        lease.checkpointState = ActiveLease.CheckpointState.CHECKPOINTED;
        due.add(new RemainingTtl(lease.id(), lease.lease.generation(), remainingMillis));
      }
    }
    return due;
  }

  /// Updates a lease whose checkpoint has changed.
  public void onCheckpointChanged(GrantedLease updatedLease) {
    ActiveLease lease = activeLeases.get(updatedLease.id());
    if (lease != null) {
      lease.lease = updatedLease;
    }
  }

  /// Called when a command that clears the checkpoint has been applied. If a renewal was waiting
  /// for it, later renewals can be acknowledged immediately. Otherwise the command is stale, and a
  /// newer checkpoint may follow it in the log.
  public void onCheckpointCleared(LeaseId id) {
    finishClear(id, ActiveLease.CheckpointState.NONE);
  }

  /// Called when a proposal to clear the checkpoint has failed or its outcome is unknown. The next
  /// renewal retries it.
  public void onClearFailed(LeaseId id) {
    finishClear(id, ActiveLease.CheckpointState.CHECKPOINTED);
  }

  /// Returns a lease's remaining TTL in seconds, rounded down, or 0 if it has expired.
  public OptionalLong remainingSeconds(LeaseId id, long nowNanos) {
    ActiveLease lease = activeLeases.get(id);
    return lease == null
        ? OptionalLong.empty()
        : OptionalLong.of(lease.remainingNanos(nowNanos) / NANOS_PER_SECOND);
  }

  private void add(ActiveLease lease) {
    activeLeases.put(lease.id(), lease);
    expiries.schedule(lease.expiryTimer, lease.deadlineNanos);
  }

  private void finishClear(LeaseId id, ActiveLease.CheckpointState nextState) {
    ActiveLease lease = activeLeases.get(id);
    if (lease != null && lease.checkpointState == ActiveLease.CheckpointState.CLEARING) {
      lease.checkpointState = nextState;
    }
  }

  private long checkpointInterval(ActiveLease lease) {
    return limits.checkpointIntervalNanos(lease.lease);
  }

  /// Returns how long a lease can go without a renewal before it is checkpointed.
  private long firstCheckpointDelay(ActiveLease lease) {
    return Math.max(ttlNanos(lease.lease) / 2, checkpointInterval(lease));
  }

  private static long ttlNanos(GrantedLease lease) {
    return lease.ttlSeconds() * NANOS_PER_SECOND;
  }

  /// Returns the sum, or [LeaseTimerQueue#NEVER] on overflow.
  private static long saturatedAdd(long nanos, long deltaNanos) {
    long sum = nanos + deltaNanos;
    return sum < 0 ? LeaseTimerQueue.NEVER : sum;
  }
}
