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

/// Proposes the steps of one [FollowSession], and waits for each to be applied.
///
/// Every method that waits throws [CancellationException] once the session is over: this member is
/// stopping or no longer leads, someone else has taken a step, or a promotion has been committed or
/// aborted.
final class StepProposer {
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

  StandbyRecord record() {
    return replication.cluster().get().standby().orElseThrow();
  }

  /// Returns the attempt at a promotion, which does not change during a session.
  long attempt() {
    return attempt;
  }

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

  /// Waits for a moment. Cancels `result` if the session is over.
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

  /// Waits for a moment.
  void pause() {
    LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    checkCurrent();
  }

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
