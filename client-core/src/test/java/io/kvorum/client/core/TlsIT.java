package io.kvorum.client.core;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.TlsServerCredentials.ClientAuth;
import io.kvorum.client.core.ClientTestCa.ServerTls;
import io.kvorum.client.core.RpcException.Outcome;
import io.kvorum.proto.mvcc.Event;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests TLS connections and the errors the client reports when the handshake fails.
@Tag("slow")
class TlsIT {
  /// Longer than any test waits, so a call that fails during a test has not run into its deadline.
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);

  private static final WatchObserver NOOP_LISTENER =
      new WatchObserver() {
        @Override
        public void onEvents(List<Event> events) {}

        @Override
        public void onError(RpcException reason) {}
      };

  @TempDir private Path directory;
  private Path caFile;
  private Path certificate;
  private Path key;
  private ClientTestCa ca;
  private X509Bundle serverIdentity;
  private ServerTls serverTls;
  private ScriptedServer server;

  @BeforeEach
  void start() throws Exception {
    caFile = directory.resolve("ca.crt");
    certificate = directory.resolve("client.crt");
    key = directory.resolve("client.key");
    ca = new ClientTestCa("first");
    serverIdentity = ca.issue();
    ca.writeTo(caFile);
    write(serverIdentity);
    serverTls = ServerTls.of(ca.issue(), ca);
    server = startServer(ClientAuth.REQUIRE);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private ScriptedServer startServer(ClientAuth clientAuth) throws IOException {
    return new ScriptedServer(ScriptedServer.builderForPort(0, serverTls.credentials(clientAuth)));
  }

  private void restartWith(X509Bundle presented) throws Exception {
    server.close();
    serverTls = ServerTls.of(presented, ca);
    server = startServer(ClientAuth.NONE);
  }

  private void write(X509Bundle identity) throws IOException {
    Files.writeString(certificate, identity.getCertificatePathPEM());
    Files.writeString(key, identity.getPrivateKeyPEM());
  }

  private String url() {
    return "https://" + server.endpoint();
  }

  private RpcClient.Builder builder(String... endpoints) {
    return RpcClient.builder(endpoints)
        .callTimeout(LONG_TIMEOUT)
        .trustedCertificates(caFile)
        .certificate(certificate, key);
  }

  private static <T> T awaitSuccess(CompletableFuture<T> call) throws Exception {
    return call.get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);
  }

  /// Asserts that the client's first call and first watch fail fast with this reason.
  private void assertRejected(RpcClient.Builder settings, String reason) throws Exception {
    try (RpcClient client = settings.build()) {
      assertFails(client.kv().put("k", "v"), reason);
      assertFails(
          client.watch().watch(WatchSpec.of(RequestRange.key("k")), NOOP_LISTENER).created(),
          reason);
    }
    assertThat(server.received).isEmpty();
  }

  private static void assertFails(CompletableFuture<?> call, String reason) {
    assertThatThrownBy(() -> awaitSuccess(call))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOfSatisfying(
            RpcException.class,
            failure -> {
              assertThat(failure)
                  .hasMessageContaining(reason)
                  .hasCauseInstanceOf(SSLException.class);
              assertThat(failure.code()).isEqualTo(Status.Code.UNAVAILABLE);
              assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            });
  }

  @Test
  void mutualTls_call_succeedsAndIdentifiesClient() throws Exception {
    try (RpcClient client = builder(url()).build()) {
      awaitSuccess(client.kv().put("k", "v"));
    }
    assertThat(server.clientCertificates).containsExactly(serverIdentity.getCertificate());
  }

  @Test
  void endpointWithoutScheme_tlsConfigured_usesTls() throws Exception {
    try (RpcClient client = builder(server.endpoint()).build()) {
      awaitSuccess(client.kv().put("k", "v"));
    }
  }

  @Test
  void serverFromUntrustedCa_failsWithReason() throws Exception {
    new ClientTestCa("other").writeTo(caFile);

    assertRejected(
        builder(url()), url() + ": the server's certificate is not signed by a trusted CA");
  }

  @Test
  void defaultTrustStore_serverFromUnknownCa_failsWithReason() throws Exception {
    assertRejected(
        RpcClient.builder(url()).callTimeout(LONG_TIMEOUT),
        "the server's certificate is not signed by a trusted CA");
  }

  @Test
  void hostnameMismatch_failsUnlessServerNameIsOverridden() throws Exception {
    String name = "kvorum.example.com";
    restartWith(ca.issue(new CertificateBuilder().addSanDnsName(name)));

    assertRejected(builder(url()), "the server's certificate was rejected: No subject alternative");
    try (RpcClient client = builder(url()).serverName(name).build()) {
      awaitSuccess(client.kv().put("k", "v"));
    }
  }

  @Test
  void expiredCertificate_failsWithReason() throws Exception {
    Instant yesterday = Instant.now().minus(Duration.ofDays(1));
    restartWith(
        ca.issue(
            new CertificateBuilder()
                .addSanIpAddress("127.0.0.1")
                .notBefore(yesterday.minus(Duration.ofDays(1)))
                .notAfter(yesterday)));

    assertRejected(builder(url()), "the server's certificate has expired");
  }

  @Test
  void plaintextServer_tlsClient_failsWithReason() throws Exception {
    server.close();
    server = new ScriptedServer();

    assertRejected(builder(url()), "the server does not use TLS, so the URL must start with http:");
  }

  /// The stub server responds to plaintext clients with HTTP/1, as Kvorum does.
  @Test
  void tlsServer_plaintextClient_failsWithReason() throws Exception {
    try (ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      Thread responder = new Thread(() -> respondWithHttp1(port));
      responder.start();

      assertRejected(
          RpcClient.builder("127.0.0.1:" + port.getLocalPort()).callTimeout(LONG_TIMEOUT),
          "the server probably requires TLS, so the URL must start with https:");
    }
  }

  private static void respondWithHttp1(ServerSocket port) {
    while (true) {
      try (Socket client = port.accept()) {
        client.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
        client.shutdownOutput();
        client.getInputStream().readAllBytes();
      } catch (IOException e) {
        if (port.isClosed()) {
          return;
        }
      }
    }
  }

  @Test
  void clientCertificateRequired_nonePresented_failsWithReason() throws Exception {
    assertRejected(
        RpcClient.builder(url()).callTimeout(LONG_TIMEOUT).trustedCertificates(caFile),
        "the server requires a client certificate, but none was presented");
  }

  @Test
  void clientCertificateFromUntrustedCa_failsWithReason() throws Exception {
    write(new ClientTestCa("other").issue());

    assertRejected(
        builder(url()), "the server rejected this client, probably because of its certificate: ");
  }

  @Test
  void verificationDisabled_anyServer_isAccepted() throws Exception {
    restartWith(new ClientTestCa("other").issue(new CertificateBuilder().addSanDnsName("x")));

    try (RpcClient client = RpcClient.builder(url()).insecureSkipVerify().build()) {
      awaitSuccess(client.kv().put("k", "v"));
    }
  }

  @Test
  void invalidFiles_build_namesThemInError() throws Exception {
    assertThatThrownBy(() -> builder(url()).trustedCertificates(directory.resolve("none")).build())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("cannot read " + directory.resolve("none") + ": NoSuchFileException");
    assertThatThrownBy(() -> builder(url()).trustedCertificates(key).build())
        .hasMessage(key + ": the file contains no certificate");
    assertThatThrownBy(() -> builder(url()).certificate(certificate, certificate).build())
        .hasMessage(certificate + ": the file contains no private key");
    Files.writeString(key, ca.issue().getPrivateKeyPEM());
    assertThatThrownBy(() -> builder(url()).build())
        .hasMessage(key + ": the private key does not match the certificate");
  }

  /// A member restarts with TLS and later without it. The client is configured with both URLs.
  @Test
  void serverTogglesTls_clientHasBothUrls_noCallFails() throws Exception {
    int port = server.port();
    try (RpcClient client = builder("http://" + server.endpoint(), url()).build()) {
      awaitSuccess(client.kv().get("with TLS"));
      server.close();
      CompletableFuture<?> waiting = client.kv().get("without");
      server = ScriptedServer.startOnPort(port);
      awaitSuccess(waiting);
      server.close();
      waiting = client.kv().get("with TLS again");
      server = ScriptedServer.startOnPort(port, serverTls.credentials(ClientAuth.REQUIRE));
      awaitSuccess(waiting);
    }
  }

  /// The server closes each connection after a second, so the client keeps reconnecting while the
  /// CA and both certificates are rotated together.
  @Test
  void allCertificatesRotated_underLoad_noCallFails() throws Exception {
    server.close();
    server =
        new ScriptedServer(
            ScriptedServer.builderForPort(0, serverTls.credentials(ClientAuth.REQUIRE))
                .maxConnectionAge(1, TimeUnit.SECONDS));
    ClientTestCa next = new ClientTestCa("next");
    X509Bundle renewed = next.issue();
    try (RpcClient client = builder(url()).build()) {
      awaitSuccess(client.kv().put("k", "v"));

      serverTls.update(next.issue(), next);
      next.writeTo(caFile);
      write(renewed);

      callUntilServerSees(renewed.getCertificate(), client);
    }
  }

  private void callUntilServerSees(Certificate clientCertificate, RpcClient client)
      throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(2 * ScriptedServer.WAIT_SECONDS);
    while (!server.clientCertificates.contains(clientCertificate)) {
      assertThat(System.nanoTime())
          .as("timed out waiting for the new certificate to be used")
          .isLessThan(deadline);
      server.clientCertificates.clear();
      awaitSuccess(client.kv().put("k", "v"));
    }
  }

  @Test
  void keyStore_serverRequiresClientCertificate_presentsIt() throws Exception {
    char[] password = "secret".toCharArray();
    X509Bundle identity = ca.issue();
    try (RpcClient client =
        RpcClient.builder(url())
            .callTimeout(LONG_TIMEOUT)
            .trustedCertificates(caFile)
            .certificate(identity.toKeyStore(password), password)
            .build()) {
      awaitSuccess(client.kv().put("k", "v"));
    }

    assertThat(server.clientCertificates).containsExactly(identity.getCertificate());
  }
}
