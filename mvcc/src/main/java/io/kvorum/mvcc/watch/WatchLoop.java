package io.kvorum.mvcc.watch;

import io.kvorum.common.OwnerThread;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Drives the watch streams of one event loop. Each run sends newly published revisions to the
/// synced streams, then performs catch-up steps for the unsynced ones, and finally reports progress
/// to those that have just requested it.
///
/// Confined to the event loop, except for [#wakeup], [#hasStreams], [#delayNanos] and [#executor].
/// Reentrant calls from a sink are queued and run afterward, so state never changes during
/// iteration.
final class WatchLoop {
  private static final long NOT_SCHEDULED = Long.MIN_VALUE;

  private final Executor executor;
  private final WatchFeed feed;
  private final AsyncHistoryReader history;
  private final WatchLimits limits;
  private final LongSupplier nanoClock;
  private final TenantShares shares;
  private final SyncedWatchers syncedWatchers;
  private final CatchUpScheduler catchUpScheduler;
  private final EagerProgress eagerProgress;
  private final Set<WatchStream> streams = new LinkedHashSet<>();

  /// The number of open [EventCursor]s, by their first revision.
  private final NavigableMap<Long, Integer> cursors = new TreeMap<>();

  private final OwnerThread owner = new OwnerThread("WatchLoop");
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private boolean draining;
  private long sentBytes; // up to the end of the last run
  private long carriedOverNanos; // the age of the work that the last run left undone

  // May be accessed from any thread.
  private final AtomicLong scheduledNanos = new AtomicLong(NOT_SCHEDULED);
  private final AtomicInteger openStreams = new AtomicInteger();
  private volatile long neededRevision;
  private final DispatchDelay delay;

  WatchLoop(
      Executor executor,
      WatchFeed feed,
      AsyncHistoryReader history,
      WatchLimits limits,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.delay = new DispatchDelay(nanoClock.getAsLong());
    this.eagerProgress = new EagerProgress(nanoClock.getAsLong());
    this.shares = new TenantShares(limits.runBudget().shareBytes());
    this.executor = executor;
    this.feed = feed;
    this.history = history;
    this.limits = limits;
    this.syncedWatchers = new SyncedWatchers(feed.latest().currentRevision() + 1);
    this.catchUpScheduler =
        new CatchUpScheduler(
            feed, history, limits, this::dispatch, this::wakeup, this::syncedRevision, nanoClock);
  }

  Executor executor() {
    return executor;
  }

  /// Returns whether the loop has open streams. Thread-safe.
  boolean hasStreams() {
    return openStreams.get() > 0;
  }

  /// Schedules a run. Pending wakeups are coalesced. Thread-safe.
  void wakeup() {
    if (scheduledNanos.compareAndSet(NOT_SCHEDULED, nanoClock.getAsLong())) {
      try {
        executor.execute(this::run);
      } catch (RejectedExecutionException e) {
        // The event loop has shut down, along with its streams.
      }
    }
  }

  WatchStream open(WatchSink sink, WatchStats stats) {
    owner.check();
    // Increment before reading the current revision, so that the applier sees the stream and wakes
    // this loop for any revision published afterward.
    if (openStreams.getAndIncrement() == 0) {
      syncedWatchers.skipTo(latest().currentRevision() + 1);
    }
    WatchStream stream = new WatchStream(this, sink, stats);
    streams.add(stream);
    return stream;
  }

  void onStreamClosed(WatchStream stream) {
    streams.remove(stream);
    eagerProgress.remove(stream);
    openStreams.decrementAndGet();
  }

  void onProgressRequest(WatchStream stream) {
    eagerProgress.onRequest(stream, nanoClock.getAsLong());
  }

  StreamWatcherGroups newWatcherGroups(WatchStream stream) {
    return new StreamWatcherGroups(
        stream, syncedWatchers, catchUpScheduler, limits.slice().maxEvents());
  }

  /// Executes an action for `stream`, unless the stream has been closed by then.
  void execute(WatchStream stream, Runnable action) {
    execute(() -> {
      if (!stream.isClosed()) {
        action.run();
        if (!stream.isClosed()) {
          stream.updateStats();
        }
      }
    });
  }

  private void execute(Runnable action) {
    owner.check();
    tasks.add(action);
    if (draining) {
      return;
    }
    draining = true;
    try {
      for (Runnable next = tasks.poll(); next != null; next = tasks.poll()) {
        next.run();
      }
    } finally {
      draining = false;
    }
  }

  /// Executes an action after the tasks that the event loop has queued.
  void executeLater(Runnable action) {
    try {
      dispatch(action);
    } catch (RejectedExecutionException e) {
      // The event loop has shut down, along with its streams.
    }
  }

  /// Dispatches a read result to the event loop.
  private void dispatch(Runnable result) {
    executor.execute(() -> execute(result));
  }

  private void run() {
    long sinceNanos = scheduledNanos.getAndSet(NOT_SCHEDULED) - carriedOverNanos;
    execute(() -> {
      long published = latest().currentRevision();
      shares.reset();
      notifySyncedWatchers();
      catchUpScheduler.run(limits.runBudget().maxSteps(), shares);
      shares.reset(); // for progress requests, which send events between runs
      long needed = catchUpScheduler.neededRevision().orElse(syncedWatchers.position());
      neededRevision = cursors.isEmpty() ? needed : Math.min(needed, cursors.firstKey());
      long nowNanos = nanoClock.getAsLong();
      eagerProgress.run(nowNanos);
      carriedOverNanos =
          syncedRevision() < published
              ? nowNanos - sinceNanos
              : catchUpScheduler.waitNanos(nowNanos);
      if (shares.totalBytes() > sentBytes) {
        sentBytes = shares.totalBytes();
        delay.onSent(sinceNanos);
        // This runs after the tasks in which the transport flushes.
        executor.execute(() -> delay.onFlushed(sinceNanos, nanoClock.getAsLong()));
      }
    });
  }

  /// See [DispatchDelay].
  long delayNanos() {
    return delay.nanos(nanoClock.getAsLong());
  }

  /// Returns the first revision that the ring buffer should keep for this loop. Thread-safe.
  long neededRevision() {
    return neededRevision;
  }

  /// Has the ring buffer keep the revisions from this one on, as far as its size allows, until the
  /// matching [#releaseInRing].
  void keepInRing(long revision) {
    cursors.merge(revision, 1, Integer::sum);
  }

  void releaseInRing(long revision) {
    cursors.computeIfPresent(revision, (key, count) -> count == 1 ? null : count - 1);
  }

  /// Thread-safe.
  WatchRing ring() {
    return feed.ring();
  }

  /// Thread-safe.
  HistorySource historySource() {
    return history.source();
  }

  TenantShares shares() {
    return shares;
  }

  /// Sends published revisions to the synced streams, up to the per-run budget.
  void notifySyncedWatchers() {
    long currentRevision = latest().currentRevision();
    for (int delivered = 0; syncedWatchers.position() <= currentRevision; delivered++) {
      if (delivered == limits.runBudget().maxBlocks()) {
        wakeup();
        return;
      }
      RevisionBlock block = feed.ring().block(syncedWatchers.position());
      if (block == null || block.isPlaceholder()) {
        markAllUnsynced(currentRevision + 1);
      } else {
        deliver(block);
      }
    }
  }

  private void deliver(RevisionBlock block) {
    for (WatchEventBatch batch : syncedWatchers.match(block, shares)) {
      batch.watcher().stream().groups().deliverLive(batch, block);
    }
  }

  /// Called when the next revision has been evicted from the ring buffer or is only a placeholder.
  private void markAllUnsynced(long next) {
    long position = syncedWatchers.position();
    syncedWatchers.skipTo(next);
    for (WatchStream stream : streams) {
      stream.groups().markUnsynced(position);
    }
  }

  WatchFeed.PublishedState latest() {
    return feed.latest();
  }

  long storeRevision() {
    return history.currentRevision();
  }

  /// Returns the last revision sent to the synced streams.
  long syncedRevision() {
    return syncedWatchers.position() - 1;
  }

  /// Returns the heap size of the events buffered for streams that are not ready.
  long pendingBytes() {
    return catchUpScheduler.pendingBytes();
  }
}
