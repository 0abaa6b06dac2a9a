package io.kvorum.mvcc.watch;

import io.kvorum.invariant.OwnerThread;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Drives the watch streams of one event loop. Each run sends newly published revisions to the
/// synced streams, then performs catch-up steps for the unsynced ones.
///
/// Confined to the event loop, except for [#wake], [#isWatched] and [#executor]. Reentrant calls
/// from a sink are queued and run afterward, so state never changes during iteration.
final class WatchLoop {
  private final Executor executor;
  private final WatchFeed feed;
  private final HistoryReads history;
  private final WatchLimits limits;
  private final SyncedWatchers synced;
  private final CatchUp catchUp;
  private final Set<WatchStream> streams = new LinkedHashSet<>();

  private final OwnerThread owner = new OwnerThread("WatchLoop");
  private final ArrayDeque<Runnable> entered = new ArrayDeque<>();
  private boolean inside;

  // Accessed from any thread.
  private final AtomicBoolean turnDue = new AtomicBoolean();
  private final AtomicInteger openStreams = new AtomicInteger();

  WatchLoop(Executor executor, WatchFeed feed, HistoryReads history, WatchLimits limits) {
    this.executor = executor;
    this.feed = feed;
    this.history = history;
    this.limits = limits;
    this.synced = new SyncedWatchers(feed.newest().head() + 1);
    this.catchUp = new CatchUp(feed, history, limits, this::resume, this::wake);
  }

  Executor executor() {
    return executor;
  }

  /// Returns whether the loop has open streams. Thread-safe.
  boolean isWatched() {
    return openStreams.get() > 0;
  }

  /// Schedules a run. Pending wakeups are coalesced. Thread-safe.
  void wake() {
    if (turnDue.compareAndSet(false, true)) {
      try {
        executor.execute(this::turn);
      } catch (RejectedExecutionException e) {
        // The event loop has shut down, along with its streams.
      }
    }
  }

  WatchStream open(WatchSink sink, WatchCounts counts) {
    owner.check();
    // Increment before reading the current revision, so that the applier sees the stream and wakes
    // this loop for any revision published afterward.
    if (openStreams.getAndIncrement() == 0) {
      synced.skipTo(newest().head() + 1);
    }
    WatchStream stream = new WatchStream(this, sink, counts);
    streams.add(stream);
    return stream;
  }

  void closed(WatchStream stream) {
    streams.remove(stream);
    openStreams.decrementAndGet();
  }

  Cohorts newCohorts(WatchStream stream) {
    return new Cohorts(stream, synced, catchUp, limits.slice().events());
  }

  /// Executes an action for `stream`, unless the stream has been closed by then.
  void enter(WatchStream stream, Runnable action) {
    enter(
        () -> {
          if (!stream.isClosed()) {
            action.run();
            if (!stream.isClosed()) {
              stream.report();
            }
          }
        });
  }

  private void enter(Runnable action) {
    owner.check();
    entered.add(action);
    if (inside) {
      return;
    }
    inside = true;
    try {
      for (Runnable next = entered.poll(); next != null; next = entered.poll()) {
        next.run();
      }
    } finally {
      inside = false;
    }
  }

  /// Dispatches a read result to the event loop.
  private void resume(Runnable result) {
    executor.execute(() -> enter(result));
  }

  private void turn() {
    turnDue.set(false);
    enter(
        () -> {
          serveSynced();
          catchUp.run(limits.turn().steps());
        });
  }

  /// Sends published revisions to the synced streams, up to the per-run budget.
  void serveSynced() {
    long head = newest().head();
    for (int served = 0; synced.position() <= head; served++) {
      if (served == limits.turn().blocks()) {
        wake();
        return;
      }
      RevisionBlock block = feed.ring().block(synced.position());
      if (block == null || block.isTooLarge()) {
        fallBehind(head + 1);
      } else {
        serve(block);
      }
    }
  }

  private void serve(RevisionBlock block) {
    for (Delivery delivery : synced.match(block)) {
      delivery.watcher().stream().cohorts().deliverLive(delivery, block);
    }
  }

  /// Called when the next revision has been evicted from the ring buffer or is only a placeholder.
  private void fallBehind(long next) {
    long position = synced.position();
    synced.skipTo(next);
    for (WatchStream stream : streams) {
      stream.cohorts().fallBehind(position);
      stream.report();
    }
  }

  WatchFeed.Published newest() {
    return feed.newest();
  }

  long storeHead() {
    return history.head();
  }

  /// Returns the last revision sent to the synced streams.
  long syncedRevision() {
    return synced.position() - 1;
  }

  /// Returns the heap size of the events buffered for streams that are not ready.
  long heldBytes() {
    return catchUp.heldBytes();
  }
}
