package io.kvorum.server.transport.net;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// A test handler whose behavior depends on the path:
///
/// ```
/// /size    responds with the body length
/// /lines   echoes each line of the body as it arrives
/// /flood   sends bytes while the exchange is writable
/// /stream  starts a response and sends nothing
/// /wait    neither reads nor responds
/// /socket  like /lines, over a WebSocket
/// /hello   sends a greeting over a WebSocket
/// others   responds with 200, ignoring the body
/// ```
public final class HttpEcho implements HttpExchange.Handler {
  private static final ByteString CHUNK = ByteString.copyFrom(new byte[10_000]);

  /// The latest `/wait` exchange.
  final CompletableFuture<HttpExchange> waiting = new CompletableFuture<>();

  /// Completes when an exchange closes before its response is complete.
  final CompletableFuture<String> cancelled = new CompletableFuture<>();

  /// Bytes that `/flood` has sent.
  final AtomicLong flooded = new AtomicLong();

  @Override
  public void handle(HttpExchange exchange) {
    exchange.onCancel(() -> cancelled.complete(exchange.request().path()));
    switch (exchange.request().path()) {
      case "/size" ->
          exchange
              .body()
              .read(bytes -> {
                if (exchange.body().isComplete()) {
                  exchange.send(SimpleHttpResponse.text(200, bytes.remaining() + " bytes;"));
                }
              });
      case "/lines" -> echoLines(exchange);
      case "/flood" -> {
        exchange.begin(200, List.of());
        exchange.onReady(() -> flood(exchange));
        flood(exchange);
      }
      case "/stream" -> exchange.begin(200, List.of());
      case "/wait" -> waiting.complete(exchange);
      case "/socket", "/hello" -> {
        if (!exchange.upgradeToWebSocket("Bearer")) {
          exchange.send(SimpleHttpResponse.text(400, "no WebSocket\n"));
        } else if (exchange.request().path().equals("/socket")) {
          echoLines(exchange);
        } else {
          exchange.send(SimpleHttpResponse.text(200, "hello"));
        }
      }
      default -> exchange.send(SimpleHttpResponse.text(200, "ok\n"));
    }
  }

  private static void echoLines(HttpExchange exchange) {
    exchange.begin(200, List.of());
    exchange.body().read(bytes -> nextLine(exchange, bytes));
  }

  private static void nextLine(HttpExchange exchange, ByteBuffer bytes) {
    for (int i = 0; i < bytes.limit(); i++) {
      if (bytes.get(i) == '\n') {
        exchange.write(ByteString.copyFrom(bytes, i + 1));
        exchange.body().read(more -> nextLine(exchange, more));
        return;
      }
    }
    if (exchange.body().isComplete()) {
      exchange.end();
    }
  }

  private void flood(HttpExchange exchange) {
    while (exchange.isReady()) {
      exchange.write(CHUNK);
      flooded.addAndGet(CHUNK.size());
    }
  }
}
