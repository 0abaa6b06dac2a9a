package io.kvorum.server.transport.net;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.TestCa;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerHttpResponseIT {
  /// Longer than the test timeout, so that only the peer's response can complete a request.
  private static final Duration TIMEOUT = Duration.ofHours(1);

  private static final int TLS_HANDSHAKE_RECORD = 22;

  private TlsConfig tls;

  @BeforeEach
  void configure(@TempDir Path directory) throws Exception {
    TestCa ca = new TestCa(directory);
    tls = ca.tlsConfig(ca.issue("member"), false);
  }

  @Test
  void chunkedResponse_get_returnsStatusHeadersAndBody() throws Exception {
    String response =
        """
        HTTP/1.1 200 OK\r
        X-Etcd-Cluster-Id: 2a\r
        Transfer-Encoding: chunked\r
        \r
        2\r
        []\r
        0\r
        \r
        """;

    PeerHttpResponse page = getFromPeerThatSends(response).orElseThrow();

    assertThat(page.status()).isEqualTo(200);
    assertThat(page.headers().get("x-etcd-cluster-id")).isEqualTo("2a");
    assertThat(page.body()).isEqualTo("[]");
  }

  @Test
  void oversizedResponse_get_returnsEmpty() throws Exception {
    assertThat(getFromPeerThatSends("HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n\r\n"))
        .isEmpty();
  }

  @Test
  void otherProtocol_get_returnsEmpty() throws Exception {
    assertThat(getFromPeerThatSends("SSH-2.0-OpenSSH\r\n")).isEmpty();
  }

  /// A member makes several requests while it starts, and a server context for each one would slow
  /// that down.
  @Test
  void tlsUrl_get_loadsNoServerCertificate(@TempDir Path empty) throws Exception {
    TlsConfig withMissingFiles =
        new TlsConfig(
            Optional.of(new TlsConfig.KeyPair(empty.resolve("crt"), empty.resolve("key"))),
            tls.clientCertificate(),
            tls.selfSigned(),
            tls.trust(),
            tls.protocols());
    try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String url = "https://127.0.0.1:" + peer.getLocalPort();
      CompletableFuture<Optional<PeerHttpResponse>> page =
          CompletableFuture.supplyAsync(
              () -> PeerHttpResponse.get(url, "/members", TIMEOUT, withMissingFiles),
              Thread::startVirtualThread);
      for (int engine = 0; engine < 2; engine++) {
        try (Socket connection = peer.accept()) {
          assertThat(connection.getInputStream().read()).isEqualTo(TLS_HANDSHAKE_RECORD);
        }
      }
      assertThat(page.join()).isEmpty();
    }
  }

  private Optional<PeerHttpResponse> getFromPeerThatSends(String response) throws IOException {
    try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + peer.getLocalPort();
      CompletableFuture<Optional<PeerHttpResponse>> page =
          CompletableFuture.supplyAsync(
              () -> PeerHttpResponse.get(url, "/members", TIMEOUT, tls),
              Thread::startVirtualThread);
      try (Socket connection = peer.accept()) {
        assertThat(connection.getInputStream().readNBytes(12)).asString().isEqualTo("GET /members");
        connection.getOutputStream().write(response.getBytes(US_ASCII));
        return page.join();
      }
    }
  }
}
