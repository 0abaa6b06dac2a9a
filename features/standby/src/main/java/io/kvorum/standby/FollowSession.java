package io.kvorum.standby;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.standby.StandbyStatus.Comparison;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.standby.StandbyCommands;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Follows the source over one watch, until something fails. It first establishes that the source
/// still has the standby's history, and copies a snapshot if the watch cannot continue that.
///
/// Between events, it polls what watches do not report, verifies, and carries out a promotion.
final class FollowSession {
  private static final Logger log = LoggerFactory.getLogger(FollowSession.class);

  /// How long keys are compared while the source is fenced. All of them were compared just before.
  private static final Duration FENCED_VERIFICATION_TIME = Duration.ofMillis(500);

  private final StandbyAgent.Environment environment;
  private final MvccStore store;
  private final SourceCluster source;
  private final SourceMembers members;
  private final StepProposer steps;
  private final SourceFence fence;
  private final SnapshotCopier snapshots;
  private final LeaseReconciler leases;
  private final DutyCycle everySecond;
  private Optional<SourceWatch> watch = Optional.empty();
  private OptionalLong fencedRevision = OptionalLong.empty();
  private long polledRevision = Long.MAX_VALUE;
  private long lastActiveNanos;
  private boolean shouldReopenWatch;

  /// Why a session ended without a failure.
  enum SessionEnd {
    /// The standby has stopped following its source.
    STOPPED,
    /// The standby has caught up, so its watch no longer needs fragments.
    REOPEN_WATCH
  }

  FollowSession(StandbyAgent.Environment environment, SourceCluster source, SourceMembers members) {
    this.environment = environment;
    this.store = environment.store();
    this.source = source;
    this.members = members;
    this.steps = source.steps();
    this.snapshots = new SnapshotCopier(environment, source, this::confirmSource);
    this.fence =
        new SourceFence(
            source, () -> store.auth(AuthState::of).isEnabled() && !snapshots.isAuthCurrent());
    this.leases = new LeaseReconciler(store, environment.capacity(), source, this::confirmSource);
    this.everySecond = new DutyCycle(Duration.ofSeconds(1), environment.nanoClock());
  }

  SessionEnd run() {
    if (source.readHeader().getClusterId() == steps.record().getSnapshot().getClusterId()) {
      fence.reconcile();
    }
    if (steps.record().getPhase() == Phase.STOPPED) {
      return SessionEnd.STOPPED;
    }
    confirmSource();
    if (source.isStandby()) { // which a cluster cannot become while it is running
      throw new StallException(
          "the source is itself a standby, which does not serve the TTLs of its leases, and whose fence would stop no writes;"
              + " create a standby of the primary instead, or promote the source first");
    }
    if (!steps.record().hasSnapshot() || !source.retains(store.currentRevision())) {
      copySnapshot();
    }
    // The watch is opened before the keys are compared, so that any later restore of the source
    // ends it and is noticed.
    try (SourceWatch opened =
        new SourceWatch(source, store.currentRevision() + 1, environment.watches())) {
      watch = Optional.of(opened);
      environment.verification().verifyNow(source, members);
      log.atInfo().addKeyValue("revision", store.currentRevision()).log("following the source");
      return follow(opened);
    }
  }

  /// Returns the header of a linearizable read, unless the source is evidently another cluster than
  /// before. Whatever was read from the source earlier can then be trusted.
  @CanIgnoreReturnValue
  private ResponseHeader confirmSource() {
    long revision = store.currentRevision();
    long requestedNanos = now();
    ResponseHeader header = source.readHeader();
    StandbyRecord record = steps.record();
    if (header.getClusterId() == environment.clusterId()) { // as a cutover can make it
      environment.lag().setUnreachable(true);
      throw new StallException(
          "--standby-of leads to the standby itself, or to a cluster with the same ID; for that, create the standby with another --initial-cluster-token");
    }
    if (record.hasSnapshot() && header.getClusterId() != record.getSnapshot().getClusterId()) {
      throw new SourceMismatchException(
          "the source is cluster %x instead of %x"
              .formatted(header.getClusterId(), record.getSnapshot().getClusterId()));
    }
    if (header.getRevision() < revision) {
      throw new SourceMismatchException(
          "the source has been restored or emptied: it is at revision %d, and the standby at %d"
              .formatted(header.getRevision(), revision));
    }
    environment.lag().onSourceRevision(requestedNanos, header.getRevision());
    watch.ifPresent(SourceWatch::checkOpen);
    return header;
  }

  private void copySnapshot() {
    if (steps.record().getPhase() != Phase.FOLLOWING) {
      throw new StallException(
          "the source has compacted revisions that the standby lacks; abort the promotion");
    }
    if (steps.record().getHasCopy() && !environment.autoResync()) {
      throw new StallException(
          "the source has compacted revisions that the standby lacks, so the standby cannot tell"
              + " whether the source has lost data, and keeps its copy. To replace the copy, save a"
              + " backup of the standby, and restart its members with --standby-auto-resync");
    }
    while (!environment.keyDownloads().isDue()) {
      everySecond.runIfDue(this::confirmSource);
      steps.pause();
    }
    environment.keyDownloads().run(snapshots::copyAll);
  }

  private SessionEnd follow(SourceWatch events) {
    RevisionBatcher batcher =
        new RevisionBatcher(
            store.currentRevision() + 1,
            environment.limits().chunkBytes(),
            environment.capacity(),
            RevisionBatcher.Origin.WATCH,
            steps::propose);
    DutyCycle everyTenSeconds = new DutyCycle(Duration.ofSeconds(10), environment.nanoClock());
    VerificationSchedule verification = environment.verification();
    // The session has taken a step, so all requests from earlier terms have been applied.
    PromotionRequests requests = new PromotionRequests(steps.record(), now());
    lastActiveNanos = now();
    while (true) {
      replay(events.poll(!verification.isDue(steps.record())), batcher);
      StandbyRecord record = steps.record();
      steps.checkCurrent();
      if (record.getPhase() == Phase.STOPPED) {
        return SessionEnd.STOPPED;
      } else if (requests.take(record, now())) {
        fenceOrCommit(record.getPhase(), requests);
      } else if (record.getPhase() == Phase.FENCING) {
        drain();
      }
      everyTenSeconds.runIfDue(this::pollAlarmsAndUsers);
      if (verification.isDue(steps.record())) {
        verification.advance(source, members, this::checkPromotable);
      }
      everySecond.runIfDue(this::pollRevisionAndLeases);
      if (shouldReopenWatch) {
        return SessionEnd.REOPEN_WATCH;
      }
      environment.lag().onFollowing(store.currentRevision());
    }
  }

  private void replay(List<WatchResponse> responses, RevisionBatcher batcher) {
    List<Event> events = responses.stream().flatMap(it -> it.getEventsList().stream()).toList();
    if (!events.isEmpty()) {
      events.forEach(event -> environment.capacity().check(event.getKv()));
      leases.copyFor(events);
    }
    for (WatchResponse response : responses) {
      if (response.getCanceled()) {
        batcher.flush();
        throw new StallException(
            "the source has canceled the watch: "
                + (response.getCompactRevision() > 0
                    ? "it is compacted"
                    : response.getCancelReason()));
      }
      response.getEventsList().forEach(batcher::add);
      if (response.getEventsCount() > 0 && !response.getFragment()) {
        batcher.endRevision();
      }
    }
    batcher.flush();
    if (!events.isEmpty()) {
      lastActiveNanos = now();
    }
  }

  private void pollRevisionAndLeases() {
    WatchPolicy policy = environment.watches();
    boolean hasCaughtUp = store.currentRevision() >= polledRevision;
    polledRevision = confirmSource().getRevision();
    if (hasCaughtUp) {
      lastActiveNanos = now();
      if (policy.onCaughtUp()) {
        shouldReopenWatch = true;
        return;
      }
    } else if (now() - lastActiveNanos > policy.timeout().toNanos()) {
      policy.onStalled();
      throw new StallException("the source's watch has stalled");
    }
    if (isPromoting()) {
      findPromotionError();
    }
    leases.reconcileIds();
    followCompaction();
  }

  /// Never compacts unverified history, which is the only way back if the source has changed
  /// unnoticed.
  private void followCompaction() {
    long compacted = Math.max(1, store.compactedRevision());
    long limit = steps.record().getVerifiedRevision();
    long target = limit > compacted ? source.oldestRevision(compacted, limit) : compacted;
    if (target > compacted) {
      confirmSource();
      steps.propose(StandbyStep.newBuilder().setCompact(target));
    }
  }

  /// Makes the calls for which etcd appends an entry to its log.
  private void pollAlarmsAndUsers() {
    findPromotionError();
    if (environment.authDownloads().isDue()) {
      copyAuthIfChanged();
    }
  }

  private boolean isPromoting() {
    return StandbyCommands.isPromoting(steps.record().getPhase());
  }

  /// Reconciles the fence, and returns what rules out a promotion. The status reports the result.
  @CanIgnoreReturnValue
  private Optional<String> findPromotionError() {
    Optional<String> error = fence.reconcile();
    if (error.isEmpty() && isPromoting() && !snapshots.isAuthCurrent()) {
      error =
          Optional.of(
              "the source's users or roles have changed while it was fenced, which etcd 3.5 lets anyone do."
                  + " Review them, and then either abort the promotion, or run it again with --discard-late-changes");
    } else if (error.isEmpty() && steps.record().getUsersFrozen()) {
      error =
          Optional.of(
              "the source's users or roles have changed since it was fenced, which etcd 3.5 lets anyone do,"
                  + " so they are no longer copied. Review them, and then run `kvorum promote --accept-users`");
    }
    Comparison comparison = steps.record().getComparison();
    error = error.or(() -> MemberComparison.findDifference(comparison));
    if (!isPromoting()) { // otherwise, a majority was compared before the fence was raised
      error = error.or(() -> MemberComparison.findMissingMajority(comparison));
    }
    environment.lag().setPromotionError(error);
    return error;
  }

  private void copyAuthIfChanged() {
    if (!steps.record().getUsersFrozen()
        && !snapshots.isAuthCurrent()
        && source.corruptAlarms().isEmpty()) {
      environment.authDownloads().run(snapshots::copyAuth);
      lastActiveNanos = now();
    }
  }

  /// Does the slow and fallible parts of a promotion in advance, while the source takes writes.
  private void checkPromotable() {
    Optional<String> error = findPromotionError();
    if (error.isPresent()) {
      throw new StallException(error.get());
    }
    if (store.auth(AuthState::of).isEnabled() && !isPromoting()) {
      snapshots.copyAuth(); // after a rollback, the same auth revision can stand for other users
      lastActiveNanos = now();
    } else {
      copyAuthIfChanged();
    }
    followCompaction();
    environment.capacity().checkSize(store.sizeBytes());
  }

  /// Checks the source again, and then either fences it or commits the promotion.
  private void fenceOrCommit(Phase phase, PromotionRequests requests) {
    if (findPromotionError().isPresent()) {
      return;
    }
    long sourceRevision = confirmSource().getRevision();
    if (phase == Phase.DRAINED) {
      if (sourceRevision == store.currentRevision() && requests.isRecent(now())) {
        fence.report(StandbyStep.Fence.State.CONFIRMED);
        steps.checkCurrent();
      }
    } else if (!snapshots.isAuthCurrent()) {
      copyAuthIfChanged(); // which can take long, so the fence waits for another request
    } else if (requests.isRecent(now())) {
      fence.raise();
    }
  }

  /// Takes the next step from `FENCING` to `DRAINED`.
  private void drain() {
    if (fencedRevision.isEmpty()) {
      fencedRevision = OptionalLong.of(confirmSource().getRevision());
    }
    if (store.currentRevision() < fencedRevision.getAsLong()) {
      return;
    }
    fencedRevision = OptionalLong.empty(); // the next call, if any, starts over
    if (fence.reconcile().isPresent()) {
      return;
    }
    leases.reconcileAll();
    CopyVerifier keys =
        new CopyVerifier(store, environment.limits().pageKeys(), (page, revision, equal) -> true);
    keys.compareCount(source);
    long endNanos = now() + FENCED_VERIFICATION_TIME.toNanos();
    while (!keys.isDone() && now() - endNanos < 0) {
      keys.comparePage(source);
    }
    if (confirmSource().getRevision() == store.currentRevision()) {
      fence.report(StandbyStep.Fence.State.DRAINED);
      log.atInfo()
          .addKeyValue("revision", store.currentRevision())
          .log("fenced and drained the source");
    }
  }

  private long now() {
    return environment.nanoClock().getAsLong();
  }
}
