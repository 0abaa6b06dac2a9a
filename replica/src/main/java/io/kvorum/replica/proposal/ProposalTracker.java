package io.kvorum.replica.proposal;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.CommandTraits.Priority;
import io.kvorum.replica.command.CommandTraits.RetryPolicy;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.proto.command.LogCommand;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks this member's pending proposals.
///
/// ```
/// submit --accepted--> PROPOSED --applied--> completed
///    |                   |  ^  |--timeout, stop--> failed (indeterminate)
///    |    no leader, lost|  |leader known, and all members support the entry
///    |                   v  |
///    |                  PARKED --timeout, stop--> failed (not applied)
///    |--queue full, too large, stopped--> failed (not applied)
/// ```
///
/// A command is retried only when it is certain that the last attempt will never be applied: after
/// a rejection (raft-B4), or once its term has ended without it ([#onTermApplied]). Commands that
/// could be stale by then are never retried ([RetryPolicy]). Callbacks always run on their event
/// loop, never inside [#submit].
///
/// Thread-safe. The thread that removes a command from the map reports its outcome.
public final class ProposalTracker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ProposalTracker.class);

  /// A constant, because there is a coalescer for each executor.
  private static final Executor DIRECT = Runnable::run;

  /// The size of etcd's request header, which counts against the request size limit. It is used in
  /// place of this server's header, which is longer and grows with the sequence number, and so
  /// would shrink the maximum request size.
  private static final int ETCD_HEADER_BYTES = 12;

  private static final int BOOT_EPOCH_SHIFT = 32;

  /// How long a command waits for all members to support it. A new or just-upgraded cluster needs
  /// about four seconds (spec/operations.md §5.11).
  private static final long UPGRADE_TIMEOUT_NANOS = 4_500_000_000L;

  private final ProposalId.Proposer self;
  private final ProposalLimits limits;
  private final Log log;
  private final ApplyBacklog backlog;
  private final LongSupplier nanoClock;
  private final InstantSource wallClock;
  private final LeaderChangeTracker leaderChanges;

  /// Keyed by the token passed to the log with the proposal.
  private final Map<Long, PendingProposal> pending = new ConcurrentHashMap<>();

  @SuppressWarnings("HashCollisions") // executors are hashed by identity
  private final Map<Executor, WakeupCoalescer> coalescers =
      new ConcurrentHashMap<>(); // by event loop

  private final LateResults lateResults = new LateResults();
  private final AtomicLong lastSequence = new AtomicLong();
  private long lastStallNanos; // confined to the thread that ticks
  private volatile boolean closed;

  public ProposalTracker(
      ProposalId.Proposer self,
      ProposalLimits limits,
      Log log,
      ApplyBacklog backlog,
      LongSupplier nanoClock,
      InstantSource wallClock) {
    this.self = self;
    this.limits = limits;
    this.log = log;
    this.backlog = backlog;
    this.nanoClock = nanoClock;
    this.wallClock = wallClock;
    long nowNanos = nanoClock.getAsLong();
    this.leaderChanges = new LeaderChangeTracker(limits.leaderLossWindow(), nowNanos);
    this.lastStallNanos = nowNanos - limits.requestTimeout().toNanos();
  }

  /// The log that receives the proposals.
  @FunctionalInterface
  public interface Log {
    /// Submits a proposal without blocking. If the log later rejects it, it calls
    /// [ProposalTracker#onRejected] with `token`. Returns `false` if the log's queue is full, in
    /// which case the command will never be applied.
    boolean propose(long token, EntryKind kind, ByteString payload);

    /// Returns whether the cluster has reached a feature level. Commands that require it wait until
    /// then.
    default boolean supportsFeatureLevel(int level) {
      return true;
    }

    /// Signals the log to process the submitted proposals. The log may defer processing until this
    /// is called.
    default void wake() {}
  }

  /// Receives the outcome of a proposal exactly once, on the event loop specified by the caller.
  public interface Callback {
    /// Called when the command has been applied on this member and is visible to local reads.
    void onApplied(ApplyResult result);

    /// Called when the proposal fails. The failure indicates whether the command can still take
    /// effect.
    void onFailed(ProposalFailure failure);

    /// Returns whether the caller has a deadline, and it has not passed. Can be called on any
    /// thread. See [ProposalTracker#tick].
    default boolean isWithinDeadline() {
      return false;
    }
  }

  /// Completes an applied command. Only one thread ever obtains it.
  public interface CompletionHandle {
    /// Adds the completion callback to `tasks`.
    void complete(ApplyResult result, CallbackBatch tasks);
  }

  /// Proposes a command on behalf of the member itself, and logs a warning if that fails.
  ///
  /// @param action what the command does, for the warning, as in `raise the CORRUPT alarm`
  /// @return a future that completes once this member has applied the command, or fails with a
  ///   [ProposalException]. It can complete on any thread, so dependent actions must not block
  public CompletableFuture<ApplyResult> propose(String action, LogCommand.Builder command) {
    CompletableFuture<ApplyResult> result = new CompletableFuture<>();
    submit(
        Principal.MEMBER,
        command,
        DIRECT,
        new Callback() {
          @Override
          public void onApplied(ApplyResult applied) {
            result.complete(applied);
          }

          @Override
          public void onFailed(ProposalFailure failure) {
            if (!(failure
                instanceof
                ProposalFailure.ChangeRejected)) { // a learner that is catching up retries often
              LOG.atWarn().addKeyValue("reason", failure.description()).log("failed to {}", action);
            }
            result.completeExceptionally(new ProposalException(failure));
          }
        });
    return result;
  }

  /// Proposes a validated command on behalf of `principal`. Thread-safe and non-blocking.
  public void submit(
      Principal principal, LogCommand.Builder command, Executor eventLoop, Callback callback) {
    long nowNanos = nanoClock.getAsLong();
    CommandTraits traits = CommandTraits.of(command.getCommandCase());
    Priority priority = traits.priority();
    if (closed) {
      reject(eventLoop, callback, new ProposalFailure.StoppedBeforePropose());
      return;
    }
    long sequence = lastSequence.incrementAndGet();
    ProposalId id = new ProposalId(self, sequence);
    long timeMillis = Math.max(0, wallClock.millis());
    boolean isSizeChecked = command.getSizeChecked();
    ByteString payload = CommandCodec.encode(principal, command.clearSizeChecked(), id, timeMillis);
    if (!isSizeChecked
        && isTooLarge(priority, payload, CommandCodec.headerSize(command, id, timeMillis))) {
      reject(eventLoop, callback, new ProposalFailure.RequestTooLarge(payload.size()));
      return;
    }
    EntryKind kind = command.hasMemberChange() ? EntryKind.CONFIGURATION : EntryKind.NORMAL;
    add(
        toToken(sequence),
        new PendingProposal(
            kind, traits, command.hasTxn(), payload, nowNanos, eventLoop, callback));
    coalescers.computeIfAbsent(eventLoop, key -> new WakeupCoalescer(key, log::wake)).add();
  }

  private boolean isTooLarge(Priority priority, ByteString payload, int headerBytes) {
    int countedBytes = payload.size() - headerBytes + ETCD_HEADER_BYTES;
    return priority == Priority.NORMAL && countedBytes > limits.maxRequestBytes();
  }

  /// Returns a token that is unique across restarts. Otherwise a delayed rejection from a previous
  /// incarnation could fail a new command.
  private long toToken(long sequence) {
    return (self.bootEpoch() << BOOT_EPOCH_SHIFT) + sequence;
  }

  /// Returns whether this member is still waiting for the command's result. If not, no response
  /// needs to be built.
  public boolean isPending(ProposalId id) {
    long token = toToken(id.sequence());
    return id.proposer().equals(self)
        && (pending.containsKey(token) || lateResults.contains(token));
  }

  /// Removes a pending command and returns a handle to complete it. Returns empty if the command
  /// has already completed, or was not proposed by this member since it last started.
  public Optional<CompletionHandle> take(ProposalId id) {
    if (!id.proposer().equals(self)) {
      return Optional.empty();
    }
    long token = toToken(id.sequence());
    PendingProposal command = pending.remove(token);
    return command != null
        ? Optional.of(command)
        : lateResults
            .remove(token)
            .map(late -> (result, tasks) -> tasks.add(DIRECT, () -> late.complete(result)));
  }

  /// Returns the backlog, which the apply thread updates.
  public ApplyBacklog backlog() {
    return backlog;
  }

  /// Returns the number of pending commands.
  public int pendingCount() {
    return pending.size();
  }

  /// Handles a rejected proposal, which is not in any log. The command is parked for a retry if no
  /// leader can accept it yet or a membership change is in progress, and fails otherwise. Called on
  /// the `peer` thread.
  public void onRejected(long token, ProposalRejection rejection) {
    switch (rejection) {
      case NO_LEADER, NOT_LEADER, TRANSFERRING, CONF_CHANGE_PENDING -> park(token);
      case UNCOMMITTED_LIMIT, INVALID_TRANSFER_TARGET ->
          fail(token, new ProposalFailure.TooManyRequests());
      case INVALID_CONF_CHANGE ->
          fail(token, new ProposalFailure.ChangeRejected(MembershipError.NOT_ENOUGH_STARTED));
      case STOPPED -> fail(token, new ProposalFailure.StoppedBeforePropose());
    }
  }

  /// Records the term in which Raft has processed a proposal. Called on the `peer` thread.
  public void onProposed(long token, long term) {
    PendingProposal command = pending.get(token);
    if (command != null) {
      command.onProposed(term);
    }
  }

  /// Retries the commands that were lost with an earlier leader (raft-B7). Called on the `peer`
  /// thread once an entry of `term` has been applied, and the commands before it have completed.
  ///
  /// A proposal can only become an entry of the term in which it was made, and terms never decrease
  /// along the log. For example, a follower forwards a put in term 4, and the leader dies. When the
  /// follower applies the first entry of term 5, it has applied every entry of term 4 that will
  /// ever be committed. If the put is still pending, it is not among them.
  public void onTermApplied(long term) {
    lateResults.onTermApplied(term);
    pending.forEach((token, command) -> {
      if (command.wasProposedBefore(term)) {
        park(token);
      }
    });
    proposeParked();
  }

  private void park(long token) {
    PendingProposal command = pending.get(token);
    if (command == null) {
      return;
    }
    if (command.traits.retryPolicy() == RetryPolicy.RETRY) {
      command.park();
    } else {
      fail(token, new ProposalFailure.NoLeader());
    }
  }

  /// Fails a proposal that is not in any log and is not worth retrying.
  public void failWithoutRetry(long token, ProposalFailure.NotApplied failure) {
    fail(token, failure);
  }

  private void fail(long token, ProposalFailure failure) {
    PendingProposal rejected = pending.remove(token);
    if (rejected != null) {
      rejected.markCompleted();
      CallbackBatch tasks = new CallbackBatch();
      rejected.fail(failure, tasks);
      tasks.dispatch();
    }
  }

  /// Retries parked commands if there is a new leader.
  public void onLeaderChanged(Optional<MemberId> leader) {
    if (leaderChanges.update(leader, nanoClock.getAsLong())) {
      proposeParked();
    }
  }

  /// Fails commands that have exceeded the request timeout and retries parked ones. Called a few
  /// times per second, from one thread.
  ///
  /// The timeout detects a command that cannot be committed, so that its client can try another
  /// member. A stalled applier is no sign of that, and a large command stalls every member's. So
  /// the timeout starts over after a stall, as far as the caller's deadline allows (decision 9).
  public void tick(long nowNanos) {
    long timeoutNanos = limits.requestTimeout().toNanos();
    if (backlog.isStalled(nowNanos)) {
      lastStallNanos = nowNanos;
    }
    boolean hasStalled = nowNanos - lastStallNanos < timeoutNanos;
    CallbackBatch tasks = new CallbackBatch();
    pending.forEach((token, command) -> {
      long elapsedNanos = nowNanos - command.submittedNanos;
      if ((elapsedNanos >= timeoutNanos && !(hasStalled && command.isWithinDeadline()))
          || (elapsedNanos >= UPGRADE_TIMEOUT_NANOS && requiresUpgrade(command))) {
        expire(token, command, tasks);
      }
    });
    tasks.dispatch();
    if (leaderChanges.hasLeader()) {
      proposeParked();
    }
  }

  /// Fails all in-flight commands with [ProposalFailure.SupersededBySnapshot] after a snapshot is
  /// installed, since it may include any of them. Called on the apply thread.
  public void onSnapshotInstalled() {
    CallbackBatch tasks = new CallbackBatch();
    pending.forEach((token, command) -> {
      PendingProposal superseded = command.isParked() ? null : pending.remove(token);
      if (superseded != null) {
        superseded.markCompleted();
        superseded.fail(new ProposalFailure.SupersededBySnapshot(), tasks);
      }
    });
    tasks.dispatch();
  }

  /// Fails all pending and future commands.
  @Override
  public void close() {
    closed = true;
    CallbackBatch tasks = new CallbackBatch();
    pending.forEach((token, proposal) -> failOnShutdown(token, tasks));
    tasks.dispatch();
  }

  private void add(long token, PendingProposal command) {
    pending.put(token, command);
    if (requiresUpgrade(command)) {
      park(token);
    } else if (!log.propose(token, command.kind, command.payload)) {
      fail(token, new ProposalFailure.TooManyRequests());
    }
    if (closed) {
      CallbackBatch tasks = new CallbackBatch();
      failOnShutdown(token, tasks);
      tasks.dispatch();
    }
  }

  private void proposeParked() {
    pending.forEach((token, command) -> {
      if (!requiresUpgrade(command)
          && command.tryUnpark()
          && !log.propose(token, command.kind, command.payload)) {
        command.park();
      }
    });
    log.wake();
  }

  private void failOnShutdown(long token, CallbackBatch tasks) {
    PendingProposal stopped = pending.remove(token);
    if (stopped != null) {
      stopped.fail(
          stopped.markCompleted()
              ? new ProposalFailure.StoppedBeforePropose()
              : new ProposalFailure.StoppedAfterPropose(),
          tasks);
    }
  }

  /// Returns whether any member lacks support for the command.
  private boolean requiresUpgrade(PendingProposal command) {
    return !log.supportsFeatureLevel(command.traits.featureLevel());
  }

  private void expire(long token, PendingProposal command, CallbackBatch tasks) {
    // Added before it is removed from the map, so that the applier finds it in one of the two.
    Optional<CompletableFuture<ApplyResult>> lateResult =
        command.isTransaction && !command.isParked()
            ? Optional.of(lateResults.add(token, command.term()))
            : Optional.empty();
    if (pending.remove(token) == null) {
      var unused = lateResults.remove(token);
    } else if (command.markCompleted()) {
      command.fail(
          requiresUpgrade(command)
              ? new ProposalFailure.UpgradeRequired()
              : new ProposalFailure.NoLeader(),
          tasks);
    } else {
      ProposalFailure.TimeoutCause cause =
          leaderChanges.overlapsElection(command.submittedNanos)
              ? ProposalFailure.TimeoutCause.LEADER_FAILURE
              : ProposalFailure.TimeoutCause.UNKNOWN;
      command.fail(new ProposalFailure.TimedOut(cause, lateResult), tasks);
    }
  }

  private static void reject(Executor eventLoop, Callback callback, ProposalFailure failure) {
    eventLoop.execute(() -> callback.onFailed(failure));
  }
}
