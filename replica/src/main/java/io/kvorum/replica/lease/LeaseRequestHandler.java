package io.kvorum.replica.lease;

import io.kvorum.common.OwnerThread;
import io.kvorum.lease.GrantedLease;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseDeadlines;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.proposal.ProposalTracker;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Handles lease requests from [LocalLessor] on the `apply` thread.
///
/// Every member learns from the log which leases exist ([LeaseCommands]), but only the leader
/// tracks when they expire ([LeaderLeases]). This class creates the deadlines once this member is
/// the leader and has applied the first entry of its term, which guarantees that it knows every
/// previously granted lease. It discards them when leadership is lost.
///
/// Requests that need a leader are queued while none is known, so a newly started member can serve
/// them as soon as it is elected. They fail if another member is elected.
///
/// Confined to the `apply` thread.
public final class LeaseRequestHandler {

  private final ProposalTracker proposalTracker;
  private final Executor applyExecutor;
  private final LessorLimits limits;
  private final Queue<LeaderRequest> waitingForLeader = new ArrayDeque<>();
  private final Queue<DeferredRequest> waitingForEntries = new ArrayDeque<>(); // in index order
  private final CallbackBatch responses = new CallbackBatch();
  private final OwnerThread owner = new OwnerThread("LeaseRequestHandler");
  private LeaseCommands leases;
  private Optional<RaftStatus> status = Optional.empty();
  private Optional<CommitLookahead> lookahead = Optional.empty();

  /// @param applyExecutor runs tasks on the apply thread
  public LeaseRequestHandler(
      LeaseCommands leases,
      ProposalTracker proposalTracker,
      Executor applyExecutor,
      LessorLimits limits) {

    this.leases = leases;
    this.proposalTracker = proposalTracker;
    this.applyExecutor = applyExecutor;
    this.limits = limits;
  }

  /// A request that only the leader can serve.
  private sealed interface LeaderRequest {
    Lessor.Callback<?> callback();

    long arrivalNanos();

    record Renew(LeaseId lease, Lessor.Callback<KeepAliveResult> callback, long arrivalNanos)
        implements LeaderRequest {}

    record GetTtl(LeaseId lease, Lessor.Callback<TimeToLiveResult> callback, long arrivalNanos)
        implements LeaderRequest {}
  }

  /// A request whose response depends on unpublished entries up to `index`.
  private record DeferredRequest(LeaderRequest request, long index) {}

  /// Renews a lease.
  public void keepAlive(
      LeaseId lease, Executor eventLoop, Lessor.Callback<KeepAliveResult> callback, long nowNanos) {
    serve(new LeaderRequest.Renew(lease, batchedCallback(eventLoop, callback), nowNanos), nowNanos);
  }

  /// Looks up a lease's remaining TTL.
  void timeToLive(
      LeaseId lease,
      Executor eventLoop,
      Lessor.Callback<TimeToLiveResult> callback,
      long nowNanos) {
    serve(
        new LeaderRequest.GetTtl(lease, batchedCallback(eventLoop, callback), nowNanos), nowNanos);
  }

  /// Handles a Raft status change. `appliedTerm` is the term of the last applied entry.
  public void onStatusChanged(RaftStatus newStatus, long appliedTerm, long nowNanos) {
    owner.check();
    status = Optional.of(newStatus);
    if (leases.leader().filter(leader -> isLeaderInTerm(leader.term())).isEmpty()) {
      stepDown();
    }
    maybePromote(appliedTerm, nowNanos);
    if (hasRemoteLeader()) {
      failWaitingForLeader(LeaseFailure.NOT_PRIMARY);
    }
  }

  /// Switches to the leases of an installed snapshot. A member that receives a snapshot is no
  /// longer the leader, even if [#onStatusChanged] has not reported it yet.
  public void onSnapshotInstalled(LeaseCommands newLeases) {
    owner.check();
    stepDown();
    leases = newLeases;
    lookahead = Optional.empty();
  }

  private void stepDown() {
    leases.leader().ifPresent(leader -> leader.close(LeaseFailure.NOT_PRIMARY));
    leases.demote();
  }

  /// Creates the lease deadlines if this member is the leader and has applied the first entry of
  /// its term, unless they are [suspended][LeaseCommands#setSuspended].
  public void maybePromote(long appliedTerm, long nowNanos) {
    if (leases.isSuspended()) {
      stepDown();
      return;
    }
    if (leases.leader().isPresent() || !isLeaderInTerm(appliedTerm)) {
      return;
    }
    LeaseDeadlines deadlines =
        LeaseDeadlines.onPromotion(leases.registry(), limits.deadlines(), nowNanos);
    leases.promote(
        new LeaderLeases(
            appliedTerm, deadlines, leases::countKeys, proposalTracker, applyExecutor, limits));
    while (!waitingForLeader.isEmpty()) {
      serve(waitingForLeader.remove(), nowNanos);
    }
  }

  /// Allows requests to be served ahead of the scanned entries, until [#onPublished] reports that
  /// all of those entries have been published.
  public void setLookahead(CommitLookahead entries) {
    lookahead = Optional.of(entries);
  }

  /// Serves the requests that were waiting for entries up to `appliedIndex`, which are now
  /// published. They do not wait for later entries, since a sustained backlog would starve them.
  public void onPublished(long appliedIndex, long nowNanos) {
    lookahead = lookahead.filter(entries -> entries.index() > appliedIndex);
    while (!waitingForEntries.isEmpty() && waitingForEntries.element().index() <= appliedIndex) {
      serveNow(waitingForEntries.remove().request(), nowNanos);
    }
  }

  public boolean hasDeferredRequests() {
    return !waitingForEntries.isEmpty();
  }

  private void serve(LeaderRequest request, long nowNanos) {
    owner.check();
    if (lookahead.isEmpty() || canServeEarly(request, lookahead.get())) {
      serveNow(request, nowNanos);
    } else if (checkCapacity(waitingForEntries, request)) {
      waitingForEntries.add(new DeferredRequest(request, lookahead.get().index()));
      if (request instanceof LeaderRequest.Renew(var lease, var callback, var arrivalNanos)) {
        // A pending revoke may still be rejected, so the lease must not expire in the meantime.
        leases.leader().ifPresent(leader -> leader.extend(lease, nowNanos));
      }
    }
  }

  private void serveNow(LeaderRequest request, long nowNanos) {
    Optional<LeaderLeases> leader = leases.leader();
    if (leader.isPresent()) {
      respond(request, leader.get(), nowNanos);
    } else if (hasRemoteLeader()) {
      request.callback().onFailure(LeaseFailure.NOT_PRIMARY);
    } else if (checkCapacity(waitingForLeader, request)) {
      waitingForLeader.add(request);
    }
  }

  /// Returns whether the unpublished entries cannot change the response.
  private static boolean canServeEarly(LeaderRequest request, CommitLookahead lookahead) {
    return switch (request) {
      case LeaderRequest.Renew(var lease, var callback, var arrivalNanos) ->
          lookahead.remainsValid(lease);
      case LeaderRequest.GetTtl(var lease, var callback, var arrivalNanos) ->
          lookahead.remainsValid(lease);
    };
  }

  private boolean checkCapacity(Queue<?> queue, LeaderRequest next) {
    boolean isFull = queue.size() >= limits.maxRequests();
    if (isFull) {
      next.callback().onFailure(LeaseFailure.TOO_MANY_REQUESTS);
    }
    return !isFull;
  }

  private void respond(LeaderRequest request, LeaderLeases leader, long nowNanos) {
    switch (request) {
      case LeaderRequest.Renew(var lease, var callback, var arrivalNanos) ->
          leader.keepAlive(lease, callback, nowNanos);
      case LeaderRequest.GetTtl(var id, var callback, var arrivalNanos) -> {
        OptionalLong remaining = leader.deadlines().remainingSeconds(id, nowNanos);
        Optional<GrantedLease> lease = leases.registry().find(id);
        callback.onSuccess(
            remaining.isPresent() && lease.isPresent()
                ? new TimeToLiveResult.Alive(remaining.getAsLong(), lease.get().ttlSeconds())
                : new TimeToLiveResult.NotFound());
      }
    }
  }

  /// Wraps a callback so that [#flush] delivers its response, batched with others for the same
  /// event loop.
  private <T> Lessor.Callback<T> batchedCallback(Executor eventLoop, Lessor.Callback<T> callback) {
    return new Lessor.Callback<>() {
      @Override
      public void onSuccess(T response) {
        responses.add(eventLoop, () -> callback.onSuccess(response));
      }

      @Override
      public void onFailure(LeaseFailure failure) {
        responses.add(eventLoop, () -> callback.onFailure(failure));
      }
    };
  }

  /// Delivers the batched responses. Called after each iteration of the apply loop, once all
  /// applied entries are published.
  public void flush() {
    owner.check();
    leases.leader().ifPresent(LeaderLeases::proposeCheckpointClears);
    responses.dispatch();
  }

  /// Proposes expirations and checkpoints, and fails timed-out requests.
  public void tick(long nowNanos) {
    owner.check();
    long timeoutNanos = limits.requestTimeout().toNanos();
    while (!waitingForLeader.isEmpty()
        && nowNanos - waitingForLeader.element().arrivalNanos() >= timeoutNanos) {
      waitingForLeader.remove().callback().onFailure(LeaseFailure.NO_LEADER);
    }
    leases.leader().ifPresent(leader -> leader.tick(nowNanos));
  }

  /// Fails all pending requests. No requests are served afterward.
  public void close() {
    failWaitingForLeader(LeaseFailure.STOPPED);
    waitingForEntries.forEach(
        deferred -> deferred.request().callback().onFailure(LeaseFailure.STOPPED));
    leases.leader().ifPresent(leader -> leader.close(LeaseFailure.STOPPED));
    responses.dispatch();
  }

  private void failWaitingForLeader(LeaseFailure failure) {
    while (!waitingForLeader.isEmpty()) {
      waitingForLeader.remove().callback().onFailure(failure);
    }
  }

  private boolean isLeaderInTerm(long term) {
    return status
        .filter(current -> current.role() == RoleKind.LEADER && current.term() == term)
        .isPresent();
  }

  private boolean hasRemoteLeader() {
    return status
        .filter(current -> current.role() != RoleKind.LEADER && current.leader().isPresent())
        .isPresent();
  }
}
