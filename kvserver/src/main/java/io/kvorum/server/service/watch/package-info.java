/// Implements the Watch service. [WatchService] creates a [WatchCall] per call, which connects the
/// client to a stream of the store's `WatchHub`. [WatchResponseEncoder] encodes responses,
/// [LargeRevisionSender] streams the events of a large revision in chunks, and
/// `ResponseMemoryLimiter` bounds the memory buffered for slow consumers.
///
/// An event passes through `WatchHub` → `WatchLoop` → `SyncedWatchers` → `WatchStream` →
/// [WatchCall]. If a watcher falls behind, `PendingEventLimiter` drops its events, and
/// `CatchUpScheduler` rereads them from history.
@NullMarked
package io.kvorum.server.service.watch;

import org.jspecify.annotations.NullMarked;
