package io.kvorum.standby;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.standby.StandbyCommands;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Decides when the standby compares its keys with the source's, and records each complete pass.
/// Routine passes are spaced out and throttled. One that an operator has requested starts over and
/// runs at full speed.
final class VerificationSchedule {
  private final MvccStore store;
  private final StandbyLimits limits;
  private final DutyCycle passes;
  private final DutyCycle pages;
  private Optional<Pass> pass = Optional.empty();

  /// @param requests the number of requests that had been made when the pass began
  /// @param sourceRevision the source's revision at that time, which the standby must reach
  private record Pass(
      CopyVerifier keys, MemberComparison members, long requests, long sourceRevision) {}

  VerificationSchedule(MvccStore store, StandbyLimits limits, LongSupplier nanoClock) {
    this.store = store;
    this.limits = limits;
    this.passes = new DutyCycle(limits.verificationPause(), nanoClock);
    this.pages = new DutyCycle(Duration.ZERO, nanoClock);
  }

  boolean isDue(StandbyRecord record) {
    if (!record.getHasCopy()
        || (StandbyCommands.isPromoting(record.getPhase()) && !isRequested(record))) {
      return false;
    }
    if (pass.isEmpty() || pass.get().requests() != record.getRequestedVerifications()) {
      return isRequested(record) || passes.isDue();
    }
    return pass.get().keys().isDone()
        ? store.currentRevision() >= pass.get().sourceRevision()
        : isRequested(record) || pages.isDue();
  }

  private static boolean isRequested(StandbyRecord record) {
    return record.getRequestedVerifications() > record.getCompletedVerifications();
  }

  /// Does a little work, which must be [due][#isDue].
  ///
  /// @param promotionCheck runs after a requested pass, and throws [StallException] to fail the
  ///   request
  void advance(SourceCluster source, SourceMembers members, Runnable promotionCheck) {
    StandbyRecord record = source.steps().record();
    if (pass.isEmpty() || pass.get().requests() != record.getRequestedVerifications()) {
      pass = Optional.of(begin(source, members));
    }
    Pass current = pass.orElseThrow();
    if (!current.keys().isDone()) {
      pages.run(() -> current.keys().comparePage(source));
      return;
    }
    StandbyStep.Verification.Builder result = finish(current, source.steps());
    if (isRequested(record)) {
      result.setRequests(current.requests()).setError(findError(promotionCheck));
      source.steps().propose(StandbyStep.newBuilder().setVerification(result));
    }
  }

  /// Compares all keys at the standby's current revision. Each session starts with this, so no pass
  /// outlives the clients of its session.
  void verifyNow(SourceCluster source, SourceMembers members) {
    Pass current = begin(source, members);
    while (!current.keys().isDone()) {
      source.steps().checkCurrent();
      if (!current.keys().comparePage(source)) {
        throw new StallException(
            "the source compacts revisions before the standby has copied them; have it keep more history");
      }
    }
    var unused = finish(current, source.steps());
  }

  private Pass begin(SourceCluster source, SourceMembers members) {
    long requests = source.steps().record().getRequestedVerifications();
    MemberComparison comparison = new MemberComparison(source, members);
    CopyVerifier keys = new CopyVerifier(store, limits.pageKeys(), comparison::compare);
    return new Pass(keys, comparison, requests, source.readHeader().getRevision());
  }

  /// Records a complete pass, and returns what it has recorded.
  private StandbyStep.Verification.Builder finish(Pass complete, StepProposer steps) {
    StandbyRecord record = steps.record();
    pass = Optional.empty();
    passes.restartDelay();
    var result =
        StandbyStep.Verification.newBuilder()
            .setRevision(Math.max(complete.keys().startRevision(), record.getVerifiedRevision()))
            .setComparison(complete.members().result())
            .setRequests(record.getCompletedVerifications())
            .setError(record.getVerificationError());
    steps.propose(StandbyStep.newBuilder().setVerification(result));
    return result;
  }

  private static String findError(Runnable check) {
    try {
      check.run();
      return "";
    } catch (StallException e) {
      return String.valueOf(e.getMessage());
    }
  }
}
