/// The JSON gateway, which exposes the client API over HTTP for clients without gRPC (spec/api.md
/// §6, decision 12).
///
/// [Gateway] maps a path to a method and starts a [GatewayCall], which passes through the same
/// interceptors and looks to the service like any other call. [RequestTranscoder] transcodes the
/// requests, and [GatewayResponseWriter] writes the responses with backpressure.
///
/// All per-call state is confined to the connection's event loop.
@NullMarked
package io.kvorum.server.http.gateway;

import org.jspecify.annotations.NullMarked;
