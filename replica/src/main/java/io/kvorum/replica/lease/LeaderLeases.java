package io.kvorum.replica.lease;

import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.Lease;
import io.kvorum.lease.LeaseDeadlines;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.RemainingTtl;
import io.kvorum.lease.Renewal;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.Checkpoint;
import io.kvorum.replica.proto.command.ExpiredLease;
import io.kvorum.replica.proto.command.LeaseCheckpoints;
import io.kvorum.replica.proto.command.LeaseExpiry;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/// Manages leases for one leadership term: renews them, proposes revoking expired ones, and
/// checkpoints their remaining TTLs for the next leader.
///
/// [LeaseKeeper] creates an instance once the leader has applied the first entry of its term, and
/// discards it when leadership is lost. Every command proposed here carries the term and is a no-op
/// if it is committed in a later one.
///
/// Confined to the `apply` thread.
final class LeaderLeases {
  private final long term;
  private final LeaseDeadlines deadlines;
  private final Proposals proposals;
  private final Executor apply;
  private final LessorLimits limits;
  private final Map<LeaseId, List<Waiting>> untilRevoked = new TreeMap<>();
  private final Map<LeaseId, List<Waiting>> untilCleared = new TreeMap<>();
  private final List<RemainingTtl> clears = new ArrayList<>(); // not yet proposed

  /// @param apply runs tasks on the `apply` thread
  LeaderLeases(
      long term,
      LeaseDeadlines deadlines,
      Proposals proposals,
      Executor apply,
      LessorLimits limits) {
    this.term = term;
    this.deadlines = deadlines;
    this.proposals = proposals;
    this.apply = apply;
    this.limits = limits;
  }

  /// A keep-alive whose response depends on an entry that has not been applied yet.
  private record Waiting(Lessor.Callback<KeepAliveResult> callback, long sinceNanos) {}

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
      case Renewal.Renewed(var lease) ->
          callback.answered(new KeepAliveResult.Renewed(lease.ttlSeconds()));
      case Renewal.ClearFirst(var lease) -> {
        clears.add(new RemainingTtl(lease.id(), lease.generation(), 0));
        add(untilCleared, id, new Waiting(callback, nowNanos));
      }
      case Renewal.ClearPending clearPending ->
          add(untilCleared, id, new Waiting(callback, nowNanos));
      case Renewal.Expired() -> add(untilRevoked, id, new Waiting(callback, nowNanos));
      case Renewal.Unknown() -> callback.answered(new KeepAliveResult.NotFound());
    }
  }

  /// Renews the lease without responding.
  void extend(LeaseId id, long nowNanos) {
    if (deadlines.renew(id, nowNanos) instanceof Renewal.ClearFirst(var lease)) {
      clears.add(new RemainingTtl(lease.id(), lease.generation(), 0));
    }
  }

  /// Completes all keep-alives waiting on a lease that has been revoked.
  void revoked(LeaseId id) {
    deadlines.revoked(id);
    for (Waiting waiting : take(untilRevoked, id)) {
      waiting.callback().answered(new KeepAliveResult.NotFound());
    }
    for (Waiting waiting : take(untilCleared, id)) {
      waiting.callback().answered(new KeepAliveResult.NotFound());
    }
  }

  /// Completes the renewals that were waiting for the lease's checkpoint to be cleared.
  void cleared(Lease lease) {
    deadlines.cleared(lease.id());
    for (Waiting waiting : take(untilCleared, lease.id())) {
      waiting.callback().answered(new KeepAliveResult.Renewed(lease.ttlSeconds()));
    }
  }

  /// Proposes clearing the checkpoints of leases renewed since the last call.
  void proposeClears() {
    for (int from = 0; from < clears.size(); from += limits.leasesPerTick()) {
      int to = Math.min(clears.size(), from + limits.leasesPerTick());
      List<RemainingTtl> part = List.copyOf(clears.subList(from, to));
      proposals.submit(Requester.MEMBER, commandOf(part), apply, new Clearing(part));
    }
    clears.clear();
  }

  /// Proposes expiries and checkpoints, and fails keep-alives that timed out waiting for a revoke.
  /// A failed proposal is retried when the lease is next due.
  void tick(long nowNanos) {
    failOverdue(nowNanos);
    List<Lease> expired = deadlines.takeExpired(nowNanos, limits.leasesPerTick());
    if (!expired.isEmpty()) {
      proposals.submit(Requester.MEMBER, expiryOf(expired), apply, new Unattended());
    }
    List<RemainingTtl> due = deadlines.takeRemainingTtls(nowNanos, limits.leasesPerTick());
    if (!due.isEmpty()) {
      proposals.submit(Requester.MEMBER, commandOf(due), apply, new Unattended());
    }
  }

  /// Fails the keep-alives that timed out waiting for their lease to be revoked. Those waiting for
  /// a checkpoint to be cleared fail along with that proposal.
  private void failOverdue(long nowNanos) {
    long timeoutNanos = limits.requestTimeout().toNanos();
    for (List<Waiting> sameLease : untilRevoked.values()) {
      sameLease.removeIf(
          waiting -> {
            boolean isOverdue = nowNanos - waiting.sinceNanos() >= timeoutNanos;
            if (isOverdue) {
              waiting.callback().failed(LeaseFailure.TIMED_OUT);
            }
            return isOverdue;
          });
    }
    untilRevoked.values().removeIf(List::isEmpty);
  }

  /// Fails all pending keep-alives on loss of leadership or shutdown.
  void end(LeaseFailure failure) {
    for (Map<LeaseId, List<Waiting>> all : List.of(untilRevoked, untilCleared)) {
      all.values().forEach(sameLease -> fail(sameLease, failure));
      all.clear();
    }
  }

  private LogCommand.Builder expiryOf(List<Lease> expired) {
    LeaseExpiry.Builder expiry = LeaseExpiry.newBuilder().setTerm(term);
    for (Lease lease : expired) {
      expiry.addLeases(
          ExpiredLease.newBuilder()
              .setId(lease.id().value())
              .setGeneration(lease.generation().grantIndex()));
    }
    return LogCommand.newBuilder().setLeaseExpiry(expiry);
  }

  private LogCommand.Builder commandOf(List<RemainingTtl> all) {
    LeaseCheckpoints.Builder checkpoints = LeaseCheckpoints.newBuilder().setTerm(term);
    for (RemainingTtl checkpoint : all) {
      checkpoints.addCheckpoints(
          Checkpoint.newBuilder()
              .setId(checkpoint.lease().value())
              .setGeneration(checkpoint.generation().grantIndex())
              .setRemainingMillis(checkpoint.remainingMillis()));
    }
    return LogCommand.newBuilder().setLeaseCheckpoints(checkpoints);
  }

  private static void add(Map<LeaseId, List<Waiting>> all, LeaseId id, Waiting waiting) {
    all.computeIfAbsent(id, key -> new ArrayList<>()).add(waiting);
  }

  private static List<Waiting> take(Map<LeaseId, List<Waiting>> all, LeaseId id) {
    List<Waiting> taken = all.remove(id);
    return taken == null ? List.of() : taken;
  }

  private static void fail(List<Waiting> all, LeaseFailure failure) {
    all.forEach(waiting -> waiting.callback().failed(failure));
  }

  /// Ignores the outcome of a fire-and-forget proposal.
  private static final class Unattended implements Proposals.Callback {
    @Override
    public void applied(ApplyResult result) {}

    @Override
    public void failed(ProposalFailure failure) {}
  }

  /// Handles the outcome of a proposal to clear checkpoints. On success, [#cleared] completes the
  /// renewals.
  private final class Clearing implements Proposals.Callback {
    private final List<RemainingTtl> clears;

    Clearing(List<RemainingTtl> clears) {
      this.clears = clears;
    }

    @Override
    public void applied(ApplyResult result) {}

    /// The checkpoints may still exist, so the renewals must not be acknowledged.
    @Override
    public void failed(ProposalFailure failure) {
      for (RemainingTtl clear : clears) {
        deadlines.clearFailed(clear.lease());
        fail(take(untilCleared, clear.lease()), reason(failure));
      }
    }

    private static LeaseFailure reason(ProposalFailure failure) {
      return switch (failure) {
        case ProposalFailure.NoLeader noLeader -> LeaseFailure.NO_LEADER;
        case ProposalFailure.TooManyRequests requests -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.RequestTooLarge requestTooLarge -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.MembersOutdated outdated -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.ChangeRefused changeRefused -> LeaseFailure.TOO_MANY_REQUESTS;
        case ProposalFailure.StoppedBefore stoppedBefore -> LeaseFailure.STOPPED;
        case ProposalFailure.StoppedAfter stoppedAfter -> LeaseFailure.STOPPED;
        case ProposalFailure.TimedOut timedOut -> LeaseFailure.TIMED_OUT;
        case ProposalFailure.Overtaken overtaken -> LeaseFailure.TIMED_OUT;
      };
    }
  }
}
