package io.kvorum.server.net;

import java.util.function.Supplier;

/// Responds to every request with 503 and an explanation.
///
/// A port with this handler only serves HTTP/1. It closes HTTP/2 connections, because a connected
/// gRPC client would send its calls here instead of failing over to another member. With TLS, the
/// port must prefer HTTP/1.1 in ALPN, for clients such as curl that offer both.
public record UnavailableEndpoint(Supplier<String> body) implements HttpExchange.Handler {
  @Override
  public void handle(HttpExchange exchange) {
    exchange.send(SimpleHttpResponse.text(503, body.get()));
  }
}
