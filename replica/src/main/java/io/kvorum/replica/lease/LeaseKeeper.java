package io.kvorum.replica.lease;

import io.kvorum.invariant.OwnerThread;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.Lease;
import io.kvorum.lease.LeaseDeadlines;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.ListedLease;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.proposal.LoopTasks;
import io.kvorum.replica.proposal.Proposals;
import java.util.ArrayDeque;
import java.util.List;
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
public final class LeaseKeeper {

  private final Proposals proposals;
  private final Executor apply;
  private final LessorLimits limits;
  private final Queue<LeaderRequest> waitingForLeader = new ArrayDeque<>();
  private final Queue<Postponed> waitingForEntries = new ArrayDeque<>(); // in index order
  private final LoopTasks answers = new LoopTasks();
  private final OwnerThread owner = new OwnerThread("LeaseRequestHandler");
  private LeaseCommands leases;
  private Optional<RaftStatus> status = Optional.empty();
  private Optional<CommittedAhead> ahead = Optional.empty();

  /// @param apply runs tasks on the `apply` thread
  public LeaseKeeper(
      LeaseCommands leases, Proposals proposals, Executor apply, LessorLimits limits) {

    this.leases = leases;
    this.proposals = proposals;
    this.apply = apply;
    this.limits = limits;
  }

  /// A request that only the leader can serve.
  private sealed interface LeaderRequest {
    Lessor.Callback<?> callback();

    long arrivedNanos();

    record Renew(LeaseId lease, Lessor.Callback<KeepAliveResult> callback, long arrivedNanos)
        implements LeaderRequest {}

    record TellTime(LeaseId lease, Lessor.Callback<TimeToLiveResult> callback, long arrivedNanos)
        implements LeaderRequest {}
  }

  /// A request whose response depends on unpublished entries up to `index`.
  private record Postponed(LeaderRequest request, long index) {}

  /// Renews a lease.
  public void keepAlive(
      LeaseId lease, Executor loop, Lessor.Callback<KeepAliveResult> callback, long nowNanos) {
    serve(new LeaderRequest.Renew(lease, collecting(loop, callback), nowNanos), nowNanos);
  }

  /// Looks up a lease's remaining TTL.
  void timeToLive(
      LeaseId lease, Executor loop, Lessor.Callback<TimeToLiveResult> callback, long nowNanos) {
    serve(new LeaderRequest.TellTime(lease, collecting(loop, callback), nowNanos), nowNanos);
  }

  /// Lists all leases, in no particular order.
  public List<ListedLease> list() {
    owner.check();
    return leases
        .leader()
        .map(leader -> leader.deadlines().list())
        .orElseGet(
            () ->
                leases.all().all().stream().map(lease -> new ListedLease(lease.id(), 0)).toList());
  }

  /// Handles a Raft status change. `appliedTerm` is the term of the last applied entry.
  public void statusChanged(RaftStatus newest, long appliedTerm, long nowNanos) {
    owner.check();
    status = Optional.of(newest);
    if (leases.leader().filter(leader -> leads(leader.term())).isEmpty()) {
      stepDown();
    }
    beginIfDue(appliedTerm, nowNanos);
    if (isLedByAnother()) {
      failWaitingForLeader(LeaseFailure.NOT_PRIMARY);
    }
  }

  /// Switches to the leases of an installed snapshot. A member that receives a snapshot is no
  /// longer the leader, even if [#statusChanged] has not reported it yet.
  public void takeOver(LeaseCommands installed) {
    owner.check();
    stepDown();
    leases = installed;
    ahead = Optional.empty();
  }

  private void stepDown() {
    leases.leader().ifPresent(leader -> leader.end(LeaseFailure.NOT_PRIMARY));
    leases.endLeading();
  }

  /// Creates the lease deadlines if this member is the leader and has applied the first entry of
  /// its term.
  public void beginIfDue(long appliedTerm, long nowNanos) {
    if (leases.leader().isPresent() || !leads(appliedTerm)) {
      return;
    }
    LeaseDeadlines deadlines = LeaseDeadlines.promoted(leases.all(), limits.deadlines(), nowNanos);
    leases.begin(new LeaderLeases(appliedTerm, deadlines, proposals, apply, limits));
    while (!waitingForLeader.isEmpty()) {
      serve(waitingForLeader.remove(), nowNanos);
    }
  }

  /// Serves requests ahead of these entries until [#settled] reports that all of them are
  /// published.
  public void servesWithin(CommittedAhead entries) {
    ahead = Optional.of(entries);
  }

  /// Serves the requests that were waiting for entries up to `appliedIndex`, which are now
  /// published. They do not wait for later entries, since a sustained backlog would starve them.
  public void settled(long appliedIndex, long nowNanos) {
    ahead = ahead.filter(entries -> entries.index() > appliedIndex);
    while (!waitingForEntries.isEmpty() && waitingForEntries.element().index() <= appliedIndex) {
      serveNow(waitingForEntries.remove().request(), nowNanos);
    }
  }

  public boolean hasPostponedRequests() {
    return !waitingForEntries.isEmpty();
  }

  private void serve(LeaderRequest request, long nowNanos) {
    owner.check();
    if (ahead.isEmpty() || isCertain(request, ahead.get())) {
      serveNow(request, nowNanos);
    } else if (hasRoom(waitingForEntries, request)) {
      waitingForEntries.add(new Postponed(request, ahead.get().index()));
      if (request instanceof LeaderRequest.Renew(var lease, var callback, var arrivedNanos)) {
        // A pending revoke may still be rejected, so the lease must not expire in the meantime.
        leases.leader().ifPresent(leader -> leader.extend(lease, nowNanos));
      }
    }
  }

  private void serveNow(LeaderRequest request, long nowNanos) {
    Optional<LeaderLeases> leader = leases.leader();
    if (leader.isPresent()) {
      answer(request, leader.get(), nowNanos);
    } else if (isLedByAnother()) {
      request.callback().failed(LeaseFailure.NOT_PRIMARY);
    } else if (hasRoom(waitingForLeader, request)) {
      waitingForLeader.add(request);
    }
  }

  /// Returns whether the unpublished entries cannot change the response.
  private static boolean isCertain(LeaderRequest request, CommittedAhead ahead) {
    return switch (request) {
      case LeaderRequest.Renew(var lease, var callback, var arrivedNanos) ->
          ahead.staysAlive(lease);
      case LeaderRequest.TellTime(var lease, var callback, var arrivedNanos) ->
          ahead.staysAlive(lease);
    };
  }

  private boolean hasRoom(Queue<?> queue, LeaderRequest next) {
    boolean isFull = queue.size() >= limits.maxRequests();
    if (isFull) {
      next.callback().failed(LeaseFailure.TOO_MANY_REQUESTS);
    }
    return !isFull;
  }

  private void answer(LeaderRequest request, LeaderLeases leader, long nowNanos) {
    switch (request) {
      case LeaderRequest.Renew(var lease, var callback, var arrivedNanos) ->
          leader.keepAlive(lease, callback, nowNanos);
      case LeaderRequest.TellTime(var id, var callback, var arrivedNanos) -> {
        OptionalLong remaining = leader.deadlines().remainingSeconds(id, nowNanos);
        Optional<Lease> lease = leases.all().find(id);
        callback.answered(
            remaining.isPresent() && lease.isPresent()
                ? new TimeToLiveResult.Alive(remaining.getAsLong(), lease.get().ttlSeconds())
                : new TimeToLiveResult.NotFound());
      }
    }
  }

  /// Wraps a callback so that [#finishRound] delivers its response, batched with others for the
  /// same event loop.
  private <T> Lessor.Callback<T> collecting(Executor loop, Lessor.Callback<T> callback) {
    return new Lessor.Callback<>() {
      @Override
      public void answered(T answer) {
        answers.add(loop, () -> callback.answered(answer));
      }

      @Override
      public void failed(LeaseFailure failure) {
        answers.add(loop, () -> callback.failed(failure));
      }
    };
  }

  /// Delivers the batched responses. Called after each iteration of the apply loop, once all
  /// applied entries are published.
  public void finishRound() {
    owner.check();
    leases.leader().ifPresent(LeaderLeases::proposeClears);
    answers.dispatch();
  }

  /// Proposes expiries and checkpoints, and fails timed-out requests.
  public void tick(long nowNanos) {
    owner.check();
    long timeoutNanos = limits.requestTimeout().toNanos();
    while (!waitingForLeader.isEmpty()
        && nowNanos - waitingForLeader.element().arrivedNanos() >= timeoutNanos) {
      waitingForLeader.remove().callback().failed(LeaseFailure.NO_LEADER);
    }
    leases.leader().ifPresent(leader -> leader.tick(nowNanos));
  }

  /// Fails all pending requests. No requests are served afterward.
  public void close() {
    failWaitingForLeader(LeaseFailure.STOPPED);
    waitingForEntries.forEach(waiting -> waiting.request().callback().failed(LeaseFailure.STOPPED));
    leases.leader().ifPresent(leader -> leader.end(LeaseFailure.STOPPED));
    answers.dispatch();
  }

  private void failWaitingForLeader(LeaseFailure failure) {
    while (!waitingForLeader.isEmpty()) {
      waitingForLeader.remove().callback().failed(failure);
    }
  }

  private boolean leads(long term) {
    return status.filter(now -> now.role() == RoleKind.LEADER && now.term() == term).isPresent();
  }

  private boolean isLedByAnother() {
    return status
        .filter(now -> now.role() != RoleKind.LEADER && now.leader().isPresent())
        .isPresent();
  }
}
