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

/// Follows the source over one watch, until something fails, and carries out a promotion if one is
/// requested. Confined to the `standby` thread of the leader.
///
/// **Following.** A watch of all keys delivers every revision in order, and replaying those gives
/// the standby the same revisions. But a watch does not report leases, users, or compactions, so
/// the session polls for them between events. Nor does it report that the source was restored from
/// a backup, after which the same revision numbers stand for different writes. A restore does break
/// the connection, however. A watch is therefore never resumed, and each session first establishes
/// that the source still has the standby's history:
///
/// 1. It checks the source's cluster ID, and that the source's revision is not below the standby's.
/// 2. It copies a snapshot if the standby has none, or if the source has compacted the revisions
///    that the standby needs next. It then applies the revisions from the time of the copy.
/// 3. It opens the watch, and compares all keys before it applies the first event.
///
/// For example, the standby is at revision 500 when the source is restored to 450. If the source is
/// still below 500 when the next session starts, step 1 fails. If it has reached 520 with other
/// writes, step 3 finds that its keys at revision 500 differ. Either way, the standby stops, and
/// keeps what may be the only copy of the original revisions 451 to 500.
///
/// **Promotion.** A planned promotion must not lose any write that the source has acknowledged, so
/// the source has to stop accepting writes before the standby starts to. `kvorum promote` writes
/// three kinds of request to the standby's log, and the session carries them out:
///
/// 1. *Verify.* While the source still accepts writes, the session compares all keys, and does the
///    [other preparations][#checkPromotable] that are slow or could fail.
/// 2. *Fence.* The session [raises an alarm][SourceFence] that makes the source reject writes, and
///    the phase changes from `FOLLOWING` to `FENCING`. It then [drains][#drain] the source: it
///    applies the remaining revisions, and copies the leases. The phase becomes `DRAINED`, and the
///    operator moves the clients.
/// 3. *Commit.* Anyone could have disarmed the alarm in the meantime, so the session checks again
///    that it is in effect, and that the source's revision and users are the standby's. The phase
///    then becomes `PROMOTED`.
///
/// For example, the standby is at revision 700 when the alarm is raised, and the source then
/// reports 703. Once 701 to 703 have arrived, the standby is drained. If the source is still fenced
/// at 703 after the request to commit, the standby is promoted, and its first write gets revision
/// 704. If the alarm is gone, or the watch delivers a revision 704, the attempt ends, and the phase
/// returns to `FOLLOWING`.
final class FollowSession {
  private static final Logger log = LoggerFactory.getLogger(FollowSession.class);

  /// How long [#drain] spends on comparing keys. Neither cluster accepts writes meanwhile, so a
  /// full pass over a large store would prolong the outage. A partial one is enough, because all
  /// keys were compared just before the fence was raised.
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

  /// While draining, the source's revision after it was fenced, which the standby has to reach.
  private OptionalLong fencedRevision = OptionalLong.empty();

  /// The source's revision at the previous poll. The standby counts as caught up if it has reached
  /// that revision by the next poll. It starts out unreachable, because there has been no poll.
  private long polledRevision = Long.MAX_VALUE;

  /// The time from which a silent watch is measured: when it last delivered events or was caught
  /// up, or when the session last finished a download that kept it from reading the watch.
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
            source, () -> store.auth(AuthState::of).isEnabled() && !snapshots.checkAuthCurrent());
    this.leases = new LeaseReconciler(store, environment.capacity(), source, this::confirmSource);
    this.everySecond = new DutyCycle(Duration.ofSeconds(1), environment.nanoClock());
  }

  /// Runs the session. A failure ends it with an exception, which [StandbyAgent] handles.
  SessionEnd run() {
    // This comes first, so that even a standby that has stopped, or cannot follow, lifts its fence.
    if (source.readHeader().getClusterId() == steps.record().getSnapshot().getClusterId()) {
      fence.reconcile();
    }
    if (steps.record().getPhase() == Phase.STOPPED) {
      return SessionEnd.STOPPED;
    }
    confirmSource();
    // One check per session is enough, because a running cluster cannot become a standby.
    if (source.isStandby()) {
      throw new StallException(
          "the source is itself a standby, which does not serve the TTLs of its leases, and whose fence would stop no writes;"
              + " create a standby of the primary instead, or promote the source first");
    }
    if (steps.record().hasSnapshot()) {
      snapshots.checkAuthCurrent(); // before any more keys arrive
    }
    if (!steps.record().hasSnapshot() || !source.retains(store.currentRevision())) {
      copySnapshot();
    }
    // The watch is opened before the keys are compared, so that any later restore of the source
    // ends it and is noticed.
    try (WatchBuffer buffer = new MemoryWatchBuffer();
        SourceWatch opened =
            new SourceWatch(source, store.currentRevision() + 1, environment.watches(), buffer)) {
      watch = Optional.of(opened);
      environment.verification().verifyNow(source, members);
      log.atInfo().addKeyValue("revision", store.currentRevision()).log("following the source");
      return follow(opened);
    }
  }

  /// Checks that `--standby-of` still leads to the cluster that the standby has copied, and returns
  /// the header of a linearizable read from it. The read also serves as a sample of the lag.
  ///
  /// Call this after reading from the source, and before proposing a step that is based on the
  /// result. If the source was restored or replaced before that read, then its ID has changed, its
  /// revision has dropped, or the watch has ended, and this method throws.
  @CanIgnoreReturnValue
  private ResponseHeader confirmSource() {
    long revision = store.currentRevision();
    long requestedNanos = now();
    ResponseHeader header = source.readHeader();
    StandbyRecord record = steps.record();
    // After a cutover, the source's address can lead to the standby itself.
    if (header.getClusterId() == environment.clusterId()) {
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

  /// Copies a snapshot, because a watch cannot continue from the standby's revision. A complete
  /// copy is replaced only with `--standby-auto-resync`: without the revisions in between, a key
  /// that the source has lost looks the same as one that a client has deleted.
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
    // A long copy can outlast the source's history, so the revisions that follow the snapshot are
    // collected as they happen. The watch is older than the snapshot. As long as it stays open, the
    // source has not been restored, so the two have the same history.
    try (WatchBuffer buffer = new FileWatchBuffer(environment.tempDirectory());
        SourceWatch meanwhile = new SourceWatch(source, 0, environment.watches(), buffer)) {
      environment.keyDownloads().run(snapshots::copyAll);
      if (meanwhile.isOpen()) {
        catchUp(meanwhile);
      }
    }
  }

  /// Applies the revisions from the time of a copy, until the standby has reached the source's
  /// revision as of the latest poll.
  private void catchUp(SourceWatch meanwhile) {
    long copiedRevision = store.currentRevision();
    RevisionBatcher batcher = newBatcher();
    watch = Optional.of(meanwhile);
    lastActiveNanos = now();
    pollRevision();
    while (store.currentRevision() < polledRevision
        && steps.record().getPhase() == Phase.FOLLOWING) {
      everySecond.runIfDue(this::pollRevision);
      List<WatchResponse> responses = meanwhile.poll(false);
      if (responses.isEmpty()) {
        checkWatchActive();
        steps.pause();
      }
      replay(responses.stream().map(it -> after(copiedRevision, it)).toList(), batcher);
    }
    watch = Optional.empty();
    polledRevision = Long.MAX_VALUE;
  }

  private void pollRevision() {
    polledRevision = confirmSource().getRevision();
  }

  /// Throws if the watch has been silent for too long. Call it only if the source has newer
  /// revisions.
  private void checkWatchActive() {
    WatchPolicy policy = environment.watches();
    if (now() - lastActiveNanos > policy.timeout().toNanos()) {
      policy.onStalled();
      throw new StallException("the source's watch has stalled");
    }
  }

  /// Returns `response` without the events up to `revision`.
  private static WatchResponse after(long revision, WatchResponse response) {
    List<Event> later =
        response.getEventsList().stream()
            .dropWhile(event -> event.getKv().getModRevision() <= revision)
            .toList();
    return response.toBuilder().clearEvents().addAllEvents(later).build();
  }

  private RevisionBatcher newBatcher() {
    return new RevisionBatcher(
        store.currentRevision() + 1,
        environment.limits().chunkBytes(),
        environment.capacity(),
        RevisionBatcher.Origin.WATCH,
        steps::propose);
  }

  /// Runs the main loop. Each iteration applies the events that have arrived, advances a promotion,
  /// and does the periodic work that is due.
  private SessionEnd follow(SourceWatch events) {
    RevisionBatcher batcher = newBatcher();
    DutyCycle everyTenSeconds = new DutyCycle(Duration.ofSeconds(10), environment.nanoClock());
    VerificationSchedule verification = environment.verification();
    // The initial verification has applied a step, so the record already includes every request
    // from before this member's election. None of those can be mistaken for a new one.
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

  /// Proposes the events in `responses`, after copying any leases that they refer to. A response
  /// that is a fragment can end in the middle of a revision, which the batcher then holds back.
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

  /// Does the work that is due every second: samples the source's revision, and copies its leases
  /// and compactions. It also ends the session if the source has newer revisions, but the watch has
  /// been silent for too long.
  private void pollRevisionAndLeases() {
    boolean hasCaughtUp = store.currentRevision() >= polledRevision;
    pollRevision();
    if (hasCaughtUp) {
      lastActiveNanos = now();
      if (environment.watches().onCaughtUp()) {
        shouldReopenWatch = true;
        return;
      }
    } else {
      checkWatchActive();
    }
    if (isPromoting()) {
      findPromotionError();
    }
    leases.reconcileIds();
    followCompaction();
  }

  /// Compacts the standby's history as far as the source has compacted its own, but not beyond the
  /// last verified revision. If the source has changed histories unnoticed, the revisions since
  /// then may be wrong, and the history is the only way back to the last state that was right.
  private void followCompaction() {
    long compacted = Math.max(1, store.compactedRevision());
    long limit = steps.record().getVerifiedRevision();
    long target = limit > compacted ? source.oldestRevision(compacted, limit) : compacted;
    if (target > compacted) {
      confirmSource();
      steps.propose(StandbyStep.newBuilder().setCompact(target));
    }
  }

  /// Checks the source's alarms and users. This runs less often than the other poll, because etcd
  /// appends an entry to its Raft log for each of these calls.
  private void pollAlarmsAndUsers() {
    findPromotionError();
    if (snapshots.checkAuthCurrent()) {
      OutdatedUsers.setMarked(false, store, steps);
    } else if (environment.authDownloads().isDue()) {
      copyAuthIfChanged();
    }
  }

  private boolean isPromoting() {
    return StandbyCommands.isPromoting(steps.record().getPhase());
  }

  /// Returns what currently rules out a planned promotion, if anything does, and publishes that in
  /// the status. It first [reconciles the fence][SourceFence#reconcile], which can end the session.
  @CanIgnoreReturnValue
  private Optional<String> findPromotionError() {
    Optional<String> error = fence.reconcile();
    if (error.isEmpty() && isPromoting() && !snapshots.checkAuthCurrent()) {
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
    // During a promotion, a majority has already been compared, before the fence was raised.
    if (!isPromoting()) {
      error = error.or(() -> MemberComparison.findMissingMajority(comparison));
    }
    environment.lag().setPromotionError(error);
    return error;
  }

  /// Copies the source's users and roles if they have changed, unless the change is suspect. etcd
  /// 3.5 lets anyone change them during a CORRUPT alarm, so they are not copied while there is one.
  /// If they changed under the standby's fence, they stay *frozen* until an operator accepts them.
  private void copyAuthIfChanged() {
    if (!steps.record().getUsersFrozen()
        && !snapshots.checkAuthCurrent()
        && source.corruptAlarms().isEmpty()) {
      environment.authDownloads().run(snapshots::copyAuth);
      lastActiveNanos = now();
    }
  }

  /// Does the parts of a promotion that are slow or could fail, while the source still accepts
  /// writes. It runs at the end of a verification that an operator has requested.
  ///
  /// @throws StallException if the standby is not ready to be promoted
  private void checkPromotable() {
    Optional<String> error = findPromotionError();
    if (error.isPresent()) {
      throw new StallException(error.get());
    }
    if (store.auth(AuthState::of).isEnabled() && !isPromoting()) {
      // Copy the users even if the auth revisions are equal. After a rollback of the source, the
      // same revision can stand for other users.
      snapshots.copyAuth();
      lastActiveNanos = now();
    } else {
      copyAuthIfChanged();
    }
    followCompaction();
    environment.capacity().checkSize(store.sizeBytes());
  }

  /// Carries out the operator's request, which is to commit if the phase is `DRAINED`, and
  /// otherwise to fence. It checks the source first, and does nothing if a check fails, or if the
  /// checks took so long that the request has lapsed. `kvorum promote` repeats its request, so that
  /// is safe.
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
    } else if (!snapshots.checkAuthCurrent()) {
      copyAuthIfChanged(); // this can be slow, so leave the fence to the next request
    } else if (requests.isRecent(now())) {
      fence.raise();
    }
  }

  /// Moves the phase from `FENCING` to `DRAINED` once the standby has everything that the fenced
  /// source has: its last revision, and every lease with its TTL. Until then, this returns early,
  /// so that the main loop can apply more events and call it again.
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
