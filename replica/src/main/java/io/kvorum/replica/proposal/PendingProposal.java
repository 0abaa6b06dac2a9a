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
    /// Rejected because no leader could accept it yet. It is not in any log and will be retried.
    PARKED,
    /// Completed, and never retried.
    COMPLETED
  }

  final EntryKind kind;
  final CommandTraits traits;
  final ByteString payload;
  final long submittedNanos;
  private final Executor eventLoop;
  private final ProposalTracker.Callback callback;
  private final AtomicReference<State> state = new AtomicReference<>(State.PROPOSED);

  PendingProposal(
      EntryKind kind,
      CommandTraits traits,
      ByteString payload,
      long submittedNanos,
      Executor eventLoop,
      ProposalTracker.Callback callback) {
    this.kind = kind;
    this.traits = traits;
    this.payload = payload;
    this.submittedNanos = submittedNanos;
    this.eventLoop = eventLoop;
    this.callback = callback;
  }

  /// Parks a rejected command for a retry, unless it has completed.
  void park() {
    state.compareAndSet(State.PROPOSED, State.PARKED);
  }

  boolean isParked() {
    return state.get() == State.PARKED;
  }

  /// Marks the command as completed, so that it is never retried.
  ///
  /// @return whether the command was parked, in which case it is not in any log and never will be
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
