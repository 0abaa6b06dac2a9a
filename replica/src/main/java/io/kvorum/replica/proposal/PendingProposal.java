package io.kvorum.replica.proposal;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryKind;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/// A submitted command that has not completed.
///
/// Several threads can race to complete or retry it:
/// - Only the thread that removes it from the pending map completes it, so it completes exactly
///   once.
/// - Only the thread that moves it out of `PARKED` retries it, so it is never duplicated.
/// - A completed command is never retried. Clients rely on this when a failure says that it was not
///   applied.
final class PendingProposal implements ProposalTracker.CompletionHandle {
  /// Whether the command might be in a log.
  private enum State {
    /// Submitted to the log; the outcome is not yet known.
    PROPOSED,
    /// Rejected because no leader could accept it yet, or lost with its term. It cannot be applied
    /// until it is retried.
    PARKED,
    /// Completed, and never retried.
    COMPLETED
  }

  /// The term of a command that Raft has not processed since it was last submitted.
  private static final long NO_TERM = Long.MAX_VALUE;

  final EntryKind kind;
  final CommandTraits traits;
  final boolean isTransaction;
  final ByteString payload;
  final long submittedNanos;
  private final Executor eventLoop;
  private final ProposalTracker.Callback callback;
  private final AtomicReference<State> state = new AtomicReference<>(State.PROPOSED);
  private volatile long term = NO_TERM;

  PendingProposal(
      EntryKind kind,
      CommandTraits traits,
      boolean isTransaction,
      ByteString payload,
      long submittedNanos,
      Executor eventLoop,
      ProposalTracker.Callback callback) {
    this.kind = kind;
    this.traits = traits;
    this.isTransaction = isTransaction;
    this.payload = payload;
    this.submittedNanos = submittedNanos;
    this.eventLoop = eventLoop;
    this.callback = callback;
  }

  /// Records the only term in which the current attempt can become an entry.
  void onProposed(long attemptTerm) {
    term = attemptTerm;
  }

  long term() {
    return term;
  }

  /// Returns whether the current attempt was made in a term before `laterTerm`.
  boolean wasProposedBefore(long laterTerm) {
    return term < laterTerm;
  }

  /// Parks a rejected or lost command for a retry, unless it has completed.
  void park() {
    term = NO_TERM;
    state.compareAndSet(State.PROPOSED, State.PARKED);
  }

  boolean isWithinDeadline() {
    return callback.isWithinDeadline();
  }

  boolean isParked() {
    return state.get() == State.PARKED;
  }

  /// Marks the command as completed, so that it is never retried.
  ///
  /// @return whether the command was parked, in which case it will never be applied
  boolean markCompleted() {
    return state.getAndSet(State.COMPLETED) == State.PARKED;
  }

  /// Unparks the command. Returns `true` to exactly one caller, which may then retry it. Always
  /// returns `false` once the command has completed.
  boolean tryUnpark() {
    return state.compareAndSet(State.PARKED, State.PROPOSED);
  }

  @Override
  public void complete(ApplyResult result, CallbackBatch tasks) {
    tasks.add(eventLoop, () -> callback.onApplied(result));
  }

  void fail(ProposalFailure failure, CallbackBatch tasks) {
    tasks.add(eventLoop, () -> callback.onFailed(failure));
  }
}
