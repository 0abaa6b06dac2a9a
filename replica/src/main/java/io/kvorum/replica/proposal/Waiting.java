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
final class Waiting implements Proposals.Answer {
  /// Whether the command might be in a log.
  private enum Progress {
    /// Submitted to the log; the outcome is not yet known.
    HANDED_OVER,
    /// Rejected because no leader could accept it yet. It is not in any log and will be retried.
    PARKED,
    /// Completed, and never retried.
    ENDED
  }

  final EntryKind kind;
  final CommandTraits traits;
  final ByteString payload;
  final long submittedNanos;
  private final Executor loop;
  private final Proposals.Callback callback;
  private final AtomicReference<Progress> progress = new AtomicReference<>(Progress.HANDED_OVER);

  Waiting(
      EntryKind kind,
      CommandTraits traits,
      ByteString payload,
      long submittedNanos,
      Executor loop,
      Proposals.Callback callback) {
    this.kind = kind;
    this.traits = traits;
    this.payload = payload;
    this.submittedNanos = submittedNanos;
    this.loop = loop;
    this.callback = callback;
  }

  /// Parks a rejected command for a retry, unless it has completed.
  void park() {
    progress.compareAndSet(Progress.HANDED_OVER, Progress.PARKED);
  }

  boolean isParked() {
    return progress.get() == Progress.PARKED;
  }

  /// Marks the command as completed, so that it is never retried.
  ///
  /// @return whether the command was parked, in which case it is not in any log and never will be
  boolean end() {
    return progress.getAndSet(Progress.ENDED) == Progress.PARKED;
  }

  /// Unparks the command. Returns `true` to the one caller that may retry it, and to none if it has
  /// completed.
  boolean leaveParked() {
    return progress.compareAndSet(Progress.PARKED, Progress.HANDED_OVER);
  }

  @Override
  public void give(ApplyResult result, LoopTasks tasks) {
    tasks.add(loop, () -> callback.applied(result));
  }

  void fail(ProposalFailure failure, LoopTasks tasks) {
    tasks.add(loop, () -> callback.failed(failure));
  }
}
