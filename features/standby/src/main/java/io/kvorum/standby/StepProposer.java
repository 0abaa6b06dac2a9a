package io.kvorum.standby;

import static java.util.Objects.requireNonNullElse;

import io.kvorum.common.ErrorMessages;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/// Proposes the steps of one [FollowSession] to the standby's own log, one at a time, and waits for
/// each to be applied. Confined to the `standby` thread.
///
/// A step is based on what the leader has read from the source and from its own store, so it must
/// not take effect if another leader has changed the store in between. Steps are therefore
/// numbered, and the state machine accepts only the next number. If a deposed leader and its
/// successor both propose step 41, whichever is second in the log is rejected, and its session
/// ends.
///
/// A session does all of its waiting in slices of [#POLL_INTERVAL], so that it notices promptly
/// when it is over. The methods that wait then throw [CancellationException]. A session is over
/// once this member is stopping or no longer leads, a step has been rejected, or a promotion has
/// been committed or aborted.
final class StepProposer {
  /// The longest that a session blocks before it checks for other work, and whether it is over.
  /// Each stage of a promotion can be delayed by this much while the source rejects writes. A much
  /// shorter interval would waste CPU time on an idle standby.
  static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private final Standby.Replication replication;
  private final long attempt;
  private long sequence;

  StepProposer(Standby.Replication replication) {
    this.replication = replication;
    StandbyRecord initial = record();
    this.attempt = initial.getAttempt();
    this.sequence = initial.getNextStep();
  }

  /// Returns the standby's replicated state, as of the last batch that this member has applied.
  StandbyRecord record() {
    return replication.cluster().get().standby().orElseThrow();
  }

  /// Returns the number of the current attempt to promote the standby. It increases whenever an
  /// attempt is aborted, which also ends the session, so a session sees only one value.
  long attempt() {
    return attempt;
  }

  /// Proposes the next step, and returns once this member has applied it.
  ///
  /// @throws StallException if the standby lacks disk space or has a CORRUPT alarm, or if the
  ///   proposal fails
  void propose(StandbyStep.Builder step) {
    checkCurrent();
    if ((step.hasRevisions() || step.hasStage() || step.hasLoad())
        && replication.lacksDiskSpace().getAsBoolean()) {
      throw new StallException("too few members of the standby have free disk space");
    }
    LogCommand.Builder command = LogCommand.newBuilder().setStandbyStep(step.setSequence(sequence));
    ApplyResult result;
    try {
      result = await(replication.proposals().propose("follow the source", command));
    } catch (ExecutionException e) {
      throw new StallException(
          "a proposal has failed: " + ErrorMessages.of(requireNonNullElse(e.getCause(), e)));
    }
    if (result instanceof ApplyResult.Rejected(var rejection)) {
      throw rejection instanceof Rejection.Corrupt
          ? new StallException("the standby has a CORRUPT alarm")
          : new CancellationException();
    }
    sequence++;
  }

  <T> T await(Future<T> result) throws ExecutionException {
    while (true) {
      Optional<T> value = poll(result);
      if (value.isPresent()) {
        return value.get();
      }
    }
  }

  /// Returns the result if it arrives within [#POLL_INTERVAL], and otherwise empty. Cancels
  /// `result` if the session is over.
  <T> Optional<T> poll(Future<T> result) throws ExecutionException {
    try {
      return Optional.of(result.get(POLL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException e) {
      if (isCurrent()) {
        return Optional.empty();
      }
    }
    result.cancel(false);
    throw new CancellationException();
  }

  /// Sleeps for [#POLL_INTERVAL].
  void pause() {
    LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    checkCurrent();
  }

  /// Throws [CancellationException] if the session is over.
  void checkCurrent() {
    if (!isCurrent()) {
      throw new CancellationException();
    }
  }

  private boolean isCurrent() {
    return !Thread.currentThread().isInterrupted()
        && replication.isLeader().getAsBoolean()
        && replication.cluster().get().isStandby()
        && record().getAttempt() == attempt;
  }
}
