/// Implements the Watch service. [WatchService] creates a [WatchCall] per call, which connects the
/// client to a stream of the store's `WatchHub`. [WatchResponseEncoder] encodes responses, which
/// all leave through the call's `ResponseSender`. [EventSource] sends large batches of events piece
/// by piece, from a position.
///
/// An event passes through `WatchHub` → `WatchLoop` → `SyncedWatchers` → `WatchStream` →
/// [WatchCall]. If a watcher falls behind, `PendingEventLimiter` drops its events, and
/// `CatchUpScheduler` rereads them from history.
@NullMarked
package io.kvorum.server.service.watch;

import org.jspecify.annotations.NullMarked;
