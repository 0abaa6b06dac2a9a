package io.kvorum.replica.standby;

import static io.kvorum.proto.standby.StandbyStatus.Phase.DRAINED;
import static io.kvorum.proto.standby.StandbyStatus.Phase.FENCING;
import static io.kvorum.proto.standby.StandbyStatus.Phase.FOLLOWING;
import static io.kvorum.proto.standby.StandbyStatus.Phase.PROMOTED;
import static io.kvorum.proto.standby.StandbyStatus.Phase.STOPPED;

import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.auth.AuthCommands;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.StandbyError;
import io.kvorum.replica.kv.StagedEvents;
import io.kvorum.replica.lease.LeaseCommands;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.RevisionBump;
import java.util.List;
import java.util.Optional;

/// Moves a standby through its phases, and rejects the commands that would change its copy. Every
/// successful command responds with the new [StandbyRecord].
///
/// ```
///              ┌──────── abort ───────┬────────────┐
///              ▼                      │            │
/// begin ─▶ FOLLOWING ─── fence ──▶ FENCING ───▶ DRAINED ── commit ──▶ PROMOTED
/// ```
///
/// A mismatch with the source leads from any of the first three to `STOPPED`, and a forced
/// promotion from any phase to `PROMOTED`. Confined to the `apply` thread.
public final class StandbyCommands {
  /// The fence IDs of ended attempts are kept because a request to raise an alarm can arrive late.
  private static final int MAX_FENCE_IDS = 64;

  private final LeaseCommands leases;
  private final AuthCommands auth;
  private Optional<StandbyRecord> record;

  public StandbyCommands(Optional<StandbyRecord> record, LeaseCommands leases, AuthCommands auth) {
    this.record = record;
    this.leases = leases;
    this.auth = auth;
    leases.setSuspended(isStandby(record));
  }

  public Optional<StandbyRecord> record() {
    return record;
  }

  public boolean isStandby() {
    return isStandby(record);
  }

  private static boolean isStandby(Optional<StandbyRecord> record) {
    return record.isPresent() && record.get().getPhase() != PROMOTED;
  }

  /// Returns whether a planned promotion has begun, and has neither committed nor been aborted.
  public static boolean isPromoting(Phase phase) {
    return phase == FENCING || phase == DRAINED;
  }

  /// Returns a rejection if the cluster is a standby, and the command changes keys, leases or
  /// users.
  public Optional<Rejection> check(LogCommand command) {
    if (!isStandby(record) || !changesCopy(command)) {
      return Optional.empty();
    }
    boolean isPromoting = isPromoting(record.orElseThrow().getPhase());
    return Optional.of(
        new Rejection.Standby(isPromoting ? StandbyError.PROMOTING : StandbyError.READ_ONLY));
  }

  private static boolean changesCopy(LogCommand command) {
    return switch (command.getCommandCase()) {
      case PUT,
          DELETE_RANGE,
          TXN,
          COMPACTION,
          LEASE_GRANT,
          LEASE_REVOKE,
          LEASE_EXPIRY,
          LEASE_CHECKPOINTS,
          AUTH_CHANGE ->
          true;
      case ALARM,
          QUOTA_ALARM,
          MEMBER_ATTRIBUTES,
          MEMBER_CHANGE,
          MEMBER_ADDRESSES,
          CLUSTER_VERSION,
          AUTHENTICATE,
          STANDBY_STEP,
          PROMOTION,
          PURGE,
          COMMAND_NOT_SET ->
          false;
    };
  }

  /// Executes a step of the standby's leader.
  public ApplyResult execute(StandbyStep step, ApplyContext context) {
    if (step.hasBegin()) {
      return begin(context);
    }
    if (record.isEmpty() || !isInOrder(step, record.get(), context)) {
      return rejected(StandbyError.OUT_OF_ORDER);
    }
    StandbyRecord.Builder next = record.get().toBuilder().setNextStep(step.getSequence() + 1);
    CopyWriter copy = new CopyWriter(next, leases, auth, context);
    switch (step.getStepCase()) {
      case REVISIONS -> {
        if (next.getPhase() == DRAINED) {
          abort(next); // the fence has not held
        }
        if (!copy.replay(step.getRevisions())) {
          stop(
              "the source's revision %d contradicts the standby's keys"
                  .formatted(context.batch().currentRevision() + 1),
              next);
        }
      }
      case STAGE -> copy.stage(step.getStage());
      case REBASE -> copy.rebase(step.getRebase());
      case LOAD -> copy.load(step.getLoad());
      case LEASES -> copy.update(step.getLeases());
      case AUTH -> copy.replace(step.getAuth());
      case COMPACT -> copy.compact(step.getCompact());
      case VERIFICATION ->
          next.setVerifiedRevision(step.getVerification().getRevision())
              .setVerifiedTimeMillis(context.command().getTimeMillis())
              .setCompletedVerifications(step.getVerification().getRequests())
              .setComparison(step.getVerification().getComparison())
              .setVerificationError(step.getVerification().getError());
      case FENCE -> onFence(step.getFence(), next, context);
      case STOP -> stop(step.getStop(), next);
      case BEGIN, STEP_NOT_SET -> throw unknown(context);
    }
    if (next.hasSnapshot()
        && !next.hasLoad()
        && context.batch().currentRevision() >= next.getSnapshot().getRevision()) {
      next.setHasCopy(true);
    }
    return store(next, context);
  }

  private ApplyResult begin(ApplyContext context) {
    if (record.isPresent()) {
      return new ApplyResult.Applied(record.get(), context.batch().currentRevision());
    }
    if (context.batch().currentRevision() > 1 || leases.registry().size() > 0 || !auth.isUnused()) {
      return rejected(StandbyError.IN_USE);
    }
    return store(
        StandbyRecord.newBuilder().setVersion(ClusterState.FORMAT_VERSION).setPhase(FOLLOWING),
        context);
  }

  private static boolean isInOrder(StandbyStep step, StandbyRecord current, ApplyContext context) {
    Phase phase = current.getPhase();
    if (step.getSequence() != current.getNextStep()
        || phase == PROMOTED
        || step.hasLoad() != current.hasLoad()) {
      return false;
    }
    if (step.hasFence()) {
      return step.getFence().getAttempt() == current.getAttempt()
          && switch (step.getFence().getState()) {
            case RAISING -> phase == FOLLOWING && current.getRequestIndex() != 0;
            case DRAINED -> phase == FENCING;
            case CONFIRMED -> phase == DRAINED && current.getRequestIndex() != 0;
            case LOST -> isPromoting(phase);
            case LIFTED, LIFTED_WITH_CHANGED_USERS -> !isPromoting(phase);
            case UNRECOGNIZED -> throw unknown(context);
          };
    }
    if (step.hasRebase()) {
      return phase == FOLLOWING
          && (!current.hasSnapshot()
              || step.getRebase().getRevision() > context.batch().currentRevision());
    }
    return phase != STOPPED;
  }

  private static void onFence(
      StandbyStep.Fence fence, StandbyRecord.Builder next, ApplyContext context) {
    switch (fence.getState()) {
      case RAISING -> {
        List<Long> kept =
            next.getFenceIdsList().stream()
                .skip(Math.max(0, next.getFenceIdsCount() + 1 - MAX_FENCE_IDS))
                .toList();
        next.clearFenceIds().addAllFenceIds(kept).addFenceIds(fence.getId());
        next.setPhase(FENCING).setSourceFenced(true).clearRequestIndex();
      }
      case DRAINED -> next.setPhase(DRAINED);
      case CONFIRMED -> promote(PromoteRequest.Action.COMMIT, next, context);
      case LOST -> abort(next);
      case LIFTED -> next.setSourceFenced(false);
      case LIFTED_WITH_CHANGED_USERS -> next.setSourceFenced(false).setUsersFrozen(true);
      case UNRECOGNIZED -> throw unknown(context);
    }
  }

  private static void stop(String reason, StandbyRecord.Builder next) {
    abort(next);
    next.setPhase(STOPPED).setStopReason(reason);
  }

  /// Ends the attempt in any phase, which also cancels a request to fence that is still in flight.
  private static void abort(StandbyRecord.Builder next) {
    next.setAttempt(next.getAttempt() + 1).clearRequestIndex();
    if (isPromoting(next.getPhase())) {
      next.setPhase(FOLLOWING);
    }
  }

  /// Executes an operator's request.
  public ApplyResult execute(PromoteRequest request, ApplyContext context) {
    if (!isStandby(record)) {
      return rejected(StandbyError.NOT_A_STANDBY);
    }
    StandbyRecord current = record.orElseThrow();
    PromoteRequest.Action action = request.getAction();
    if (action != PromoteRequest.Action.ABORT && (!current.getHasCopy() || current.hasLoad())) {
      return rejected(StandbyError.COPYING);
    }
    boolean isCurrentAttempt = request.getAttempt() == current.getAttempt();
    boolean isInOrder =
        switch (action) {
          case VERIFY -> current.getPhase() != STOPPED;
          case FENCE -> isCurrentAttempt && current.getPhase() == FOLLOWING;
          case COMMIT, COMMIT_UNCONFIRMED -> isCurrentAttempt && current.getPhase() == DRAINED;
          case ACCEPT_USERS -> !current.getSourceFenced();
          case ABORT, FORCE -> true;
          case UNRECOGNIZED -> throw unknown(context);
        };
    if (!isInOrder) {
      return rejected(StandbyError.OUT_OF_ORDER);
    }
    StandbyRecord.Builder next = current.toBuilder();
    switch (action) {
      case VERIFY -> next.setRequestedVerifications(current.getRequestedVerifications() + 1);
      case FENCE, COMMIT -> next.setRequestIndex(context.entry().index());
      case ACCEPT_USERS -> next.clearUsersFrozen();
      case ABORT -> abort(next);
      case COMMIT_UNCONFIRMED, FORCE -> {
        promote(action, next, context);
        RevisionBump.skipTo(
            context.batch().currentRevision() + request.getRevisionBump(), context.batch());
      }
      case UNRECOGNIZED -> throw unknown(context);
    }
    return store(next, context);
  }

  private static void promote(
      PromoteRequest.Action action, StandbyRecord.Builder next, ApplyContext context) {
    new StagedEvents(context.batch(), next.getStagedChunks()).discard();
    next.setPhase(PROMOTED).clearStagedChunks();
    next.getPromotionBuilder()
        .setAction(action)
        .setSourceRevision(context.batch().currentRevision());
  }

  private ApplyResult store(StandbyRecord.Builder next, ApplyContext context) {
    StandbyRecord stored = next.build();
    record = Optional.of(stored);
    leases.setSuspended(isStandby(record));
    context.batch().putMeta(ClusterMetaKey.STANDBY.key(), stored.toByteString());
    return new ApplyResult.Applied(stored, context.batch().currentRevision());
  }

  private static ApplyResult rejected(StandbyError error) {
    return new ApplyResult.Rejected(new Rejection.Standby(error));
  }

  private static IncompatibleVersionException unknown(ApplyContext context) {
    return new IncompatibleVersionException(
        "entry " + context.entry() + " contains an unknown command for a standby");
  }
}
