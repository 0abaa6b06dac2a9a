package io.kvorum.server.transport.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.tls.ReloadingTlsContext;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.net.PeerHttpResponse;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.CertificateBuilder.KeyUsage;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/// Keys that BoringSSL cannot handle work in every role (decision 14).
@Tag("full")
class KeyTypesIT {
  private static final String HOST = "127.0.0.1";

  @TempDir Path directory;
  private final EventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private TestCa ca;

  enum KeyType {
    P_256,
    P_521,
    ED25519,
    RSA_FOR_ENCIPHERMENT;

    CertificateBuilder template() throws GeneralSecurityException {
      CertificateBuilder builder = new CertificateBuilder().addSanIpAddress(HOST);
      return switch (this) {
        case P_256 -> builder.ecp256();
        case P_521 -> builder.keyPair(p521());
        case ED25519 -> builder.algorithm(Algorithm.ed25519);
        case RSA_FOR_ENCIPHERMENT -> builder.rsa2048().setKeyUsage(true, KeyUsage.keyEncipherment);
      };
    }

    private static KeyPair p521() throws GeneralSecurityException {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp521r1"));
      return generator.generateKeyPair();
    }
  }

  static Stream<Arguments> allPairs() {
    List<Arguments> pairs = new ArrayList<>();
    for (String version : List.of("TLSv1.2", "TLSv1.3")) {
      for (KeyType serverKey : KeyType.values()) {
        for (KeyType clientKey : KeyType.values()) {
          pairs.add(Arguments.of(version, serverKey, clientKey));
        }
      }
    }
    return pairs.stream();
  }

  @BeforeEach
  void createCa() throws Exception {
    ca = new TestCa(directory);
  }

  @AfterEach
  void stop() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
  }

  @ParameterizedTest
  @MethodSource("allPairs")
  void peers_withTheseKeys_connectAndReconnect(String version, KeyType serverKey, KeyType clientKey)
      throws Exception {
    int maxAttempts = serverKey == clientKey ? 1 : 2;
    try (Tls server = Tls.start(Tls.EndpointType.PEER, config("server", serverKey, version));
        Tls client = Tls.start(Tls.EndpointType.PEER, config("client", clientKey, version))) {
      int port = listen(server);
      Function<Channel, ChannelHandler> dial =
          channel -> client.newClientHandler(channel, HOST, port, Runnable::run);

      boolean isConnected = false;
      for (int attempt = 0; attempt < maxAttempts && !isConnected; attempt++) {
        isConnected = echoes(port, dial);
      }

      assertThat(isConnected).isTrue();
      assertThat(echoes(port, dial)).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"ED25519, ED25519", "ED25519, P_256", "RSA_FOR_ENCIPHERMENT, P_256"})
  void javaClientAndServer_withTheseKeys_connectImmediately(KeyType serverKey, KeyType clientKey)
      throws Exception {
    try (Tls server = start("server", serverKey.template())) {
      int port = listen(server);

      assertThat(echoes(port, javaClient("client", clientKey, port))).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"ED25519", "RSA_FOR_ENCIPHERMENT"})
  void defaultClientOnSameHost_connectsBetweenAttempts_secondAttemptSucceeds(KeyType keyType)
      throws Exception {
    try (Tls server = start("server", KeyType.P_256.template())) {
      int port = listen(server);
      Function<Channel, ChannelHandler> unusual = javaClient("unusual", keyType, port);
      var _ = echoes(port, unusual);

      assertThat(echoes(port, javaClient("ordinary", KeyType.P_256, port))).isTrue();

      assertThat(echoes(port, unusual)).isTrue();
    }
  }

  /// If a request fails, a starting member assumes that the peer is down.
  @ParameterizedTest
  @MethodSource("allPairs")
  void peers_withTheseKeys_singleRequestSucceeds(
      String version, KeyType serverKey, KeyType clientKey) throws Exception {
    TlsConfig client = config("client", clientKey, version);
    try (Tls server = Tls.start(Tls.EndpointType.PEER, config("server", serverKey, version))) {
      String url = "https://" + HOST + ":" + listen(server, NoContentHandler::new);

      assertThat(PeerHttpResponse.get(url, "/members", Duration.ofMinutes(1), client))
          .map(PeerHttpResponse::status)
          .contains(204);
    }
  }

  @Test
  void peerOfAnotherCa_singleRequest_fails(@TempDir Path otherDirectory) throws Exception {
    TestCa other = new TestCa(otherDirectory);
    TlsConfig client = other.tlsConfig(ca.issue("client", KeyType.P_256.template()), false);
    try (Tls server = start("server", KeyType.P_256.template())) {
      String url = "https://" + HOST + ":" + listen(server, NoContentHandler::new);

      assertThat(PeerHttpResponse.get(url, "/members", Duration.ofMinutes(1), client)).isEmpty();
    }
  }

  @Test
  void unsupportedKey_start_fails() {
    CertificateBuilder ed448 = new CertificateBuilder().algorithm(Algorithm.ed448);

    assertThatThrownBy(() -> start("server", ed448).close())
        .isInstanceOf(IOException.class)
        .rootCause()
        .hasMessageContaining("the key type for CN=server is not supported");
  }

  private TlsConfig config(String name, KeyType key, String version) throws Exception {
    TlsConfig config = ca.tlsConfig(ca.issue(name, key.template()), false);
    return new TlsConfig(
        config.serverCertificate(),
        config.clientCertificate(),
        config.selfSigned(),
        config.trust(),
        new TlsConfig.Protocols(List.of(version), List.of()));
  }

  private Tls start(String name, CertificateBuilder template) throws Exception {
    return Tls.start(Tls.EndpointType.PEER, ca.tlsConfig(ca.issue(name, template), false));
  }

  private Function<Channel, ChannelHandler> javaClient(String name, KeyType keyType, int port)
      throws Exception {
    TlsConfig.KeyPair own = ca.issue(name, keyType.template());
    ReloadingTlsContext client =
        new ReloadingTlsContext(
            new ReloadingTlsContext.Options(
                Optional.of(ca.certificate()),
                Optional.of(own.certificate()),
                Optional.of(own.key()),
                Optional.empty(),
                false));
    return channel -> client.context().newHandler(channel.alloc(), HOST, port);
  }

  private int listen(Tls tls) throws InterruptedException {
    return listen(tls, EchoHandler::new);
  }

  private int listen(Tls tls, Supplier<ChannelHandler> application) throws InterruptedException {
    Channel listener =
        new ServerBootstrap()
            .group(group)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel
                        .pipeline()
                        .addLast(
                            tls.newServerHandler(Runnable::run, Tls.Preference.DEFAULT),
                            application.get());
                  }
                })
            .bind(HOST, 0)
            .sync()
            .channel();
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  private boolean echoes(int port, Function<Channel, ChannelHandler> tlsHandlerFactory)
      throws Exception {
    CompletableFuture<Boolean> echoed = new CompletableFuture<>();
    ChannelHandler reader =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object message) {
            ReferenceCountUtil.release(message);
            echoed.complete(true);
          }

          @Override
          public void channelInactive(ChannelHandlerContext context) {
            echoed.complete(false);
          }

          @Override
          public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            var _ = context.close();
          }
        };
    Channel channel =
        new Bootstrap()
            .group(group)
            .channel(NioSocketChannel.class)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel opened) {
                    opened.pipeline().addLast(tlsHandlerFactory.apply(opened), reader);
                  }
                })
            .connect(HOST, port)
            .sync()
            .channel();
    var _ = channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {7}));
    return echoed.get();
  }

  /// Responds to any bytes with an empty HTTP response.
  private static final class NoContentHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ReferenceCountUtil.release(message);
      var _ =
          context.writeAndFlush(Unpooled.copiedBuffer("HTTP/1.1 204 No Content\r\n\r\n", US_ASCII));
    }
  }
}
