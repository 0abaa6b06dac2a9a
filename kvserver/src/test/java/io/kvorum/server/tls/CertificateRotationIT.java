package io.kvorum.server.tls;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests certificate rotation while connections are open (decision 27). The remote end never
/// initiates a close.
@ParameterizedClass
@EnumSource(Tls.Side.class)
class CertificateRotationIT {
  private static final long TIMEOUT_SECONDS = 60;

  private final Tls.Side side;
  @TempDir Path directory;
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private TestCa old;
  private TestCa next;
  private X509Bundle revoked;
  private X509Bundle client;
  private TlsConfig.KeyPair server;
  private Tls tls;
  private InetSocketAddress address;

  CertificateRotationIT(Tls.Side side) {
    this.side = side;
  }

  @BeforeEach
  void listen() throws Exception {
    old = new TestCa(directory.resolve("old"));
    next = new TestCa(directory.resolve("next"));
    revoked = old.certificateOf("revoked");
    client = old.certificateOf("client");
    server = old.issue("server", "127.0.0.1");
    trust(old);
    old.revoke(revocations());
    TlsConfig usual = old.configOf(server, false);
    tls =
        Tls.start(
            side,
            new TlsConfig(
                usual.serverCertificate(),
                usual.clientCertificate(),
                Optional.empty(),
                new TlsConfig.Trust(
                    Optional.of(trusted()),
                    true,
                    Optional.of(revocations()),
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
                    channel.pipeline().addLast(tls.newServerHandler(Runnable::run));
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
    Channel leaving = connect(revoked);
    Channel staying = connect(client);

    old.revoke(revocations(), revoked);

    assertThat(leaving.closeFuture().await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(staying.isActive()).isTrue();
    assertThatThrownBy(() -> connect(revoked)).isInstanceOf(IOException.class);
  }

  @Test
  void caReplaced_whileConnected_closesConnectionsOfTheOldOne() throws Exception {
    Channel before = connect(client);

    X509Bundle nextClient = next.certificateOf("client");
    trust(old, next);
    awaitTrue(() -> isAccepted(nextClient));
    assertThat(before.isActive()).isTrue();

    trust(next);
    assertThat(before.closeFuture().await(TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(isAccepted(client)).isFalse();
  }

  @Test
  void serverCertificateReplaced_thenBroken_isPresentedUntilAUsableOneComes() throws Exception {
    X509Certificate first = presented();

    var _ = old.issue("server", "127.0.0.1");
    awaitTrue(() -> !presented().equals(first));
    X509Certificate second = presented();

    Files.writeString(server.key(), "no key");
    awaitTrue(tls::hasUnusableFiles);
    assertThat(presented()).isEqualTo(second);

    var _ = old.issue("server", "127.0.0.1");
    awaitTrue(() -> !tls.hasUnusableFiles());
    assertThat(presented()).isNotEqualTo(second);
  }

  private Path trusted() {
    return directory.resolve("trusted.pem");
  }

  private Path revocations() {
    return directory.resolve("revoked.crl");
  }

  private void trust(TestCa... authorities) throws IOException {
    StringBuilder bundle = new StringBuilder();
    for (TestCa authority : authorities) {
      bundle.append(Files.readString(authority.certificate()));
    }
    Files.writeString(trusted(), bundle);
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
  private X509Certificate presented() {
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
