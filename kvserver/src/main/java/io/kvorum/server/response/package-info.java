/// The one way out for every response that is not small (decision 13).
///
/// gRPC accepts only whole messages, and buffers whatever its client has not read. A service
/// therefore describes a large response, or a stream of them, as a [ResponseSource]. The call's
/// [ResponseSender] pulls one [Piece] after another from it, as fast as the client reads, and
/// writes them to the [ResponseStream] of the call's transport.
///
/// ```
/// ResponseSource ──Piece──▶ ResponseSender ──▶ ResponseStream: HTTP/2, the gateway, or in process
///        ▲                       │    ▲                │
///        └───────read────────────┘    └────written─────┘
/// ```
///
/// This package knows neither the store nor the protocols.
@NullMarked
package io.kvorum.server.response;

import org.jspecify.annotations.NullMarked;
