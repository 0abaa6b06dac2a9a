package io.kvorum.server.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.transport.tls.TestCa.Engine;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A resumed TLS session sends no certificate, but must not outlive the certificate of the original
/// handshake.
@Tag("full")
class SessionResumptionIT {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"BORING_SSL,TLSv1.2", "BORING_SSL,TLSv1.3", "JDK,TLSv1.2", "JDK,TLSv1.3"})
  void session_certificateExpires_cannotBeResumed(Engine engine, String protocol) throws Exception {
    TestCa ca = new TestCa(directory, engine);
    EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try (Tls tls = Tls.start(Tls.EndpointType.CLIENT, ca.tlsConfig(ca.issue("server"), false))) {
      int port = listen(group, tls);
      SSLContext valid = ca.clientContext("valid");
      assertThat(echoes(valid, protocol, port)).isTrue();
      SSLContext expiring;
      Instant expiry;
      long lifetimeSeconds = 1;
      do { // a slow machine needs a longer lifetime to connect within it
        expiry = Instant.now().plusSeconds(lifetimeSeconds);
        expiring = ca.clientContext("expiring", expiry);
        lifetimeSeconds *= 2;
      } while (!echoes(expiring, protocol, port));

      while (!Instant.now().isAfter(expiry.plusMillis(1))) {
        TimeUnit.MILLISECONDS.sleep(20);
      }

      assertThat(echoes(expiring, protocol, port)).isFalse();
      assertThat(echoes(valid, protocol, port)).isTrue();
    } finally {
      group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
  }

  private static int listen(EventLoopGroup group, Tls tls) throws InterruptedException {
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
                            new EchoHandler());
                  }
                })
            .bind("127.0.0.1", 0)
            .sync()
            .channel();
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  private static boolean echoes(SSLContext client, String protocol, int port) {
    try (SSLSocket socket = (SSLSocket) client.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setEnabledProtocols(new String[] {protocol});
      socket.getOutputStream().write(7);
      return socket.getInputStream().read() == 7;
    } catch (IOException _) {
      return false;
    }
  }
}
