package io.kvorum.replica.lease;

import io.kvorum.lease.GrantedLease;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseDeadlines;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.RemainingTtl;
import io.kvorum.lease.RenewalResult;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.Checkpoint;
import io.kvorum.replica.proto.command.ExpiredLease;
import io.kvorum.replica.proto.command.LeaseCheckpoints;
import io.kvorum.replica.proto.command.LeaseExpiry;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/// Manages leases for one leadership term: renews them, proposes the revocation of expired leases,
/// and checkpoints remaining TTLs for the next leader.
///
/// [LeaseRequestHandler] creates an instance once the leader has applied the first entry of its
/// term, and discards it when leadership is lost. Every command proposed here carries the term and
/// is a no-op if it is committed in a later one.
///
/// Confined to the `apply` thread.
final class LeaderLeases {
  /// The most keys that an expiry command deletes, unless they all belong to one lease. Other
  /// writes wait for some milliseconds.
  private static final int MAX_EXPIRY_KEYS = 4_096;

  private final long term;
  private final LeaseDeadlines deadlines;
  private final KeyCounter keyCounter;
  private final ProposalTracker proposalTracker;
  private final Executor applyExecutor;
  private final LessorLimits limits;
  private final Map<LeaseId, List<PendingKeepAlive>> awaitingRevoke = new TreeMap<>();
  private final Map<LeaseId, List<PendingKeepAlive>> awaitingClear = new TreeMap<>();
  private final List<RemainingTtl> pendingClears = new ArrayList<>(); // not yet proposed
  private final Queue<GrantedLease> pendingExpiries = new ArrayDeque<>(); // not yet proposed

  /// @param applyExecutor runs tasks on the apply thread
  LeaderLeases(
      long term,
      LeaseDeadlines deadlines,
      KeyCounter keyCounter,
      ProposalTracker proposalTracker,
      Executor applyExecutor,
      LessorLimits limits) {
    this.term = term;
    this.deadlines = deadlines;
    this.keyCounter = keyCounter;
    this.proposalTracker = proposalTracker;
    this.applyExecutor = applyExecutor;
    this.limits = limits;
  }

  /// Counts the keys of a lease, up to a limit.
  @FunctionalInterface
  interface KeyCounter {
    int count(LeaseId id, int limit);
  }

  /// A keep-alive whose response depends on an entry that has not been applied yet.
  private record PendingKeepAlive(Lessor.Callback<KeepAliveResult> callback, long enqueuedNanos) {}

  long term() {
    return term;
  }

  LeaseDeadlines deadlines() {
    return deadlines;
  }

  /// Renews the lease. Responds immediately unless the lease has expired or its checkpoint must be
  /// cleared first.
  void keepAlive(LeaseId id, Lessor.Callback<KeepAliveResult> callback, long nowNanos) {
    switch (deadlines.renew(id, nowNanos)) {
      case RenewalResult.Renewed(var lease) ->
          callback.onSuccess(new KeepAliveResult.Renewed(lease.ttlSeconds()));
      case RenewalResult.ClearRequired(var lease) -> {
        pendingClears.add(new RemainingTtl(lease.id(), lease.generation(), 0));
        addWaiter(awaitingClear, id, new PendingKeepAlive(callback, nowNanos));
      }
      case RenewalResult.ClearPending clearPending ->
          addWaiter(awaitingClear, id, new PendingKeepAlive(callback, nowNanos));
      case RenewalResult.Expired() ->
          addWaiter(awaitingRevoke, id, new PendingKeepAlive(callback, nowNanos));
      case RenewalResult.NotFound() -> callback.onSuccess(new KeepAliveResult.NotFound());
    }
  }

  /// Renews the lease without responding.
  void extend(LeaseId id, long nowNanos) {
    if (deadlines.renew(id, nowNanos) instanceof RenewalResult.ClearRequired(var lease)) {
      pendingClears.add(new RemainingTtl(lease.id(), lease.generation(), 0));
    }
  }

  /// Completes all keep-alives waiting on a lease that has been revoked.
  void onRevoked(LeaseId id) {
    deadlines.onRevoked(id);
    for (PendingKeepAlive waiter : removeWaiters(awaitingRevoke, id)) {
      waiter.callback().onSuccess(new KeepAliveResult.NotFound());
    }
    for (PendingKeepAlive waiter : removeWaiters(awaitingClear, id)) {
      waiter.callback().onSuccess(new KeepAliveResult.NotFound());
    }
  }

  /// Completes the renewals that were waiting for the lease's checkpoint to be cleared.
  void onCheckpointCleared(GrantedLease lease) {
    deadlines.onCheckpointCleared(lease.id());
    for (PendingKeepAlive waiter : removeWaiters(awaitingClear, lease.id())) {
      waiter.callback().onSuccess(new KeepAliveResult.Renewed(lease.ttlSeconds()));
    }
  }

  /// Proposes clearing the checkpoints of leases renewed since the last call.
  void proposeCheckpointClears() {
    for (int from = 0; from < pendingClears.size(); from += limits.maxLeasesPerTick()) {
      int to = Math.min(pendingClears.size(), from + limits.maxLeasesPerTick());
      List<RemainingTtl> chunk = List.copyOf(pendingClears.subList(from, to));
      proposalTracker.submit(
          Principal.MEMBER,
          checkpointCommand(chunk),
          applyExecutor,
          new ClearCheckpointsCallback(chunk));
    }
    pendingClears.clear();
  }

  /// Proposes expirations and checkpoints, and fails keep-alives that timed out waiting for a
  /// revoke. A failed proposal is retried when the lease is next due.
  void tick(long nowNanos) {
    failTimedOut(nowNanos);
    if (pendingExpiries.isEmpty()) {
      pendingExpiries.addAll(deadlines.pollExpired(nowNanos, limits.maxLeasesPerTick()));
      proposeExpiries();
    }
    List<RemainingTtl> due = deadlines.pollCheckpoints(nowNanos, limits.maxLeasesPerTick());
    if (!due.isEmpty()) {
      proposalTracker.submit(
          Principal.MEMBER, checkpointCommand(due), applyExecutor, new NoopCallback());
    }
  }

  /// Proposes as many pending expiries as fit in a command. The rest wait until that has completed,
  /// so that other writes get into the log in between.
  private void proposeExpiries() {
    if (pendingExpiries.isEmpty()) {
      return;
    }
    List<GrantedLease> expired = new ArrayList<>();
    int remainingKeys = MAX_EXPIRY_KEYS;
    while (!pendingExpiries.isEmpty() && remainingKeys >= 0) {
      remainingKeys -= keyCounter.count(pendingExpiries.element().id(), remainingKeys + 1);
      if (remainingKeys >= 0 || expired.isEmpty()) {
        expired.add(pendingExpiries.remove());
      }
    }
    proposalTracker.submit(
        Principal.MEMBER,
        expiryCommand(expired),
        applyExecutor,
        pendingExpiries.isEmpty() ? new NoopCallback() : new NextExpiriesCallback());
  }

  /// Fails the keep-alives that timed out waiting for their lease to be revoked. Those waiting for
  /// a checkpoint to be cleared fail along with that proposal.
  private void failTimedOut(long nowNanos) {
    long timeoutNanos = limits.requestTimeout().toNanos();
    for (List<PendingKeepAlive> waiters : awaitingRevoke.values()) {
      waiters.removeIf(waiter -> {
        boolean isTimedOut = nowNanos - waiter.enqueuedNanos() >= timeoutNanos;
        if (isTimedOut) {
          waiter.callback().onFailure(LeaseFailure.TIMED_OUT);
        }
        return isTimedOut;
      });
    }
    awaitingRevoke.values().removeIf(List::isEmpty);
  }

  /// Fails all pending keep-alives on loss of leadership or shutdown.
  void close(LeaseFailure failure) {
    pendingExpiries.clear();
    for (Map<LeaseId, List<PendingKeepAlive>> items : List.of(awaitingRevoke, awaitingClear)) {
      items.values().forEach(waiters -> failWaiters(waiters, failure));
      items.clear();
    }
  }

  private LogCommand.Builder expiryCommand(List<GrantedLease> expired) {
    LeaseExpiry.Builder expiry = LeaseExpiry.newBuilder().setTerm(term);
    for (GrantedLease lease : expired) {
      expiry.addLeases(
          ExpiredLease.newBuilder()
              .setId(lease.id().value())
              .setGeneration(lease.generation().grantIndex()));
    }
    return LogCommand.newBuilder().setLeaseExpiry(expiry);
  }

  private LogCommand.Builder checkpointCommand(List<RemainingTtl> items) {
    LeaseCheckpoints.Builder checkpoints = LeaseCheckpoints.newBuilder().setTerm(term);
    for (RemainingTtl checkpoint : items) {
      checkpoints.addCheckpoints(
          Checkpoint.newBuilder()
              .setId(checkpoint.lease().value())
              .setGeneration(checkpoint.generation().grantIndex())
              .setRemainingMillis(checkpoint.remainingMillis()));
    }
    return LogCommand.newBuilder().setLeaseCheckpoints(checkpoints);
  }

  private static void addWaiter(
      Map<LeaseId, List<PendingKeepAlive>> items, LeaseId id, PendingKeepAlive waiter) {
    items.computeIfAbsent(id, key -> new ArrayList<>()).add(waiter);
  }

  private static List<PendingKeepAlive> removeWaiters(
      Map<LeaseId, List<PendingKeepAlive>> items, LeaseId id) {
    List<PendingKeepAlive> removed = items.remove(id);
    return removed == null ? List.of() : removed;
  }

  private static void failWaiters(List<PendingKeepAlive> items, LeaseFailure failure) {
    items.forEach(waiter -> waiter.callback().onFailure(failure));
  }

  /// Ignores the outcome of a fire-and-forget proposal.
  private static final class NoopCallback implements ProposalTracker.Callback {
    @Override
    public void onApplied(ApplyResult result) {}

    @Override
    public void onFailed(ProposalFailure failure) {}
  }

  /// Continues with the pending expiries, whatever the outcome.
  private final class NextExpiriesCallback implements ProposalTracker.Callback {
    @Override
    public void onApplied(ApplyResult result) {
      proposeExpiries();
    }

    @Override
    public void onFailed(ProposalFailure failure) {
      proposeExpiries();
    }
  }

  /// Handles the outcome of a proposal to clear checkpoints. On success, [#onCheckpointCleared]
  /// completes the renewals.
  private final class ClearCheckpointsCallback implements ProposalTracker.Callback {
    private final List<RemainingTtl> pendingClears;

    ClearCheckpointsCallback(List<RemainingTtl> pendingClears) {
      this.pendingClears = pendingClears;
    }

    @Override
    public void onApplied(ApplyResult result) {}

    /// The checkpoints may still exist, so the renewals must not be acknowledged.
    @Override
    public void onFailed(ProposalFailure failure) {
      for (RemainingTtl clear : pendingClears) {
        deadlines.onClearFailed(clear.lease());
        failWaiters(removeWaiters(awaitingClear, clear.lease()), toLeaseFailure(failure));
      }
    }

    private static LeaseFailure toLeaseFailure(ProposalFailure failure) {
      return switch (failure) {
        case ProposalFailure.NoLeader noLeader -> LeaseFailure.NO_LEADER;
        case ProposalFailure.TooManyRequests requests -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.RequestTooLarge requestTooLarge -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.KeyTooLarge keyTooLarge -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.UpgradeRequired upgradeRequired -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.ChangeRejected changeRejected -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.StoppedBeforePropose stoppedBefore -> LeaseFailure.STOPPED;
        case ProposalFailure.StoppedAfterPropose stoppedAfterPropose -> LeaseFailure.STOPPED;
        case ProposalFailure.TimedOut timedOut -> LeaseFailure.TIMED_OUT;
        case ProposalFailure.SupersededBySnapshot superseded -> LeaseFailure.TIMED_OUT;
      };
    }
  }
}
