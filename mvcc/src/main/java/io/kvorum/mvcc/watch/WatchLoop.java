package io.kvorum.mvcc.watch;

import io.kvorum.invariant.OwnerThread;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// The watch streams of one event loop. Each turn first sends the revisions that were published
/// since the last turn to the synced streams, and then takes some steps for streams that are
/// behind.
///
/// Owned by the event loop, except [#wake], [#isWatched] and [#executor]. If a sink makes a call
/// while it is being served, the call is executed afterwards, so that state never changes during an
/// iteration.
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

  // Any thread.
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

  /// Whether the loop has streams. Any thread.
  boolean isWatched() {
    return openStreams.get() > 0;
  }

  /// Asks for a turn. Several calls before the turn lead to one turn. Any thread.
  void wake() {
    if (turnDue.compareAndSet(false, true)) {
      try {
        executor.execute(this::turn);
      } catch (RejectedExecutionException e) {
        // The event loop has ended, and its streams with it.
      }
    }
  }

  WatchStream open(WatchSink sink, WatchCounts counts) {
    owner.check();
    // Counted before the head is read. If a revision is published after that, the applier sees that
    // this loop has streams, and wakes it.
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

  /// Executes an action of `stream`, unless the stream is closed by then.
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

  /// Passes the result of a read to the event loop.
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

  /// Sends published revisions to the synced streams, up to the limit of a turn.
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

  /// The ring has evicted a revision before this loop got to it, or contains only its mark.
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

  /// Everything up to this revision was sent to the synced streams.
  long syncedRevision() {
    return synced.position() - 1;
  }

  /// Heap of the events that are kept for streams that are not ready.
  long heldBytes() {
    return catchUp.heldBytes();
  }
}
