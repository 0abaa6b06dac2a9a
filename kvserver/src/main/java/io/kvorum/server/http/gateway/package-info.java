/// The JSON gateway, which exposes the client API over HTTP for clients without gRPC (spec/api.md
/// §6, decision 12).
///
/// [Gateway] maps a path to a method and starts a [GatewayCall], which passes through the same
/// interceptors and looks to the service like any other call. [RequestTranscoder] transcodes the
/// requests, and [GatewayResponseWriter] writes the responses with backpressure.
///
/// All per-call state is confined to the connection's event loop.
///
/// Each message of a stream is one HTTP/1.1 chunk, because clients such as OpenStack's etcd3gw
/// parse every chunk as a document. A chunk starts with its size, so a large message is converted
/// twice, first to count its bytes. If only an upper bound is known, the chunk is padded with
/// spaces.
@NullMarked
package io.kvorum.server.http.gateway;

import org.jspecify.annotations.NullMarked;
