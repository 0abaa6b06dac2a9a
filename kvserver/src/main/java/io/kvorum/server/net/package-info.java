/// The client port: one listening socket for gRPC, HTTP/1.1 and plain HTTP/2 requests.
///
/// grpc-java offers a shared port only through internal classes. They are used in this package
/// alone, and `ClientPortContractIT` fails if an upgrade of grpc-java or Netty changes what it
/// relies on. Start reading at `ClientPort`. A new connection first passes `ConnectionAdmitter`,
/// which opens its account and installs `AccountingAllocator` and `ReadScheduler`, and then
/// `HttpProtocolNegotiator`, which detects the protocol. Then `Http1Connection` serves it, or
/// grpc-java's own handler with `Http2FrameRouter` around its listener. Both turn HTTP requests
/// into an `HttpExchange`, which may continue over a WebSocket (`WebSocketBridge`).
///
/// The event loop of a connection owns everything that belongs to it. This package does not depend
/// on keys, Raft or health: an `HttpExchange.Handler` responds to the HTTP requests.
@NullMarked
package io.kvorum.server.net;

import org.jspecify.annotations.NullMarked;
