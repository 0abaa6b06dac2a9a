package io.kvorum.server.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.net.HttpEcho;
import io.kvorum.server.transport.net.RawHttp2;
import io.kvorum.server.transport.net.TestPort;
import io.kvorum.server.transport.tls.TestCa;
import io.kvorum.server.transport.tls.Tls;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests a client port with mutual TLS on both TLS providers (spec/operations.md §5.12).
@Tag("slow")
@ParameterizedClass
@EnumSource(TestCa.Engine.class)
class ClientPortTlsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String GET = "GET /health HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";

  private final TestCa.Engine engine;
  @TempDir Path directory;
  private TestCa ca;
  private Tls tls;
  private TestPort port;

  ClientPortTlsIT(TestCa.Engine engine) {
    this.engine = engine;
  }

  @BeforeEach
  void open() throws Exception {
    ca = new TestCa(directory, engine);
    tls = Tls.start(Tls.EndpointType.CLIENT, ca.tlsConfig(ca.issue("server", "127.0.0.1"), false));
    port = new TestPort(tls, new HttpEcho());
  }

  @AfterEach
  void close() {
    port.close();
    tls.close();
  }

  @Test
  void trustedClient_connected_isServedGrpcAndHttp() throws Exception {
    ManagedChannel grpc = grpc();
    try {
      assertThat(put(grpc)).isEqualTo(3);
    } finally {
      grpc.shutdownNow();
    }
    assertThat(get(ca.issueInMemory("client"))).startsWith("HTTP/1.1 200 ");
  }

  @Test
  void largeFirstRequest_sentRightAfterHandshake_isReceivedInFull() throws Exception {
    SSLContext client = contextOf(ca.issueInMemory("client"));
    String request =
        "POST /size HTTP/1.1\r\nHost: h\r\nConnection: close\r\nContent-Length: 700001\r\n\r\n"
            + "x".repeat(700_001);

    for (int i = 0; i < 10; i++) {
      try (SSLSocket socket = connect(client)) {
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));

        assertThat(readResponse(socket)).endsWith("700001 bytes;");
      }
    }
  }

  @Test
  @Tag("full")
  void clients_disconnectAfterFirstBytes_leakNoConnections() throws Exception {
    SSLContext client = contextOf(ca.issueInMemory("client"));

    for (int i = 0; i < 40; i++) {
      try (SSLSocket socket = connect(client)) {
        socket.setSoLinger(i % 2 == 0, 0); // reset every other connection
        socket.getOutputStream().write(GET.getBytes(StandardCharsets.US_ASCII));
      }
    }

    assertTimeoutPreemptively(
        TIMEOUT,
        () -> {
          while (port.port().openConnections() > 0) {
            TimeUnit.MILLISECONDS.sleep(10);
          }
        });
  }

  @Test
  void clientWithoutTrustedCertificate_connected_isRejected() throws Exception {
    X509Bundle untrusted = new TestCa(directory.resolve("another")).issueInMemory("client");

    assertThatThrownBy(() -> get(untrusted)).isInstanceOf(IOException.class);
    // The alert may reach the client before the server counts the rejection.
    assertTimeoutPreemptively(
        TIMEOUT,
        () -> {
          while (tls.rejectedConnections() == 0) {
            TimeUnit.MILLISECONDS.sleep(10);
          }
        });
  }

  @Test
  void frequentPings_withoutCalls_areAllAcknowledged() throws Exception {
    try (RawHttp2 client = new RawHttp2(connect(ca.clientContext("client"))).sendPreface()) {
      for (int i = 0; i < 20; i++) {
        client.ping(1);

        assertThat(client.readUntil(RawHttp2.PING).flags()).isEqualTo(1);
      }
    }
  }

  @Test
  void plainHttp_sent_getsTlsRequiredError() throws Exception {
    assertThat(port.exchange(GET))
        .startsWith("HTTP/1.1 400 ")
        .contains("Client sent an HTTP request to an HTTPS server.");
  }

  @Test
  void plainGrpc_called_getsHttp1Response() {
    ManagedChannel plain = port.grpc();
    try {
      assertThatThrownBy(() -> put(plain))
          .isInstanceOf(StatusRuntimeException.class)
          .rootCause()
          .hasMessageContaining("first 5 bytes: 485454502f"); // "HTTP/"
    } finally {
      plain.shutdownNow();
    }
  }

  private static long put(ManagedChannel channel) {
    return KVGrpc.newBlockingStub(channel)
        .put(PutRequest.newBuilder().setValue(ByteString.copyFromUtf8("abc")).build())
        .getHeader()
        .getRevision();
  }

  private ManagedChannel grpc() throws Exception {
    TlsConfig.KeyPair clientCert = ca.issue("client");
    return NettyChannelBuilder.forAddress(port.address())
        .sslContext(
            GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                .trustManager(ca.certificate().toFile())
                .keyManager(clientCert.certificate().toFile(), clientCert.key().toFile())
                .build())
        .overrideAuthority("127.0.0.1")
        .build();
  }

  /// Sends an HTTP/1 request with the certificate and returns the full response.
  private String get(X509Bundle clientCert) throws Exception {
    try (SSLSocket socket = connect(contextOf(clientCert))) {
      socket.getOutputStream().write(GET.getBytes(StandardCharsets.US_ASCII));
      return readResponse(socket);
    }
  }

  private SSLContext contextOf(X509Bundle clientCert) throws Exception {
    KeyManagerFactory keys = clientCert.toKeyManagerFactory();
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        keys.getKeyManagers(),
        ca.issueInMemory("any").toTrustManagerFactory().getTrustManagers(),
        null);
    return context;
  }

  private SSLSocket connect(SSLContext client) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            client
                .getSocketFactory()
                .createSocket(port.address().getAddress(), port.address().getPort());
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    return socket;
  }

  private static String readResponse(SSLSocket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }
}
