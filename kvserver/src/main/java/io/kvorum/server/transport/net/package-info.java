/// The connections of the client port, and HTTP on them. The package `grpc` builds on this one.
///
/// A new connection first passes through `ConnectionAdmitter`, which opens its account and installs
/// `AccountingAllocator` and `ReadScheduler`. `Http1Connection` turns its requests into an
/// `HttpExchange` each, which can be upgraded to a WebSocket (`WebSocketBridge`).
///
/// All per-connection state is confined to the connection's event loop. This package does not
/// depend on storage, Raft or health checks: HTTP requests are served by an `HttpExchange.Handler`.
@NullMarked
package io.kvorum.server.transport.net;

import org.jspecify.annotations.NullMarked;
