/// The watch implementation, in which each watcher is a cursor into history.
///
/// The applier publishes each revision once, as an encoded [io.kvorum.mvcc.watch.RevisionBlock], to
/// the [io.kvorum.mvcc.watch.WatchRing]. Each client event loop owns the streams on its connections
/// (`WatchLoop`). It serves *synced* streams, which are fully caught up, from the ring buffer, with
/// a single index lookup per event (`SyncedWatchers`).
///
/// A stream under backpressure, or whose tenant has had its share, stops advancing, and its
/// watchers become *unsynced*. They catch up from the ring buffer or from history slices loaded by
/// worker threads (`CatchUpScheduler`, `AsyncHistoryReader`). A slow watcher therefore costs little
/// more than its position, never blocks a writer and never misses an event. Revisions too large to
/// buffer are streamed from history (`LargeRevisionHandler`).
///
/// A stream that requests progress repeatedly is also told of the revisions that do not concern it
/// (`EagerProgress`).
///
/// The `apply` thread writes to the ring buffer, all stream state is confined to the stream's event
/// loop, and history readers own no state. Only `WatchHub`, `AsyncHistoryReader`, `EventCursor` and
/// the `WatchLoop` wakeup involve multiple threads; the rest is single-threaded and free of
/// randomness and I/O. The package depends only on [io.kvorum.mvcc]. Start with
/// [io.kvorum.mvcc.watch.WatchHub].
@NullMarked
package io.kvorum.mvcc.watch;

import org.jspecify.annotations.NullMarked;
