package io.kvorum.e2e.badinput;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Polling.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.LogAssertions;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Makes misconfigured connections to a member that requires client certificates. Both sides must
/// learn the reason: the client from the response, and the operator from a single log line.
@Tag("full")
class RejectedConnectionsIT {
  private static final String NAME = "user.example";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final byte[] REQUEST =
      "GET /version HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: close\r\n\r\n".getBytes(US_ASCII);
  private static final Pattern REJECTED =
      Pattern.compile(
          "rejected connection on (client|peer) endpoint.*\"remote-addr\":\"([^\"]+)\"");

  private static final TestCertificateAuthority CA = new TestCertificateAuthority("authority");
  private static final X509Bundle ACCEPTED = CA.issue("user", NAME, "127.0.0.1");
  private static final X509Bundle REVOKED = CA.issue("revoked", NAME, "127.0.0.1");

  @TempDir private static Path directory;
  private static ServerProcess server;

  /// The member's ports. Each has its own listener.
  enum Listener {
    GRPC("client"),
    HTTP("client"),
    METRICS("client"),
    PEERS("peer"),
    WITHOUT_TLS("client");

    final String endpoint;
    final int port;

    Listener(String endpoint) {
      this.endpoint = endpoint;
      try {
        port = loopbackPort();
      } catch (IOException e) {
        throw new IllegalStateException(e);
      }
    }

    String url(String scheme) {
      return scheme + "://127.0.0.1:" + port;
    }
  }

  @BeforeAll
  static void start() throws IOException {
    CertificateFiles own = CA.issueTo(directory.resolve("own"), "server", "127.0.0.1");
    own.setCrl(CA.revoke(REVOKED));
    server =
        ServerProcess.withTls(
            directory,
            own,
            List.of(Listener.GRPC.url("https"), Listener.WITHOUT_TLS.url("http")),
            "--client-crl-file=" + own.crl(),
            "--peer-crl-file=" + own.crl(),
            "--client-cert-allowed-hostname=" + NAME,
            "--listen-client-http-urls=" + Listener.HTTP.url("https"),
            "--listen-peer-urls=" + Listener.PEERS.url("https"),
            "--listen-metrics-urls="
                + Listener.METRICS.url("https")
                + ",http://127.0.0.1:"
                + loopbackPort());
  }

  @AfterAll
  static void stop() throws IOException {
    if (server != null) {
      server.close();
      assertThat(rejections().map(found -> found.group(2))).doesNotHaveDuplicates();
      LogAssertions.assertNoJavaInternals(server.logFile());
    }
  }

  /// Returns the log lines for rejected connections.
  private static Stream<MatchResult> rejections() throws IOException {
    return REJECTED.matcher(Files.readString(server.logFile())).results();
  }

  /// A connection that must be rejected.
  ///
  /// @param client the client's TLS context; empty for plaintext
  /// @param host the host name the client expects in the server certificate
  /// @param seen a pattern for what the client reads
  /// @param reason a substring of the log line
  record BadHandshake(
      String name,
      Listener listener,
      Optional<SSLContext> client,
      String host,
      String seen,
      String reason) {
    BadHandshake(String name, Listener listener, SSLContext client, String seen, String reason) {
      this(name, listener, Optional.of(client), "127.0.0.1", seen, reason);
    }

    @Override
    public String toString() {
      return name + " on " + listener;
    }
  }

  static Stream<BadHandshake> badHandshakes() throws GeneralSecurityException {
    SSLContext accepted = sslContextWith(ACCEPTED);
    return Stream.concat(
        Stream.of(
            new BadHandshake(
                "TLS",
                Listener.WITHOUT_TLS,
                accepted,
                "Unsupported or unrecognized SSL message",
                "received a TLS handshake on a plaintext port"),
            new BadHandshake(
                "the name of another server",
                Listener.GRPC,
                Optional.of(accepted),
                "other.example",
                "other.example",
                "certificate"),
            new BadHandshake(
                "a certificate without the allowed name",
                Listener.GRPC,
                sslContextWith(CA.issue("user", "other.example")),
                "bad_certificate",
                "client certificate authentication failed")),
        Stream.of(Listener.GRPC, Listener.PEERS).flatMap(RejectedConnectionsIT::casesFor));
  }

  private static Stream<BadHandshake> casesFor(Listener listener) {
    // A member closes a peer connection without waiting for the peer to read the reason.
    String orReset = listener == Listener.PEERS ? "|Connection reset" : "";
    try {
      return Stream.of(
          new BadHandshake(
              "plain HTTP",
              listener,
              Optional.empty(),
              "127.0.0.1",
              "Client sent an HTTP request to an HTTPS server.",
              "received plaintext data, but this port requires TLS"),
          new BadHandshake(
              "an expired certificate",
              listener,
              sslContextWith(CA.issueExpired("user", NAME)),
              "certificate_expired" + orReset,
              "the certificate for CN=user has expired"),
          // With a different CA name, clients would not present the certificate at all.
          new BadHandshake(
              "an authority that only has the same name",
              listener,
              sslContextWith(new TestCertificateAuthority("authority").issue("user", NAME)),
              "unknown_ca" + orReset,
              "the certificate for CN=user was rejected"),
          // Must be last: the next handshake uses the JDK engine, whose alerts are less specific.
          new BadHandshake(
              "no certificate",
              listener,
              sslContextWith(),
              "certificate_required" + orReset,
              "certificate"));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Returns a client context that trusts the server and presents the certificate, if any.
  private static SSLContext sslContextWith(X509Bundle... certificate)
      throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        certificate.length == 0
            ? new KeyManager[0]
            : certificate[0].toKeyManagerFactory().getKeyManagers(),
        ACCEPTED.toTrustManagerFactory().getTrustManagers(),
        null);
    return context;
  }

  @ParameterizedTest
  @MethodSource("badHandshakes")
  void badHandshake_isReportedToClientAndLogged(BadHandshake badHandshake) throws Exception {
    Response response =
        sendRequest(badHandshake.listener(), badHandshake.client(), badHandshake.host());

    assertThat(response.seen()).containsPattern(badHandshake.seen());
    assertThat(awaitRejection(response))
        .contains("on " + badHandshake.listener().endpoint + " endpoint", badHandshake.reason());
  }

  @Test
  void http2WithoutTls_getsTlsRequiredError() throws IOException {
    try (RawHttp2 client = RawHttp2.connectWithoutPreface(Listener.GRPC.port)) {
      client.write(RawHttp2.PREFACE);

      assertThat(client.readToString(TIMEOUT))
          .startsWith("HTTP/1.1 400 ")
          .contains("Client sent an HTTP request to an HTTPS server.");
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "WITHOUT_TLS")
  void revokedCertificate_isRejectedByEveryListener(Listener listener) throws Exception {
    Response accepted = sendRequest(listener, Optional.of(sslContextWith(ACCEPTED)), "127.0.0.1");
    Response rejected = sendRequest(listener, Optional.of(sslContextWith(REVOKED)), "127.0.0.1");

    assertThat(accepted.seen()).startsWith("HTTP/1.1 ");
    assertThat(rejected.seen()).containsPattern("Received fatal alert|Connection reset");
    assertThat(awaitRejection(rejected)).contains("revoked");
  }

  /// The data or error that a client received.
  private record Response(int clientPort, String seen) {}

  private static Response sendRequest(Listener listener, Optional<SSLContext> client, String host)
      throws IOException {
    // The port identifies the connection in the log, and the kernel could reuse an ephemeral one.
    int clientPort = loopbackPort();
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (Socket connection = new Socket()) {
      connection.setReuseAddress(true);
      connection.bind(new InetSocketAddress(loopback, clientPort));
      connection.connect(new InetSocketAddress(loopback, listener.port));
      connection.setSoTimeout((int) TIMEOUT.toMillis());
      try (Socket socket =
          client.isPresent() ? wrapInTls(connection, client.get(), host) : connection) {
        socket.getOutputStream().write(REQUEST);
        return new Response(
            clientPort, new String(socket.getInputStream().readAllBytes(), US_ASCII));
      } catch (IOException e) {
        return new Response(clientPort, e.toString());
      }
    }
  }

  private static Socket wrapInTls(Socket connection, SSLContext client, String host)
      throws IOException {
    SSLSocket socket =
        (SSLSocket)
            client.getSocketFactory().createSocket(connection, host, connection.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    return socket;
  }

  /// Waits for the log line for this connection and returns it.
  private static String awaitRejection(Response response) throws Exception {
    String address = "127.0.0.1:" + response.clientPort();
    await("a log line about " + response)
        .until(() -> rejections().anyMatch(found -> found.group(2).equals(address)));
    return Files.readAllLines(server.logFile()).stream()
        .filter(line -> line.contains('"' + address + '"'))
        .findFirst()
        .orElseThrow();
  }
}
