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
///    ▲            └────────many events──▶ wait for memory ──▶ stream ──┤
///    └───────────────a watcher still has undelivered events────────────┴─▶ next revision
/// ```
///
/// One sizing pass serves all waiting groups. A group stays at the revision until all its watchers
/// have received their events, which each watcher tracks through its own next revision.
final class LargeRevisionHandler {
  private static final long NO_REVISION = 0;

  /// A sink has one chunk that it is writing, and the next one.
  private static final int CHUNKS_PER_DELIVERY = 2;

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

  private void deliver(WatcherGroup group, Result.Streamed sizingResult) {
    long chunkBytes = limits.chunkBytes() + sizingResult.maxEventBytes();
    long chunks = Math.min(CHUNKS_PER_DELIVERY, sizingResult.eventCount());
    Optional<Runnable> releaseChunks = group.stream().tryReserve(chunks * chunkBytes);
    if (releaseChunks.isEmpty()) {
      return; // the group is scheduled again when its stream is ready
    }
    group.state(State.READING);
    history.open(
        sizingResult,
        limits.chunkBytes(),
        loop,
        result -> onOpened(group, sizingResult, result, releaseChunks.get()),
        releaseChunks.get());
  }

  private void onOpened(
      WatcherGroup group,
      Result.Streamed match,
      AsyncHistoryReader.OpenResult result,
      Runnable releaseChunks) {
    Watcher watcher = match.watcher();
    WatchStream stream = group.stream();
    switch (result) {
      case AsyncHistoryReader.OpenResult.Opened(ChunkedEventReader events) -> {
        if (watcher.group() == group) {
          stream.deliver(watcher, events);
        } else {
          events.close();
        }
      }
      case AsyncHistoryReader.OpenResult.SizeOutdated() -> {
        releaseChunks.run();
        watcher.omitPrevKvsAt(match.revision());
      }
      case AsyncHistoryReader.OpenResult.Compacted(long compactedRevision) -> {
        releaseChunks.run();
        if (group.state() == State.READING) {
          catchUpScheduler.onCompacted(group, compactedRevision);
        }
      }
    }
    stream.release();
    resume(group);
  }

  private void resume(WatcherGroup group) {
    if (group.state() == State.READING) {
      group.state(State.IDLE);
      catchUpScheduler.schedule(group);
    }
  }
}
