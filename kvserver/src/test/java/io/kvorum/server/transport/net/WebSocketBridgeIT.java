package io.kvorum.server.transport.net;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests HTTP exchanges over WebSockets.
class WebSocketBridgeIT {
  private static final long TIMEOUT_SECONDS = 20;
  private static final String HANDSHAKE =
      "GET /socket HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: websocket"
          + "\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

  private final HttpEcho echo = new HttpEcho();
  private final HttpClient client = HttpClient.newHttpClient();
  private final Messages messages = new Messages();
  private TestPort port;

  /// Records what the client receives: message text, `pong`, and `closed` with the status code.
  private static final class Messages implements WebSocket.Listener {
    private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
    private final StringBuilder text = new StringBuilder();

    String next() throws InterruptedException {
      return Objects.requireNonNull(received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS), "no message");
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

    @Override
    public @Nullable CompletionStage<?> onPong(WebSocket socket, ByteBuffer message) {
      received.add("pong");
      socket.request(1);
      return null;
    }

    @Override
    public @Nullable CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
      received.add("closed " + code);
      return null;
    }
  }

  @BeforeEach
  void open() throws Exception {
    port = new TestPort(TestPort.LIMITS, echo);
  }

  @AfterEach
  void close() {
    client.shutdownNow();
    port.close();
  }

  private WebSocket connect(String path) {
    return client
        .newWebSocketBuilder()
        .subprotocols("Bearer", "secret")
        .buildAsync(URI.create("ws://127.0.0.1:" + port.address().getPort() + path), messages)
        .join();
  }

  @Test
  void lines_sentInAnyNumberOfMessages_areEchoedOnePerMessage() throws Exception {
    WebSocket socket = connect("/socket");
    assertThat(socket.getSubprotocol()).isEqualTo("Bearer");

    var _ = socket.sendText("one\ntw", true).join();
    assertThat(messages.next()).isEqualTo("one");
    var _ = socket.sendPing(ByteBuffer.allocate(3)).join();
    assertThat(messages.next()).isEqualTo("pong");
    var _ = socket.sendText("", false).join();
    var _ = socket.sendText("o\n", true).join();

    assertThat(messages.next()).isEqualTo("two");
  }

  @Test
  void client_closesSocket_closeIsAcknowledgedAndExchangeIsCanceled() throws Exception {
    WebSocket socket = connect("/socket");

    var _ = socket.sendClose(WebSocket.NORMAL_CLOSURE, "").join();

    assertThat(messages.next()).isEqualTo("closed 1000");
    assertThat(echo.cancelled.get(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isEqualTo("/socket");
  }

  @Test
  void response_complete_closesTheSocket() throws Exception {
    var _ = connect("/hello");

    assertThat(messages.next()).isEqualTo("hello");
    assertThat(messages.next()).isEqualTo("closed 1000");
  }

  @Test
  void handshake_invalid_isHandledAsRegularRequest() throws Exception {
    String older =
        port.exchange(HANDSHAKE + "Sec-WebSocket-Version: 8\r\n\r\nGET /a HTTP/1.0\r\n\r\n");
    String withoutKey =
        port.exchange(
            "GET /socket HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: Upgrade"
                + "\r\nSec-WebSocket-Version: 13\r\n\r\nGET /a HTTP/1.0\r\n\r\n");

    assertThat(older).startsWith("HTTP/1.1 400 ").contains("no WebSocket").endsWith("ok\n");
    assertThat(withoutKey).startsWith("HTTP/1.1 400 ").contains("no WebSocket").endsWith("ok\n");
  }

  /// Clients must mask their frames (RFC 6455 §5.1).
  @Test
  void client_sendsInvalidFrame_getsCloseFrameAndIsDisconnected() throws Exception {
    try (Socket socket = port.connect()) {
      InputStream in = socket.getInputStream();
      socket
          .getOutputStream()
          .write((HANDSHAKE + "Sec-WebSocket-Version: 13\r\n\r\n").getBytes(ISO_8859_1));
      StringBuilder head = new StringBuilder();
      while (!head.toString().endsWith("\r\n\r\n")) {
        head.append((char) in.read());
      }
      assertThat(head).startsWith("HTTP/1.1 101 ");

      socket.getOutputStream().write(new byte[] {(byte) 0x81, 1, 'a'});

      assertThat(in.read()).isEqualTo(0x88); // the server closes
      var _ = in.readAllBytes();
    }
    assertThat(echo.cancelled.get(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isEqualTo("/socket");
  }
}
