package io.kvorum.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.TlsServerCredentials.ClientAuth;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.TestAuthority.ServerSide;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests TLS connections and the errors the client reports when the handshake fails.
class TlsIT {
  /// Longer than any test waits, so a call that fails during a test has not run into its deadline.
  private static final Duration ENDLESS = Duration.ofMinutes(10);

  private static final WatchListener IGNORED =
      new WatchListener() {
        @Override
        public void onEvents(List<Event> events) {}

        @Override
        public void onError(ClientException reason) {}
      };

  @TempDir private Path directory;
  private Path authorities;
  private Path certificate;
  private Path key;
  private TestAuthority authority;
  private X509Bundle own;
  private ServerSide side;
  private ScriptedServer server;

  @BeforeEach
  void start() throws Exception {
    authorities = directory.resolve("ca.crt");
    certificate = directory.resolve("client.crt");
    key = directory.resolve("client.key");
    authority = new TestAuthority("first");
    own = authority.issue();
    authority.writeTo(authorities);
    write(own);
    side = ServerSide.of(authority.issue(), authority);
    server = serverThat(ClientAuth.REQUIRE);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private ScriptedServer serverThat(ClientAuth demand) throws IOException {
    return new ScriptedServer(ScriptedServer.listeningAt(0, side.credentials(demand)));
  }

  private void restartWith(X509Bundle presented) throws Exception {
    server.close();
    side = ServerSide.of(presented, authority);
    server = serverThat(ClientAuth.NONE);
  }

  private void write(X509Bundle identity) throws IOException {
    Files.writeString(certificate, identity.getCertificatePathPEM());
    Files.writeString(key, identity.getPrivateKeyPEM());
  }

  private String url() {
    return "https://" + server.endpoint();
  }

  private Client.Builder builder(String... endpoints) {
    return Client.builder(endpoints)
        .callTimeout(ENDLESS)
        .trustedAuthorities(authorities)
        .certificate(certificate, key);
  }

  private static <T> T success(CompletableFuture<T> call) throws Exception {
    return call.get(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS);
  }

  /// Asserts that the client's first call and first watch fail fast with this reason.
  private void assertRefused(Client.Builder settings, String reason) throws Exception {
    try (Client client = settings.build()) {
      assertFails(client.kv().put("k", "v"), reason);
      assertFails(client.watch().watch(WatchSpec.of(KeyRange.key("k")), IGNORED).created(), reason);
    }
    assertThat(server.received).isEmpty();
  }

  private static void assertFails(CompletableFuture<?> call, String reason) {
    assertThatThrownBy(() -> success(call))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOfSatisfying(
            ClientException.class,
            failure -> {
              assertThat(failure)
                  .hasMessageContaining(reason)
                  .hasCauseInstanceOf(SSLException.class);
              assertThat(failure.code()).isEqualTo(Status.Code.UNAVAILABLE);
              assertThat(failure.outcome()).isEqualTo(Outcome.NOT_DONE);
            });
  }

  @Test
  void certificatesOnBothSides_call_succeedsAndShowsTheServerWhoCalls() throws Exception {
    try (Client client = builder(url()).build()) {
      success(client.kv().put("k", "v"));
    }
    assertThat(server.callers).containsExactly(own.getCertificate());
  }

  @Test
  void endpointWithoutScheme_settingsForTls_isEncrypted() throws Exception {
    try (Client client = builder(server.endpoint()).build()) {
      success(client.kv().put("k", "v"));
    }
  }

  @Test
  void serverOfAnotherAuthority_called_failsWithTheReason() throws Exception {
    new TestAuthority("other").writeTo(authorities);

    assertRefused(
        builder(url()), url() + ": the server's certificate is not signed by a trusted CA");
  }

  @Test
  void noSettings_serverOfAnAuthorityThatTheJdkDoesNotKnow_failsWithTheReason() throws Exception {
    assertRefused(
        Client.builder(url()).callTimeout(ENDLESS),
        "the server's certificate is not signed by a trusted CA");
  }

  @Test
  void serverWithAnotherName_called_failsUnlessTheClientExpectsThatName() throws Exception {
    String name = "kvorum.example.com";
    restartWith(authority.issue(new CertificateBuilder().addSanDnsName(name)));

    assertRefused(
        builder(url()), "the server's certificate is not accepted: No subject alternative");
    try (Client client = builder(url()).serverName(name).build()) {
      success(client.kv().put("k", "v"));
    }
  }

  @Test
  void expiredCertificate_called_failsWithTheReason() throws Exception {
    Instant yesterday = Instant.now().minus(Duration.ofDays(1));
    restartWith(
        authority.issue(
            new CertificateBuilder()
                .addSanIpAddress("127.0.0.1")
                .notBefore(yesterday.minus(Duration.ofDays(1)))
                .notAfter(yesterday)));

    assertRefused(builder(url()), "the server's certificate has expired");
  }

  @Test
  void serverWithoutTls_called_failsWithTheReason() throws Exception {
    server.close();
    server = new ScriptedServer();

    assertRefused(
        builder(url()), "the server does not speak TLS, so the URL must begin with http:");
  }

  /// Responds to plaintext clients in HTTP/1, as Kvorum does.
  @Test
  void serverWithTls_calledWithoutIt_failsWithTheReason() throws Exception {
    try (ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      Thread answering = new Thread(() -> answerInHttp1(port));
      answering.start();

      assertRefused(
          Client.builder("127.0.0.1:" + port.getLocalPort()).callTimeout(ENDLESS),
          "the server probably requires TLS, so the URL must begin with https:");
    }
  }

  private static void answerInHttp1(ServerSocket port) {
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
  void serverThatDemandsACertificate_calledWithoutOne_failsWithTheReason() throws Exception {
    assertRefused(
        Client.builder(url()).callTimeout(ENDLESS).trustedAuthorities(authorities),
        "the server requires a client certificate, but none was presented");
  }

  @Test
  void certificateOfAnotherAuthority_presented_failsWithTheReason() throws Exception {
    write(new TestAuthority("other").issue());

    assertRefused(
        builder(url()), "the server rejected this client, probably because of its certificate: ");
  }

  @Test
  void anyServer_trusted_isCalled() throws Exception {
    restartWith(new TestAuthority("other").issue(new CertificateBuilder().addSanDnsName("x")));

    try (Client client = Client.builder(url()).trustAnyServer().build()) {
      success(client.kv().put("k", "v"));
    }
  }

  @Test
  void filesThatCannotBeUsed_built_areNamed() throws Exception {
    assertThatThrownBy(() -> builder(url()).trustedAuthorities(directory.resolve("none")).build())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("cannot read " + directory.resolve("none") + ": NoSuchFileException");
    assertThatThrownBy(() -> builder(url()).trustedAuthorities(key).build())
        .hasMessage(key + ": the file contains no certificate");
    assertThatThrownBy(() -> builder(url()).certificate(certificate, certificate).build())
        .hasMessage(certificate + ": the file contains no private key");
    Files.writeString(key, authority.issue().getPrivateKeyPEM());
    assertThatThrownBy(() -> builder(url()).build())
        .hasMessage(key + ": the private key does not belong to the certificate");
  }

  /// A member restarts with TLS and later without it. The client is configured with both URLs.
  @Test
  void bothUrlsOfAServer_thatIsSwitchedOver_losesNoCall() throws Exception {
    int port = server.port();
    try (Client client = builder("http://" + server.endpoint(), url()).build()) {
      success(client.kv().get("with TLS"));
      server.close();
      CompletableFuture<?> waiting = client.kv().get("without");
      server = ScriptedServer.at(port);
      success(waiting);
      server.close();
      waiting = client.kv().get("with TLS again");
      server = ScriptedServer.at(port, side.credentials(ClientAuth.REQUIRE));
      success(waiting);
    }
  }

  /// The server closes each connection after a second, so the client keeps reconnecting while the
  /// CA and both certificates are rotated together.
  @Test
  void everythingReplaced_whileCallsRun_losesNoCall() throws Exception {
    server.close();
    server =
        new ScriptedServer(
            ScriptedServer.listeningAt(0, side.credentials(ClientAuth.REQUIRE))
                .maxConnectionAge(1, TimeUnit.SECONDS));
    TestAuthority next = new TestAuthority("next");
    X509Bundle renewed = next.issue();
    try (Client client = builder(url()).build()) {
      success(client.kv().put("k", "v"));

      side.change(next.issue(), next);
      next.writeTo(authorities);
      write(renewed);

      callUntilKnownAs(renewed.getCertificate(), client);
    }
  }

  private void callUntilKnownAs(Certificate caller, Client client) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(2 * ScriptedServer.WAIT_SECONDS);
    while (!server.callers.contains(caller)) {
      assertThat(System.nanoTime()).as("the new certificate is not used").isLessThan(deadline);
      server.callers.clear();
      success(client.kv().put("k", "v"));
    }
  }
}
