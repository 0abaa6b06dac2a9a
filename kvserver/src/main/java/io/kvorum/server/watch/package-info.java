/// Serves watches. [WatchService] creates a [WatchCall] for each call, which connects the client
/// with a stream of the store's `WatchHub`. [WatchAnswers] encodes the responses.
/// [ManyEventsAnswer] sends the events of a large revision piece by piece. `ResponseMemory` limits
/// what waits for clients that read slowly.
@NullMarked
package io.kvorum.server.watch;

import org.jspecify.annotations.NullMarked;
