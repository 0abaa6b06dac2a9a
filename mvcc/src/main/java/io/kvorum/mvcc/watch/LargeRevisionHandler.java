package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.watch.SizingPass.Result;
import io.kvorum.mvcc.watch.WatcherGroup.State;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.concurrent.Executor;

/// Advances an event loop's watcher groups past revisions that are too large to buffer.
///
/// ```
/// arrive ──▶ sizing pass ──few events───▶ buffer and send normally ────┐
///    ▲            └────────many events──▶ send from an EventCursor ────┤
///    └───────────────a watcher still has undelivered events────────────┴─▶ next revision
/// ```
///
/// One sizing pass serves all waiting groups. A group stays at the revision until all its watchers
/// have received their events, which each watcher tracks through its own next revision.
final class LargeRevisionHandler {
  private static final long NO_REVISION = 0;

  private final AsyncHistoryReader history;
  private final WatchLimits.LargeRevision limits;
  private final Executor loop;
  private final CatchUpScheduler catchUpScheduler;
  private final SequencedSet<WatcherGroup> sizingQueue = new LinkedHashSet<>();
  private boolean sizingInProgress;
  private long lastLargeRevision = NO_REVISION;

  /// @param catchUpScheduler advances the groups and calls [#startSizingPass()] at the end of each
  ///   run
  LargeRevisionHandler(
      AsyncHistoryReader history,
      WatchLimits.LargeRevision limits,
      Executor loop,
      CatchUpScheduler catchUpScheduler) {
    this.history = history;
    this.limits = limits;
    this.loop = loop;
    this.catchUpScheduler = catchUpScheduler;
  }

  /// Returns whether `revision` is known to be too large. Only the most recent such revision is
  /// cached, since most groups reach the same one.
  boolean isKnownLarge(long revision) {
    return revision == lastLargeRevision;
  }

  /// Advances `group` by one step. It must be positioned at a large revision and have no pending
  /// events.
  void advance(WatcherGroup group) {
    lastLargeRevision = group.position();
    List<Watcher> pending = group.watchersAtPosition();
    if (pending.isEmpty()) {
      group.skipTo(group.position() + 1);
      catchUpScheduler.schedule(group);
      return;
    }
    for (Watcher watcher : pending) {
      Optional<Result.Streamed> streamed = watcher.streamedMatchAt(group.position());
      if (streamed.isPresent()) {
        deliver(group, streamed.get());
        return;
      }
    }
    group.state(State.READING);
    sizingQueue.add(group);
    catchUpScheduler.requestRun();
  }

  /// Starts a sizing pass for all groups waiting at the same revision, unless one is in progress.
  void startSizingPass() {
    if (sizingInProgress) {
      return;
    }
    sizingQueue.removeIf(group -> group.state() == State.REMOVED);
    if (sizingQueue.isEmpty()) {
      return;
    }
    sizingInProgress = true;
    SizingPass pass = new SizingPass(sizingQueue.getFirst().position(), limits);
    List<WatcherGroup> groups = new ArrayList<>();
    for (WatcherGroup group : sizingQueue) {
      if (group.position() == pass.revision()) {
        groups.add(group);
        group.watchersAtPosition().forEach(pass::add);
      }
    }
    groups.forEach(sizingQueue::remove);
    history.runSizingPass(
        pass, loop, compactRevision -> onSizingComplete(pass, groups, compactRevision));
  }

  private void onSizingComplete(
      SizingPass pass, List<WatcherGroup> groups, OptionalLong compactRevision) {
    sizingInProgress = false;
    if (compactRevision.isEmpty()) {
      pass.forEach((watcher, sizingResult) -> applyResult(pass.revision(), watcher, sizingResult));
    }
    for (WatcherGroup group : groups) {
      if (group.state() == State.READING) {
        compactRevision.ifPresent(
            compactedRevision -> catchUpScheduler.onCompacted(group, compactedRevision));
      }
      resume(group);
    }
    catchUpScheduler.requestRun();
  }

  private static void applyResult(long revision, Watcher watcher, Result sizingResult) {
    WatcherGroup group = watcher.group();
    if (group == null || group.position() != revision || watcher.minRevision() > revision) {
      return;
    }
    switch (sizingResult) {
      case Result.NoEvents() -> watcher.advanceMinRevision(revision + 1);
      case Result.Buffered(WatchEventBatch batch, long heapBytes) ->
          group.enqueueAtPosition(batch, heapBytes);
      case Result.Streamed streamed -> watcher.setStreamedMatch(streamed);
      case Result.Deferred() -> {}
    }
  }

  /// The store can have dropped the events, or the previous key-values that were counted, since the
  /// sizing pass.
  private void deliver(WatcherGroup group, Result.Streamed match) {
    Watcher watcher = match.watcher();
    long retainedRevision = history.source().retainedRevision();
    if (match.revision() < retainedRevision) {
      catchUpScheduler.onCompacted(group, retainedRevision);
    } else if (match.revision() == retainedRevision
        && watcher.recipientAt(match.revision()).withPrevKv()) {
      watcher.omitPrevKvsAt(match.revision());
    } else {
      group.stream().deliver(match);
    }
    catchUpScheduler.schedule(group);
  }

  private void resume(WatcherGroup group) {
    if (group.state() == State.READING) {
      group.state(State.IDLE);
      catchUpScheduler.schedule(group);
    }
  }
}
