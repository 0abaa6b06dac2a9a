package io.kvorum.lease;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// Tracks lease deadlines on the leader.
///
/// An instance exists from when the leader applies the first entry of its term until it steps down.
/// Renewals bypass the log, so other members do not know the deadlines. A new leader resets each
/// lease to its checkpointed remaining TTL, or to its full TTL if it has no checkpoint.
///
/// **Checkpoints.** The leader checkpoints a lease's remaining TTL to the log while the lease
/// appears abandoned. It does so every tenth of the TTL for leases that it granted and that were
/// never renewed, and for leases that already have a checkpoint. For all others, checkpointing
/// starts after half the TTL passes without a renewal. A renewal must first clear the checkpoint,
/// which costs one log entry, so a lease always lives as long as its last acknowledged renewal
/// promised. On a leader change, an abandoned lease gains at most one checkpoint interval plus the
/// promotion grace period.
///
/// Times are in nanoseconds since the member started. A renewal costs one hash lookup, each expiry
/// O(log n), and a promotion a sort of all leases.
///
/// Confined to the apply thread.
public final class LeaseDeadlines {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final long NANOS_PER_MILLI = 1_000_000L;

  private static final Comparator<RunningLease> BY_DEADLINE =
      Comparator.<RunningLease>comparingLong(lease -> lease.deadlineNanos)
          .thenComparing(RunningLease::id);

  private final LeaseLimits limits;
  private final Map<LeaseId, RunningLease> running = new HashMap<>(); // only list() iterates
  private final DueTimes expiries = new DueTimes();
  private final DueTimes ttlWrites = new DueTimes();

  private LeaseDeadlines(LeaseLimits limits) {
    this.limits = limits;
  }

  /// Initializes the deadlines on promotion to leader. Each lease gets its checkpointed or full
  /// TTL, plus the promotion grace period. Deadlines are spread out as needed to respect the expiry
  /// rate limit.
  public static LeaseDeadlines promoted(Leases leases, LeaseLimits limits, long nowNanos) {
    LeaseDeadlines deadlines = new LeaseDeadlines(limits);
    long base = later(nowNanos, limits.promotionGrace().toNanos());
    List<RunningLease> order = new ArrayList<>(leases.size());
    for (Lease lease : leases.all()) {
      order.add(new RunningLease(lease, later(base, lease.remainingMillis() * NANOS_PER_MILLI)));
    }
    order.sort(BY_DEADLINE);
    for (int i = 0; i < order.size(); i++) {
      RunningLease lease = order.get(i);
      if (i >= limits.expiriesPerSecond()) {
        RunningLease aSecondBefore = order.get(i - limits.expiriesPerSecond());
        lease.deadlineNanos =
            Math.max(lease.deadlineNanos, later(aSecondBefore.deadlineNanos, NANOS_PER_SECOND));
      }
      deadlines.add(lease);
      boolean unattended = lease.lease.hasReducedTtl();
      long quietNanos = unattended ? deadlines.interval(lease) : deadlines.waitForRenewal(lease);
      deadlines.ttlWrites.schedule(lease.ttlWrite, later(nowNanos, quietNanos));
    }
    return deadlines;
  }

  /// Starts tracking a newly granted lease.
  public void granted(Lease lease, long nowNanos) {
    RunningLease started = new RunningLease(lease, later(nowNanos, fullNanos(lease)));
    add(started);
    ttlWrites.schedule(started.ttlWrite, later(nowNanos, interval(started)));
  }

  /// Stops tracking a revoked lease.
  public void revoked(LeaseId id) {
    RunningLease lease = running.remove(id);
    if (lease != null) {
      expiries.cancel(lease.expiry);
      ttlWrites.cancel(lease.ttlWrite);
    }
  }

  /// Renews a lease for its full TTL, unless it has expired. The result indicates what must happen
  /// before the renewal is acknowledged.
  public Renewal renew(LeaseId id, long nowNanos) {
    RunningLease lease = running.get(id);
    if (lease == null) {
      return new Renewal.Unknown();
    }
    if (lease.isExpired(nowNanos)) {
      return new Renewal.Expired();
    }
    lease.deadlineNanos = later(nowNanos, fullNanos(lease.lease));
    expiries.schedule(lease.expiry, lease.deadlineNanos);
    ttlWrites.schedule(lease.ttlWrite, later(nowNanos, waitForRenewal(lease)));
    return switch (lease.storedTtl) {
      case FULL -> new Renewal.Renewed(lease.lease);
      case REMAINING -> {
        lease.storedTtl = RunningLease.StoredTtl.CLEARING;
        yield new Renewal.ClearFirst(lease.lease);
      }
      case CLEARING -> new Renewal.ClearPending(lease.lease);
    };
  }

  /// Returns up to `max` expired leases, earliest first. A lease that is not revoked within the
  /// retry interval is returned again.
  public List<Lease> takeExpired(long nowNanos, int max) {
    List<Lease> expired = new ArrayList<>();
    for (RunningLease lease : expiries.take(nowNanos, max)) {
      expiries.schedule(lease.expiry, later(nowNanos, limits.expiryRetry().toNanos()));
      expired.add(lease.lease);
    }
    return expired;
  }

  /// Returns up to `max` checkpoints to propose. Any later renewal of these leases must clear the
  /// checkpoint first, even if the proposal fails.
  public List<RemainingTtl> takeRemainingTtls(long nowNanos, int max) {
    List<RemainingTtl> due = new ArrayList<>();
    for (RunningLease lease : ttlWrites.take(nowNanos, max)) {
      ttlWrites.schedule(lease.ttlWrite, later(nowNanos, interval(lease)));
      long remainingMillis = lease.remainingNanos(nowNanos) / NANOS_PER_MILLI;
      boolean hasNews = remainingMillis > 0 && remainingMillis < lease.lease.remainingMillis();
      if (hasNews && lease.storedTtl != RunningLease.StoredTtl.CLEARING) {
        lease.storedTtl = RunningLease.StoredTtl.REMAINING;
        due.add(new RemainingTtl(lease.id(), lease.lease.generation(), remainingMillis));
      }
    }
    return due;
  }

  /// Updates a lease whose checkpoint has changed.
  public void remainingTtlChanged(Lease changed) {
    RunningLease lease = running.get(changed.id());
    if (lease != null) {
      lease.lease = changed;
    }
  }

  /// Called when a checkpoint clear has been applied. If a renewal was waiting for it, renewals are
  /// acknowledged immediately again. Otherwise the clear is stale, and a newer checkpoint may
  /// follow it in the log.
  public void cleared(LeaseId id) {
    endClearing(id, RunningLease.StoredTtl.FULL);
  }

  /// Called when a checkpoint clear failed or its outcome is unknown. The next renewal proposes
  /// another.
  public void clearFailed(LeaseId id) {
    endClearing(id, RunningLease.StoredTtl.REMAINING);
  }

  /// Returns a lease's remaining TTL in seconds, rounded down, or 0 if it has expired.
  public OptionalLong remainingSeconds(LeaseId id, long nowNanos) {
    RunningLease lease = running.get(id);
    return lease == null
        ? OptionalLong.empty()
        : OptionalLong.of(lease.remainingNanos(nowNanos) / NANOS_PER_SECOND);
  }

  /// Returns a lease's granted TTL.
  public OptionalLong grantedSeconds(LeaseId id) {
    RunningLease lease = running.get(id);
    return lease == null ? OptionalLong.empty() : OptionalLong.of(lease.lease.ttlSeconds());
  }

  /// Returns all leases, unordered. Sorting is far more expensive than this copy, so the caller
  /// does it on another thread.
  public List<ListedLease> list() {
    return running.values().stream()
        .map(lease -> new ListedLease(lease.id(), lease.deadlineNanos))
        .toList();
  }

  private void add(RunningLease lease) {
    running.put(lease.id(), lease);
    expiries.schedule(lease.expiry, lease.deadlineNanos);
  }

  private void endClearing(LeaseId id, RunningLease.StoredTtl next) {
    RunningLease lease = running.get(id);
    if (lease != null && lease.storedTtl == RunningLease.StoredTtl.CLEARING) {
      lease.storedTtl = next;
    }
  }

  private long interval(RunningLease lease) {
    return limits.ttlIntervalNanos(lease.lease);
  }

  /// Returns how long a lease can go without a renewal before it is checkpointed.
  private long waitForRenewal(RunningLease lease) {
    return Math.max(fullNanos(lease.lease) / 2, interval(lease));
  }

  private static long fullNanos(Lease lease) {
    return lease.ttlSeconds() * NANOS_PER_SECOND;
  }

  /// Returns the sum, or [DueTimes#NEVER] on overflow.
  private static long later(long nanos, long plusNanos) {
    long sum = nanos + plusNanos;
    return sum < 0 ? DueTimes.NEVER : sum;
  }
}
