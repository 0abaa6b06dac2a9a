package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchFeed.Subscribers;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Manages all watches on a member.
///
/// The `apply` thread publishes revisions, at the cost of one append plus one wakeup per event loop
/// with open streams, regardless of the number of watchers. Streams are opened on, and confined to,
/// their event loops.
public final class WatchHub implements AutoCloseable {
  private final WatchFeed feed;
  private final AsyncHistoryReader history;
  private final WatchLimits limits;
  private final LongSupplier nanoClock;
  private final WatchStats stats = new WatchStats();
  // One per client event loop, created on first use.
  private final CopyOnWriteArrayList<WatchLoop> loops = new CopyOnWriteArrayList<>();

  /// Creates a hub for `store`, starting from its current state.
  ///
  /// @param catchUpExecutor runs history reads; store failures propagate to its uncaught exception
  ///   handler
  public WatchHub(
      MvccStore store, WatchLimits limits, Executor catchUpExecutor, LongSupplier nanoClock) {
    this(
        new MvccHistorySource(store),
        store.compactedRevision(),
        limits,
        catchUpExecutor,
        nanoClock);
  }

  WatchHub(
      HistorySource store,
      long compactedRevision,
      WatchLimits limits,
      Executor catchUpExecutor,
      LongSupplier nanoClock) {
    this.feed = new WatchFeed(limits.ring(), store.currentRevision(), compactedRevision);
    this.history = new AsyncHistoryReader(store, limits.slice(), catchUpExecutor, nanoClock);
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Publishes an applied batch. Must be called on the `apply` thread, after the revisions are
  /// readable in the store and before responding to the batch's requests.
  ///
  /// @param changes in revision order; watchers read any missing revisions from the store
  public void publish(List<ChangeSet> changes, long currentRevision, long compactedRevision) {
    Subscribers subscribers = hasStreams() ? Subscribers.PRESENT : Subscribers.NONE;
    feed.publish(
        changes, new WatchFeed.PublishedState(currentRevision, compactedRevision), subscribers);
    long neededRevision = currentRevision;
    for (WatchLoop loop : loops) {
      if (loop.hasStreams()) {
        loop.wakeup();
        neededRevision = Math.min(neededRevision, loop.neededRevision());
      }
    }
    feed.ring().releaseBelow(neededRevision);
  }

  /// Returns whether any watch stream is open. If not, [#publish] does not need the changes.
  public boolean hasStreams() {
    for (WatchLoop loop : loops) {
      if (loop.hasStreams()) {
        return true;
      }
    }
    return false;
  }

  /// Opens a watch stream. Must be called on `loop`, to which the stream is then confined.
  public WatchStream open(WatchSink sink, Executor loop) {
    return loopFor(loop).open(sink, stats);
  }

  private WatchLoop loopFor(Executor executor) {
    for (WatchLoop loop : loops) {
      if (loop.executor().equals(executor)) {
        return loop;
      }
    }
    // No race: each event loop only registers its own executor.
    WatchLoop loop = new WatchLoop(executor, feed, history, limits, nanoClock);
    loops.add(loop);
    return loop;
  }

  /// Returns how long events have been waiting for the busiest event loop. This excludes waits for
  /// a client to read, for history, and behind other streams of the same tenant. Thread-safe.
  public long dispatchDelayNanos() {
    long delayNanos = 0;
    for (WatchLoop loop : loops) {
      delayNanos = Math.max(delayNanos, loop.delayNanos());
    }
    return delayNanos;
  }

  public WatchStats stats() {
    return stats;
  }

  /// Returns the heap size of the ring buffer.
  public long ringBytes() {
    return feed.ring().bytes();
  }

  /// Returns the heap size of matched but unsent events, as last observed by each event loop.
  long pendingBytes() {
    long total = 0;
    for (WatchLoop loop : loops) {
      total += loop.pendingBytes();
    }
    return total;
  }

  /// Stops history reads. Must be called before the store is closed. Streams close with their
  /// connections.
  @Override
  public void close() {
    history.close();
  }
}
