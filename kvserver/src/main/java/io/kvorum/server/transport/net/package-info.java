/// The client port: one listening socket for gRPC, HTTP/1.1 and plain HTTP/2 requests.
///
/// grpc-java supports port sharing only through internal classes. Their use is confined to this
/// package, and `ClientPortContractIT` fails if a grpc-java or Netty upgrade changes the behavior
/// it relies on. Start at `ClientPort`. A new connection first passes through `ConnectionAdmitter`,
/// which opens its account and installs `AccountingAllocator` and `ReadScheduler`, and then through
/// `HttpProtocolNegotiator`, which detects the protocol. It is then served by `Http1Connection`, or
/// by grpc-java's handler with its frame listener wrapped in `Http2FrameRouter`. Both turn HTTP
/// requests into an `HttpExchange`, which can be upgraded to a WebSocket (`WebSocketBridge`).
///
/// All per-connection state is confined to the connection's event loop. This package does not
/// depend on storage, Raft or health checks: HTTP requests are served by an `HttpExchange.Handler`.
@NullMarked
package io.kvorum.server.transport.net;

import org.jspecify.annotations.NullMarked;
