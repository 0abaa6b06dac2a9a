/// Implements the Watch service. [WatchService] creates a [WatchCall] per call, which connects the
/// client to a stream of the store's `WatchHub`. [WatchResponseEncoder] encodes responses, which
/// all leave through the call's `ResponseSender`. The watchers of the same large events share one
/// copy in [SharedEvents], and [LargeRevisionSource] reads those of a huge revision in chunks.
///
/// An event passes through `WatchHub` → `WatchLoop` → `SyncedWatchers` → `WatchStream` →
/// [WatchCall]. If a watcher falls behind, `PendingEventLimiter` drops its events, and
/// `CatchUpScheduler` rereads them from history.
@NullMarked
package io.kvorum.server.service.watch;

import org.jspecify.annotations.NullMarked;
