package io.kvorum.e2e.clients;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Collects the messages received on a WebSocket.
final class JsonSocket implements WebSocket.Listener {
  private static final int TIMEOUT_SECONDS = 60;

  private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
  private final StringBuilder text = new StringBuilder();

  private JsonSocket() {}

  /// Sends the messages one at a time, waiting for each response, and returns the responses one per
  /// line.
  ///
  /// @param token sent as a subprotocol, as browsers must do; omitted if empty
  static String exchange(URI uri, String token, String... messages) throws InterruptedException {
    JsonSocket responses = new JsonSocket();
    StringBuilder lines = new StringBuilder();
    try (HttpClient client = HttpClient.newHttpClient()) {
      WebSocket.Builder builder = client.newWebSocketBuilder();
      if (!token.isEmpty()) {
        var _ = builder.subprotocols("Bearer", token);
      }
      WebSocket socket = builder.buildAsync(uri, responses).join();
      lines.append(socket.getSubprotocol()).append('\n');
      for (String message : messages) {
        var _ = socket.sendText(message, true).join();
        lines.append(
            Objects.requireNonNull(
                responses.received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS), "no response"));
        lines.append('\n');
      }
      socket.abort();
    }
    return lines.toString();
  }

  @Override
  public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
    text.append(part);
    if (last) {
      received.add(text.toString());
      text.setLength(0);
    }
    socket.request(1);
    return null;
  }
}
