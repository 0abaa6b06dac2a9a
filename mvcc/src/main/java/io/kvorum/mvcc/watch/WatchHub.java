package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.watch.WatchFeed.Audience;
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
  private final HistoryReads history;
  private final WatchLimits limits;
  private final WatchCounts counts = new WatchCounts();
  // One per client event loop, created on first use.
  private final CopyOnWriteArrayList<WatchLoop> loops = new CopyOnWriteArrayList<>();

  /// Creates a hub for `store`, starting from its current state.
  ///
  /// @param catchUp runs history reads; store failures propagate to its uncaught exception handler
  public WatchHub(MvccStore store, WatchLimits limits, Executor catchUp, LongSupplier nanoClock) {
    this(new StoreHistory(store), store.compactedRevision(), limits, catchUp, nanoClock);
  }

  WatchHub(
      History store, long compacted, WatchLimits limits, Executor catchUp, LongSupplier nanoClock) {
    this.feed = new WatchFeed(limits.ring(), store.head(), compacted);
    this.history = new HistoryReads(store, limits.slice(), catchUp, nanoClock);
    this.limits = limits;
  }

  /// Publishes an applied batch. Must be called on the `apply` thread, after the revisions are
  /// readable in the store and before responding to the batch's requests.
  ///
  /// @param changes in revision order; watchers read any missing revisions from the store
  public void publish(List<ChangeSet> changes, long head, long compacted) {
    Audience audience = isWatched() ? Audience.SOMEBODY : Audience.NOBODY;
    feed.publish(changes, new WatchFeed.Published(head, compacted), audience);
    for (WatchLoop loop : loops) {
      if (loop.isWatched()) {
        loop.wake();
      }
    }
  }

  private boolean isWatched() {
    for (WatchLoop loop : loops) {
      if (loop.isWatched()) {
        return true;
      }
    }
    return false;
  }

  /// Opens a watch stream. Must be called on `loop`, to which the stream is then confined.
  public WatchStream open(WatchSink sink, Executor loop) {
    return loopOf(loop).open(sink, counts);
  }

  private WatchLoop loopOf(Executor executor) {
    for (WatchLoop loop : loops) {
      if (loop.executor().equals(executor)) {
        return loop;
      }
    }
    // No race: each event loop only registers its own executor.
    WatchLoop loop = new WatchLoop(executor, feed, history, limits);
    loops.add(loop);
    return loop;
  }

  public WatchCounts counts() {
    return counts;
  }

  /// Returns the heap size of the ring buffer.
  public long ringBytes() {
    return feed.ring().bytes();
  }

  /// Returns the heap size of matched but unsent events, as last observed by each event loop.
  long heldBytes() {
    long held = 0;
    for (WatchLoop loop : loops) {
      held += loop.heldBytes();
    }
    return held;
  }

  /// Stops history reads. Must be called before the store is closed. Streams close with their
  /// connections.
  @Override
  public void close() {
    history.close();
  }
}
