package io.kvorum.replica.proposal;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryKind;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/// A command that was submitted and has no outcome yet.
///
/// Several threads may try to complete or propose it at the same time:
/// - Only the thread that removes it from the map of waiting commands completes it, so it gets one
///   outcome.
/// - Only the thread that moves it out of `PARKED` proposes it again, so there is never a second
///   copy.
/// - An ended command is never proposed again. A client that was told "not done" relies on that.
final class Waiting implements Proposals.Answer {
  /// Whether a copy of the command may be in some log.
  private enum Progress {
    /// The command was handed to the log, and its outcome is open.
    HANDED_OVER,
    /// The command was refused because no leader could accept it yet. It is in no log and will be
    /// proposed again.
    PARKED,
    /// The command has its outcome and is never proposed again.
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

  /// Marks a refused command to be proposed again, unless it has ended.
  void park() {
    progress.compareAndSet(Progress.HANDED_OVER, Progress.PARKED);
  }

  boolean isParked() {
    return progress.get() == Progress.PARKED;
  }

  /// Marks the command as ended, so that it is never proposed again.
  ///
  /// @return whether the command was parked. If so, it is in no log and never will be
  boolean end() {
    return progress.getAndSet(Progress.ENDED) == Progress.PARKED;
  }

  /// Returns `true` to the one caller that may propose the parked command again. If the command has
  /// ended, no caller gets `true`.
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
