package io.kvorum.server.transport.net;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests request bodies and streamed responses over HTTP/1.1 and HTTP/2.
class HttpExchangeIT {
  private static final long TIMEOUT_SECONDS = 20;
  private static final int MAX_BODY_BYTES = TestPort.LIMITS.maxMessageBytes();

  /// Exceeds the socket buffers of both ends of a connection.
  private static final long MAX_SOCKET_BUFFER_BYTES = 64 << 20;

  /// Event loop iterations without progress after which a transfer counts as stalled.
  private static final int IDLE_ITERATIONS = 20;

  private final HttpEcho echo = new HttpEcho();
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private TestPort port;

  @BeforeEach
  void open() throws Exception {
    port = new TestPort(TestPort.LIMITS, echo);
  }

  /// Makes the port wait for all outstanding responses on close.
  private void useLongGracePeriod() throws Exception {
    port.close();
    port = new TestPort(TestPort.withGrace(Duration.ofHours(1)), echo);
  }

  @AfterEach
  void close() {
    client.shutdownNow();
    port.close();
  }

  private static BodyPublisher chunked(byte[] body) {
    return BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body));
  }

  private HttpResponse<String> post(String path, BodyPublisher body) throws Exception {
    return client.send(request(path, body).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path, BodyPublisher body) {
    URI uri = URI.create("http://127.0.0.1:" + port.address().getPort() + path);
    return HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(TIMEOUT_SECONDS)).POST(body);
  }

  private static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
  }

  /// Reads up to `end`, failing if it never arrives.
  private static String readUntil(Socket socket, String end) throws IOException {
    StringBuilder text = new StringBuilder();
    while (text.length() < end.length() || text.indexOf(end, text.length() - end.length()) < 0) {
      int next = socket.getInputStream().read();
      if (next < 0) {
        throw new EOFException(text.toString());
      }
      text.append((char) next);
    }
    return text.toString();
  }

  /// Waits until `/flood` has sent `minBytes` bytes and then stalled. Returns the total sent.
  private long awaitFloodStalled(long minBytes) throws IOException {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (echo.flooded.get() < minBytes && System.nanoTime() - deadlineNanos < 0) {
      port.awaitLoop();
    }
    long seen = 0;
    for (int rounds = 0; rounds < IDLE_ITERATIONS && seen < MAX_SOCKET_BUFFER_BYTES; rounds++) {
      port.awaitLoop();
      long now = echo.flooded.get();
      rounds = now == seen ? rounds : 0;
      seen = now;
    }
    return seen;
  }

  private static <T> T await(CompletableFuture<T> result) throws Exception {
    return result.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 17, 100_000, 2 << 20})
  void http1Body_withinLimit_isReadInFull(int bytes) throws Exception {
    byte[] body = new byte[bytes];

    assertThat(post("/size", BodyPublishers.ofByteArray(body)).body()).isEqualTo(bytes + " bytes;");
    assertThat(post("/size", chunked(body)).body()).isEqualTo(bytes + " bytes;");
  }

  @Test
  void http2Body_largerThanWindow_isReadInFull() throws Exception {
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface()) {
      http2.request(1, "POST", "/size", "application/json", 0);
      http2.sendBody(1, MAX_BODY_BYTES);

      assertThat(http2.readResponse(1).body()).isEqualTo(MAX_BODY_BYTES + " bytes;");
    }
  }

  /// The response is sent before the body arrives, so none of the body is buffered.
  @Test
  void http1Body_contentLengthTooLarge_isRejectedUpFront() throws Exception {
    String response =
        port.exchange(
            "POST /size HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\n"
                .formatted(MAX_BODY_BYTES + 1));

    assertThat(response)
        .startsWith("HTTP/1.1 413 Request Entity Too Large\r\n")
        .contains("connection: close\r\n")
        .endsWith("\r\n\r\nrequest body is limited to 2097152 bytes\n");
    assertThat(await(echo.cancelled)).isEqualTo("/size");
  }

  @Test
  void http1Body_exceedsLimit_isRejected() throws Exception {
    assertThat(post("/size", chunked(new byte[MAX_BODY_BYTES + 10_000])).statusCode())
        .isEqualTo(413);
  }

  @Test
  void http2Body_exceedsLimit_isRejectedAndConnectionStaysOpen() throws Exception {
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface()) {
      http2.request(1, "POST", "/size", "application/json", 0);
      http2.sendPartialBody(1, MAX_BODY_BYTES + 10_000);

      assertThat(http2.readResponse(1).headers().status()).hasToString("413");
      http2.request(3, "GET", "/after", "", RawHttp2.END_STREAM);
      assertThat(http2.readResponse(3).body()).isEqualTo("ok\n");
    }
  }

  @Test
  void expectContinue_bodyIsRead_sends100Continue() throws Exception {
    var request = request("/size", BodyPublishers.ofByteArray(new byte[17])).expectContinue(true);

    assertThat(client.send(request.build(), HttpResponse.BodyHandlers.ofString()).body())
        .isEqualTo("17 bytes;");
  }

  /// The server cannot know whether the client will still send the body, so it closes the
  /// connection.
  @Test
  void expectContinue_bodyIsNotRead_sendsOnlyFinalResponse() throws Exception {
    String response =
        port.exchange(
            "POST /other HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");

    assertThat(response).startsWith("HTTP/1.1 200 OK\r\n").contains("connection: close\r\n");
  }

  @Test
  void http2ExpectContinue_bodyIsRead_sends100Continue() throws Exception {
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface()) {
      http2.request(1, "POST", "/size", "application/json", 0, "expect", "100-continue");

      assertThat(http2.headers(1).status()).hasToString("100");
      http2.sendBody(1, 17);
      assertThat(http2.readResponse(1).body()).isEqualTo("17 bytes;");
    }
  }

  @Test
  void pipelinedRequests_withBodies_areServedInOrder() throws Exception {
    String responses =
        port.exchange(
            "POST /size HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nabc"
                + "POST /lines HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n"
                + "4\r\none\n\r\n4\r\ntwo\n\r\n0\r\n\r\n"
                + "POST /other HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nde"
                + "POST /size HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\nConnection: close\r\n\r\n"
                + "fghij"
                + "GET /never HTTP/1.1\r\nHost: h\r\n\r\n");

    assertThat(responses.split("HTTP/1.1 200 OK")).hasSize(5);
    assertThat(responses)
        .containsSubsequence(
            "3 bytes;", "\r\n4\r\none\n\r\n4\r\ntwo\n\r\n0\r\n\r\nHTTP", "ok\n", "5 bytes;");
  }

  @Test
  void http1Stream_isFullDuplex() throws Exception {
    try (Socket socket = port.connect()) {
      send(socket, "POST /lines HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n");
      assertThat(readUntil(socket, "\r\n\r\n")).contains("transfer-encoding: chunked\r\n");

      send(socket, "7\r\none\ntwo\r\n");
      assertThat(readUntil(socket, "\n\r\n")).isEqualTo("4\r\none\n\r\n");
      send(socket, "1\r\n\n\r\n");
      assertThat(readUntil(socket, "\n\r\n")).isEqualTo("4\r\ntwo\n\r\n");
      send(socket, "0\r\n\r\n");
      assertThat(readUntil(socket, "\r\n\r\n")).isEqualTo("0\r\n\r\n");
    }
  }

  @Test
  void http2Stream_isFullDuplex() throws Exception {
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface()) {
      http2.request(1, "POST", "/lines", "application/json", 0);

      http2.send(RawHttp2.DATA, 0, 1, "one\ntwo".getBytes(ISO_8859_1));
      assertThat(http2.readUntil(RawHttp2.DATA).payload().toStringUtf8()).isEqualTo("one\n");
      http2.send(RawHttp2.DATA, RawHttp2.END_STREAM, 1, "\n".getBytes(ISO_8859_1));

      assertThat(http2.readResponse(1).body()).isEqualTo("two\n");
    }
  }

  /// HTTP/1.0 has no chunked encoding, so closing the connection ends the response.
  @Test
  void http10Client_streamedResponse_isNotChunkEncoded() throws Exception {
    String response = port.exchange("POST /lines HTTP/1.0\r\nContent-Length: 4\r\n\r\none\n");

    assertThat(response).doesNotContain("chunked").endsWith("\r\n\r\none\n");
  }

  @Test
  void http1Client_readsNothing_responsePausesUntilItDoes() throws Exception {
    try (Socket socket = port.connect()) {
      send(socket, "GET /flood HTTP/1.1\r\nHost: h\r\n\r\n");
      assertThat(awaitFloodStalled(1)).isLessThan(MAX_SOCKET_BUFFER_BYTES);

      socket.getInputStream().skipNBytes(2 * MAX_SOCKET_BUFFER_BYTES);

      assertThat(echo.flooded.get()).isGreaterThan(MAX_SOCKET_BUFFER_BYTES);
    }
    assertThat(await(echo.cancelled)).isEqualTo("/flood");
  }

  @Test
  void http2Client_opensNoWindow_responsePausesUntilItDoes() throws Exception {
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface()) {
      http2.request(1, "GET", "/flood", "", RawHttp2.END_STREAM);
      assertThat(awaitFloodStalled(1)).isLessThan(200_000);

      http2.openWindow(0, 1_000_000);
      http2.openWindow(1, 1_000_000);
      for (int received = 0; received < 1_000_000; ) {
        received += http2.readUntil(RawHttp2.DATA).payload().size();
      }

      assertThat(awaitFloodStalled(1_000_000)).isBetween(1_000_000L, 1_200_000L);
      http2.send(RawHttp2.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
      assertThat(await(echo.cancelled)).isEqualTo("/flood");
    }
  }

  @Test
  void http1Body_notRead_appliesBackpressure() throws Exception {
    try (SocketChannel socket = SocketChannel.open(port.address())) {
      socket.write(
          ByteBuffer.wrap(
              "POST /wait HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000000\r\n\r\n"
                  .getBytes(ISO_8859_1)));
      await(echo.waiting);
      socket.configureBlocking(false);
      long sent = 0;
      for (int rounds = 0; rounds < IDLE_ITERATIONS && sent < MAX_SOCKET_BUFFER_BYTES; rounds++) {
        int taken = socket.write(ByteBuffer.allocate(100_000));
        rounds = taken == 0 ? rounds : 0;
        sent += taken;
        port.awaitLoop();
      }

      assertThat(sent).isLessThan(MAX_SOCKET_BUFFER_BYTES);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/stream", "/wait"})
  void http1Client_disconnects_exchangeClosesImmediately(String path) throws Exception {
    try (Socket socket = port.connect()) {
      send(socket, "GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n");
      port.awaitLoop();
      assertThat(echo.cancelled).isNotDone();
    }

    assertThat(await(echo.cancelled)).isEqualTo(path);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/stream", "/wait"})
  void http2Client_disconnects_exchangeClosesImmediately(String path) throws Exception {
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface()) {
      http2.request(1, "GET", path, "", RawHttp2.END_STREAM);
      port.awaitLoop();
      assertThat(echo.cancelled).isNotDone();
    }

    assertThat(await(echo.cancelled)).isEqualTo(path);
  }

  /// The client must be able to detect that the response is incomplete.
  @Test
  void portClosed_streamedHttp1Response_isAborted() throws Exception {
    useLongGracePeriod();
    try (Socket socket = port.connect()) {
      send(socket, "GET /stream HTTP/1.1\r\nHost: h\r\n\r\n");
      readUntil(socket, "\r\n\r\n");

      port.close();

      assertThat(await(echo.cancelled)).isEqualTo("/stream");
      assertThat(socket.getInputStream().read()).isNegative(); // without the last chunk
    }
  }

  @Test
  void portClosed_http2RequestAlongsideStream_stillCompletes() throws Exception {
    useLongGracePeriod();
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface()) {
      http2.request(1, "GET", "/stream", "", RawHttp2.END_STREAM);
      http2.request(3, "GET", "/wait", "", RawHttp2.END_STREAM);
      HttpExchange waiting = await(echo.waiting);

      Thread closing = Thread.ofVirtual().start(port::close);
      assertThat(closing.join(Duration.ofMillis(600))).isFalse();
      assertThat(echo.cancelled).isNotDone();
      waiting.send(SimpleHttpResponse.text(200, "late\n"));

      assertThat(http2.readResponse(3).body()).isEqualTo("late\n");
      closing.join();
      assertThat(await(echo.cancelled)).isEqualTo("/stream");
      assertThatThrownBy(() -> http2.readResponse(1)).isInstanceOf(IOException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /%zz HTTP/1.1\r\nHost: h\r\n\r\n",
        "GET / HTTP/1.1\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: h\r\nHost: i\r\n\r\n",
        "POST /size HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n2;a\n{}\r\n0\r\n\r\n",
        "POST /size HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\n0\r\n\r\n",
        "POST /size HTTP/1.1\r\nHost: h\r\nContent-Length: abc\r\n\r\n",
        "POST /size HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n{}\r\n0\r\n\r\n",
      })
  void http1Request_malformed_isRejectedAndConnectionCloses(String request) throws Exception {
    assertThat(port.exchange(request))
        .startsWith("HTTP/1.1 400 Bad Request\r\n")
        .endsWith("\r\n\r\n400 Bad Request");
  }

  @Test
  void headers_ofBothProtocols_areTheSame() throws Exception {
    try (RawHttp2 http2 = new RawHttp2(port.address()).sendPreface();
        Socket http1 = port.connect()) {
      http2.request(1, "GET", "/wait", "text/x", RawHttp2.END_STREAM, "x-a", "1", "x-a", "2");
      RequestHead one = await(echo.waiting).request();

      send(http1, "GET /wait HTTP/1.1\r\nHost: h:1\r\nX-A: 1\r\nx-a: 2\r\n");
      assertThat(one.headers())
          .containsEntry("host", "h:1")
          .containsEntry("content-type", "text/x")
          .containsEntry("x-a", "1, 2");
    }
  }
}
