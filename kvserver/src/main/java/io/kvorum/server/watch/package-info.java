/// Implements the Watch service. [WatchService] creates a [WatchCall] per call, which connects the
/// client to a stream of the store's `WatchHub`. [WatchResponseEncoder] encodes responses,
/// [LargeRevisionSender] streams the events of a large revision in chunks, and
/// `ResponseMemoryLimiter` bounds the memory buffered for slow consumers.
@NullMarked
package io.kvorum.server.watch;

import org.jspecify.annotations.NullMarked;
