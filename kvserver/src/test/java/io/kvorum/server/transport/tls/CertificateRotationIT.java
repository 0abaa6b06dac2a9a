package io.kvorum.server.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests certificate rotation while connections are open (decision 14). The remote end never
/// initiates a close.
@Tag("slow")
@ParameterizedClass
@EnumSource(Tls.EndpointType.class)
class CertificateRotationIT {
  private static final long TIMEOUT_SECONDS = 60;

  private final Tls.EndpointType endpointType;
  @TempDir Path directory;
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private TestCa oldCa;
  private TestCa newCa;
  private X509Bundle revoked;
  private X509Bundle client;
  private TlsConfig.KeyPair server;
  private Tls tls;
  private InetSocketAddress address;

  CertificateRotationIT(Tls.EndpointType endpointType) {
    this.endpointType = endpointType;
  }

  @BeforeEach
  void listen() throws Exception {
    oldCa = new TestCa(directory.resolve("old"));
    newCa = new TestCa(directory.resolve("next"));
    revoked = oldCa.issueInMemory("revoked");
    client = oldCa.issueInMemory("client");
    server = oldCa.issue("server", "127.0.0.1");
    trust(oldCa);
    oldCa.revoke(crlFile());
    TlsConfig usual = oldCa.tlsConfig(server, false);
    tls =
        Tls.start(
            endpointType,
            new TlsConfig(
                usual.serverCertificate(),
                usual.clientCertificate(),
                Optional.empty(),
                new TlsConfig.Trust(
                    Optional.of(trustedCaFile()),
                    true,
                    Optional.of(crlFile()),
                    List.of(),
                    List.of(),
                    false),
                usual.protocols()));
    Channel listening =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel
                        .pipeline()
                        .addLast(tls.newServerHandler(Runnable::run, Tls.Preference.DEFAULT));
                  }
                })
            .bind("127.0.0.1", 0)
            .sync()
            .channel();
    address = (InetSocketAddress) listening.localAddress();
  }

  @AfterEach
  void close() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    tls.close();
  }

  @Test
  void certificateRevoked_whileConnected_closesOnlyItsConnections() throws Exception {
    Channel toBeClosed = connect(revoked);
    Channel toStayOpen = connect(client);

    oldCa.revoke(crlFile(), revoked);

    assertThat(toBeClosed.closeFuture().await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(toStayOpen.isActive()).isTrue();
    assertThatThrownBy(() -> connect(revoked)).isInstanceOf(IOException.class);
  }

  @Test
  @Tag("full")
  void caReplaced_whileConnected_closesConnectionsFromOldCa() throws Exception {
    Channel before = connect(client);

    X509Bundle nextClient = newCa.issueInMemory("client");
    trust(oldCa, newCa);
    awaitTrue(() -> isAccepted(nextClient));
    assertThat(before.isActive()).isTrue();

    trust(newCa);
    assertThat(before.closeFuture().await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(isAccepted(client)).isFalse();
  }

  @Test
  void serverCertificateReplaced_thenCorrupted_lastValidOneIsPresented() throws Exception {
    X509Certificate first = serverCertificate();

    var _ = oldCa.issue("server", "127.0.0.1");
    awaitTrue(() -> !serverCertificate().equals(first));
    X509Certificate second = serverCertificate();

    Files.writeString(server.key(), "no key");
    awaitTrue(tls::hasInvalidFiles);
    assertThat(serverCertificate()).isEqualTo(second);

    var _ = oldCa.issue("server", "127.0.0.1");
    awaitTrue(() -> !tls.hasInvalidFiles());
    assertThat(serverCertificate()).isNotEqualTo(second);
  }

  private Path trustedCaFile() {
    return directory.resolve("trusted.pem");
  }

  private Path crlFile() {
    return directory.resolve("revoked.crl");
  }

  private void trust(TestCa... cas) throws IOException {
    StringBuilder bundle = new StringBuilder();
    for (TestCa ca : cas) {
      bundle.append(Files.readString(ca.certificate()));
    }
    Files.writeString(trustedCaFile(), bundle);
  }

  private boolean isAccepted(X509Bundle clientCert) {
    try {
      var _ = connect(clientCert).close();
      return true;
    } catch (Exception refused) {
      return false;
    }
  }

  /// Returns the certificate that new connections get from the server.
  private X509Certificate serverCertificate() {
    try {
      Channel channel = connect(client);
      X509Certificate certificate = Tls.remoteCertificate(channel).orElseThrow();
      var _ = channel.close();
      return certificate;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /// Connects with the certificate and waits for the server to accept it.
  private Channel connect(X509Bundle clientCert) throws Exception {
    SslHandler handler =
        SslContextBuilder.forClient()
            .keyManager(clientCert.getKeyPair().getPrivate(), clientCert.getCertificatePath())
            .trustManager(InsecureTrustManagerFactory.INSTANCE)
            .protocols("TLSv1.2") // in TLS 1.2 the handshake completes only once the server accepts
            .build()
            .newHandler(ByteBufAllocator.DEFAULT);
    Channel channel =
        new Bootstrap()
            .group(group)
            .channel(NioSocketChannel.class)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel opened) {
                    opened.pipeline().addLast(handler);
                  }
                })
            .connect(address)
            .sync()
            .channel();
    if (!handler.handshakeFuture().await().isSuccess()) {
      throw new IOException("the handshake failed", handler.handshakeFuture().cause());
    }
    return channel;
  }

  private static void awaitTrue(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).as("timed out").isLessThan(deadline);
      Thread.sleep(50);
    }
  }
}
