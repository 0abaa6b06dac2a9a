package io.kvorum.server.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.net.RawHttp2;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.TestPort;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Pins the grpc-java and Netty behavior that this package relies on, so that an incompatible
/// upgrade fails here (decision 12, spec/operations.md §2).
class ClientPortContractIT {
  private static final String PUT = "/etcdserverpb.KV/Put";

  private TestPort port;
  private ManagedChannel channel;

  @BeforeEach
  void open() throws Exception {
    port = new TestPort(TestPort.LIMITS, ClientPortContractIT::describe);
    channel = port.grpc();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    port.close();
  }

  private static void describe(HttpExchange exchange) {
    RequestHead request = exchange.request();
    exchange.send(
        SimpleHttpResponse.text(
            200, request.method() + " " + request.path() + " " + request.query() + "\n"));
  }

  private long put(int valueBytes) {
    PutRequest request =
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[valueBytes])).build();
    return KVGrpc.newBlockingStub(channel).put(request).getHeader().getRevision();
  }

  private static byte[] grpcMessage(PutRequest request) {
    byte[] message = request.toByteArray();
    byte[] framed = new byte[5 + message.length];
    framed[4] = (byte) message.length;
    System.arraycopy(message, 0, framed, 5, message.length);
    return framed;
  }

  @Test
  void grpcCall_sharedPort_isHandledOnItsEventLoop() {
    assertThat(put(17)).isEqualTo(17);
  }

  @Test
  void http1Get_sharedPort_isServedByHandler() throws Exception {
    String response =
        port.exchange(
            "GET /health?exclude=A&exclude=B HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

    assertThat(response)
        .startsWith("HTTP/1.1 200 OK\r\n")
        .contains("content-type: text/plain; charset=utf-8\r\n")
        .endsWith("\r\n\r\nGET /health {exclude=[A, B]}\n");
  }

  @Test
  void http2Get_sharedPort_isServedByHandler() throws Exception {
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "GET", "/metrics?verbose", "", RawHttp2.END_STREAM);

      RawHttp2.Response response = client.readResponse(1);

      assertThat(response.headers().status()).hasToString("200");
      assertThat(response.headers().get("content-length")).hasToString("26");
      assertThat(response.body()).isEqualTo("GET /metrics {verbose=[]}\n");
    }
  }

  @Test
  void http2HeadRequest_sharedPort_returnsHeadersOnly() throws Exception {
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "HEAD", "/health", "", RawHttp2.END_STREAM);

      RawHttp2.Response response = client.readResponse(1);

      assertThat(response.body()).isEmpty();
      assertThat(response.headers().status()).hasToString("200");
    }
  }

  @Test
  void oneHttp2Connection_grpcAndOtherRequests_bothSucceed() throws Exception {
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "GET", "/a", "", RawHttp2.END_STREAM);
      client.request(3, "POST", PUT, "application/grpc", 0);
      client.send(
          RawHttp2.DATA, RawHttp2.END_STREAM, 3, grpcMessage(PutRequest.getDefaultInstance()));

      RawHttp2.Response http = client.readResponse(1);
      RawHttp2.Response grpc = client.readResponse(3);

      assertThat(http.body()).isEqualTo("GET /a {}\n");
      assertThat(grpc.headers().get("content-type")).hasToString("application/grpc");
      assertThat(grpc.trailers().get("grpc-status")).hasToString("0");
    }
  }

  @Test
  void http2PostWithLargeBody_otherContentType_isDroppedWithoutStallingTheConnection()
      throws Exception {
    byte[] part = new byte[16_000];
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      for (int stream = 1; stream < 400; stream += 2) {
        client.request(stream, "POST", "/v3/kv/put", "application/json", 0);
        client.send(RawHttp2.DATA, RawHttp2.END_STREAM, stream, part);
        RawHttp2.Response response = client.readResponse(stream);
        assertThat(response.headers().status()).hasToString("200");
      }
      client.request(401, "GET", "/after", "", RawHttp2.END_STREAM);

      assertThat(client.readResponse(401).body()).isEqualTo("GET /after {}\n");
    }
  }

  @Test
  void http2RequestWithoutPath_sharedPort_isRejectedWith400() throws Exception {
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "GET", "*", "", RawHttp2.END_STREAM);

      assertThat(client.readResponse(1).headers().status()).hasToString("400");
    }
  }

  @Test
  void grpcWeb_sharedPort_isRejectedWith415() throws Exception {
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "POST", PUT, "application/grpc-web", RawHttp2.END_STREAM);

      assertThat(client.readResponse(1).headers().status()).hasToString("415");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\u0016\u0003\u0001\u0002\u0000\u0001", // a TLS handshake
        "\u0000\u0000\u0000\u0000",
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nnonsense that is no frame at all, for sure",
        "PRI nonsense that starts like the preface of HTTP/2",
      })
  void garbage_sharedPort_closesThatConnectionOnly(String bytes) throws Exception {
    put(1);

    try (RawHttp2 client = new RawHttp2(port.address())) {
      client.sendRaw(bytes.getBytes(StandardCharsets.ISO_8859_1));
      assertThat(client.isClosedByServer()).isTrue();
    }

    assertThat(put(18)).isEqualTo(18);
  }

  @Test
  void frameOnStreamZero_afterPreface_closesThatConnectionOnly() throws Exception {
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.send(RawHttp2.DATA, 0, 0, new byte[8]);

      assertThat(client.isClosedByServer()).isTrue();
    }
    assertThat(put(19)).isEqualTo(19);
  }

  @Test
  void malformedHttp1_sharedPort_isRejectedWith400() throws Exception {
    assertThat(port.exchange("GET / HTTP/1.1\r\nbad header\u0000\r\n\r\n"))
        .startsWith("HTTP/1.1 400 Bad Request\r\n");
  }

  @Test
  void http1HeadersInChunks_sharedPort_areServedOnceComplete() throws Exception {
    try (Socket socket = port.connect()) {
      socket.setTcpNoDelay(true);
      for (String chunk : List.of("GET /hea", "lth HTTP/1.1\r\nHost: h", "\r\n")) {
        socket.getOutputStream().write(chunk.getBytes(StandardCharsets.ISO_8859_1));
        port.awaitLoop();
      }
      socket
          .getOutputStream()
          .write("Connection: close\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));

      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
          .startsWith("HTTP/1.1 200 OK\r\n");
    }
  }

  @Test
  void http1HeadersLargerThanOneRead_sharedPort_areServed() throws Exception {
    String cookie = "Cookie: " + "c".repeat(7_000) + "\r\n";

    assertThat(
            port.exchange(
                "GET /health HTTP/1.1\r\nHost: h\r\nConnection: close\r\n"
                    + cookie.repeat(3)
                    + "\r\n"))
        .startsWith("HTTP/1.1 200 OK\r\n");
  }

  @Test
  void unterminatedHttp1Headers_sharedPort_areRejectedWith400() throws Exception {
    assertThat(port.exchange("GET /" + "a".repeat(8_300)))
        .startsWith("HTTP/1.1 400 Bad Request\r\n");
  }

  @Test
  void messageAboveTheLimit_grpc_isRejectedAndTheConnectionStaysOpen() {
    assertThatThrownBy(() -> put(3 << 20))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining("RESOURCE_EXHAUSTED");
    assertThat(put(20)).isEqualTo(20);
  }

  @Test
  void pingsWithoutStreams_afterPreface_triggerTooManyPings() throws Exception {
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.ping(5);

      RawHttp2.Frame goAway = client.readUntil(RawHttp2.GOAWAY);

      assertThat(goAway.payload().toStringUtf8()).endsWith("too_many_pings");
    }
  }

  @Test
  void healthService_emptyName_isServing() {
    HealthCheckResponse response =
        HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance());

    assertThat(response.getStatus()).isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
  }

  @Test
  void healthService_servingDisabled_reportsNotServing() {
    var health = HealthGrpc.newBlockingStub(channel);

    port.setServing(false);
    assertThat(health.check(HealthCheckRequest.getDefaultInstance()).getStatus())
        .isEqualTo(HealthCheckResponse.ServingStatus.NOT_SERVING);
    port.setServing(true);

    assertThat(health.check(HealthCheckRequest.getDefaultInstance()).getStatus())
        .isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
  }

  @ParameterizedTest
  @ValueSource(strings = {"v1", "v1alpha"})
  void reflection_bothVersions_areServed(String version) throws Exception {
    String path = "/grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo";
    try (RawHttp2 client = new RawHttp2(port.address()).sendPreface()) {
      client.request(1, "POST", path, "application/grpc", 0);
      client.send(RawHttp2.DATA, RawHttp2.END_STREAM, 1, new byte[] {0, 0, 0, 0, 3, 58, 1, '*'});

      RawHttp2.Response response = client.readResponse(1);

      assertThat(response.trailers().get("grpc-status")).hasToString("0");
      assertThat(response.body()).contains("etcdserverpb.KV", "grpc.health.v1.Health");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "PR",
        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        "GET /health HTTP/1.1\r\nHost: h\r\n",
      })
  void incompletePreface_timeoutElapses_isClosed(String bytes) throws Exception {
    try (TestPort hasty =
            new TestPort(
                TestPort.withPrefaceTimeout(Duration.ofMillis(100)),
                ClientPortContractIT::describe);
        RawHttp2 client = new RawHttp2(hasty.address())) {
      client.sendRaw(bytes.getBytes(StandardCharsets.ISO_8859_1));

      assertThat(client.isClosedByServer()).isTrue();
    }
  }

  @Test
  void manyIdleConnections_newClient_isServed() throws Exception {
    int silentCount = 2 * PortLimits.MAX_PENDING_CONNECTIONS;
    Socket[] silent = new Socket[silentCount];
    try {
      for (int i = 0; i < silentCount; i++) {
        silent[i] = port.connect();
      }

      assertThat(put(21)).isEqualTo(21);
      assertThat(port.port().openConnections())
          .isLessThanOrEqualTo(PortLimits.MAX_PENDING_CONNECTIONS + 1);
    } finally {
      for (Socket socket : silent) {
        closeQuietly(socket);
      }
    }
  }

  private static void closeQuietly(Socket socket) throws IOException {
    if (socket != null) {
      socket.close();
    }
  }
}
