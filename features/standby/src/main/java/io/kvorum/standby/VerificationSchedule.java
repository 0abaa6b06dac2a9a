package io.kvorum.standby;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.standby.StandbyCommands;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Decides when the standby compares its keys with the source's, and records each complete pass.
/// Confined to the `standby` thread. There are three kinds of pass:
///
/// - Each session [begins with one][#verifyNow], before it applies any event.
/// - Routine passes run a page at a time between events. They are throttled, and are suspended
///   during a promotion.
/// - An operator can request one, as `kvorum promote` does. It runs at full speed. A pass that is
///   in progress starts over, because its earlier pages were compared before the request.
///
/// The standby's record counts the requests that have been made, and those that have been
/// completed. A request is pending while the two differ.
final class VerificationSchedule {
  private final MvccStore store;
  private final StandbyLimits limits;

  /// Spaces out the routine passes.
  private final DutyCycle passes;

  /// Throttles the pages within a routine pass.
  private final DutyCycle pages;

  private Optional<Pass> pass = Optional.empty();

  /// A pass in progress.
  ///
  /// @param requests the number of requests that had been made when the pass began
  /// @param sourceRevision the source's revision at that time. The pass is not complete until the
  ///   standby has reached it, so a completed request also shows that the standby keeps up
  private record Pass(
      CopyVerifier keys, MemberComparison members, long requests, long sourceRevision) {}

  VerificationSchedule(MvccStore store, StandbyLimits limits, LongSupplier nanoClock) {
    this.store = store;
    this.limits = limits;
    this.passes = new DutyCycle(limits.verificationPause(), nanoClock);
    this.pages = new DutyCycle(Duration.ZERO, nanoClock);
  }

  /// Returns whether [#advance] has work to do now.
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

  /// Compares the next page, or records the pass if it is complete. Call it only if [#isDue].
  ///
  /// A requested pass is recorded in two steps. The first stores the result of the comparison,
  /// which `promotionCheck` reads. The second completes the request, with the outcome of that
  /// check.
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

  /// Makes a whole pass at the standby's current revision. It also discards any pass that the
  /// previous session left unfinished, whose clients have been closed.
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

  /// Proposes the result of a complete pass, and returns it. Any request stays pending.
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
