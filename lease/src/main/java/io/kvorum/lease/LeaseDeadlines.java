package io.kvorum.lease;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/// The deadlines of all leases, which only the leader knows.
///
/// It exists from the moment when a leader has applied the first entry of its term until the end of
/// its leadership. Renewals do not go through the log, so other members do not know the deadlines.
/// When the leader changes, the new one gives every lease its full TTL again, or the remaining TTL
/// that the log has.
///
/// **Remaining TTLs.** The leader writes the remaining TTL of a lease to the log while nobody seems
/// to renew it. This is done every tenth of the TTL for leases that were granted by this leader and
/// never renewed, and for those that already have a remaining TTL in the log. For all others it
/// starts when half of the TTL has passed without a renewal. A renewal must first clear the
/// remaining TTL in the log, which costs one entry. So a lease always lives as long as its last
/// answered renewal promised. A lease that nobody renews gets at most one interval and the
/// promotion grace more when the leader changes.
///
/// Times are nanoseconds since the member started. A renewal costs one hash lookup. Taking expired
/// leases costs O(log n) for each. A promotion sorts all leases.
///
/// Owned by the thread `apply`.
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

  /// Starts the deadlines of all leases. Each lease gets the remaining TTL that the log has, or
  /// else its full TTL, plus the promotion grace. When more leases than allowed would expire within
  /// a second, the others expire later.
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

  /// Starts the deadline of a lease that was just granted.
  public void granted(Lease lease, long nowNanos) {
    RunningLease started = new RunningLease(lease, later(nowNanos, fullNanos(lease)));
    add(started);
    ttlWrites.schedule(started.ttlWrite, later(nowNanos, interval(started)));
  }

  /// Removes the deadline of a lease that is revoked.
  public void revoked(LeaseId id) {
    RunningLease lease = running.remove(id);
    if (lease != null) {
      expiries.cancel(lease.expiry);
      ttlWrites.cancel(lease.ttlWrite);
    }
  }

  /// Renews a lease for its full TTL, unless it has expired. The result says what must happen
  /// before the client gets its answer.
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

  /// Takes up to `max` leases that have expired, the earliest first. A lease that is not revoked
  /// within the retry time is taken again.
  public List<Lease> takeExpired(long nowNanos, int max) {
    List<Lease> expired = new ArrayList<>();
    for (RunningLease lease : expiries.take(nowNanos, max)) {
      expiries.schedule(lease.expiry, later(nowNanos, limits.expiryRetry().toNanos()));
      expired.add(lease.lease);
    }
    return expired;
  }

  /// Takes the remaining TTLs of up to `max` leases, to be proposed now. From now on a renewal of
  /// these leases must clear them first, even if the proposal fails.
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

  /// Replaces a lease after its remaining TTL in the log has changed.
  public void remainingTtlChanged(Lease changed) {
    RunningLease lease = running.get(changed.id());
    if (lease != null) {
      lease.lease = changed;
    }
  }

  /// Called when a clear was applied. Renewals of this lease are then answered at once again, but
  /// only if one was waiting for this clear. Otherwise the clear came late, and the log may have
  /// another remaining TTL behind it.
  public void cleared(LeaseId id) {
    endClearing(id, RunningLease.StoredTtl.FULL);
  }

  /// Called when the clear of a renewal failed or its outcome is unknown. The next renewal proposes
  /// another one.
  public void clearFailed(LeaseId id) {
    endClearing(id, RunningLease.StoredTtl.REMAINING);
  }

  /// The remaining seconds of a lease, rounded down. 0 if it has expired.
  public OptionalLong remainingSeconds(LeaseId id, long nowNanos) {
    RunningLease lease = running.get(id);
    return lease == null
        ? OptionalLong.empty()
        : OptionalLong.of(lease.remainingNanos(nowNanos) / NANOS_PER_SECOND);
  }

  /// The granted TTL of a lease.
  public OptionalLong grantedSeconds(LeaseId id) {
    RunningLease lease = running.get(id);
    return lease == null ? OptionalLong.empty() : OptionalLong.of(lease.lease.ttlSeconds());
  }

  /// Returns all leases in no particular order. Sorting takes far longer than this copy, so the
  /// caller does that on another thread.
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

  /// How long a lease may go without a renewal before its remaining TTL is written to the log.
  private long waitForRenewal(RunningLease lease) {
    return Math.max(fullNanos(lease.lease) / 2, interval(lease));
  }

  private static long fullNanos(Lease lease) {
    return lease.ttlSeconds() * NANOS_PER_SECOND;
  }

  /// Returns the sum, or [DueTimes#NEVER] if it does not fit into a `long`.
  private static long later(long nanos, long plusNanos) {
    long sum = nanos + plusNanos;
    return sum < 0 ? DueTimes.NEVER : sum;
  }
}
