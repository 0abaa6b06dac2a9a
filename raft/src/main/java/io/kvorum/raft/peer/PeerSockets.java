package io.kvorum.raft.peer;

import io.kvorum.common.ErrorMessages;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.peer.PeerTransport.ChannelHook;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.IoEventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannelConfig;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.codec.DecoderException;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.UnixDomainSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Creates the transport's sockets on a single event loop, applying the channel options for epoll
/// or NIO and setting up TLS where the address requires it. Thread-safe.
///
/// `TCP_USER_TIMEOUT` is available only with epoll. With NIO, a connection across a healed
/// partition recovers only at the next TCP retransmission, which can take two minutes.
final class PeerSockets {
  private static final Logger LOG = LoggerFactory.getLogger(PeerSockets.class);

  /// The kernel retransmits a lost SYN after one second. Waiting much longer would only delay
  /// trying the next address.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

  private static final AttributeKey<Security> SECURITY =
      AttributeKey.valueOf(PeerSockets.class, "security");

  private final EventLoop loop;
  private final PeerLimits limits;
  private final PeerTlsProvider tlsProvider;
  private final ChannelHook hook;
  private final RejectionLog rejections = new RejectionLog();

  PeerSockets(EventLoop loop, PeerLimits limits, PeerTlsProvider tlsProvider, ChannelHook hook) {
    this.loop = loop;
    this.limits = limits;
    this.tlsProvider = tlsProvider;
    this.hook = hook;
  }

  EventLoop loop() {
    return loop;
  }

  PeerLimits limits() {
    return limits;
  }

  PeerTlsProvider tlsProvider() {
    return tlsProvider;
  }

  /// Must be used only on the event loop.
  RejectionLog rejections() {
    return rejections;
  }

  /// Runs a task on the event loop, or drops it if the loop has shut down.
  void runOnLoop(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.atDebug().log("dropping task because the event loop has shut down");
    }
  }

  /// A resolved address and the TLS initializer for connections to it.
  record Destination(PeerAddress address, Consumer<Channel> tlsInitializer) {}

  /// Resolves an address. Blocks on DNS, so it must not be called on an event loop.
  List<Destination> resolve(PeerAddress address) throws IOException {
    Consumer<Channel> tlsInitializer =
        switch (address.security()) {
          case PLAINTEXT -> channel -> {};
          case TLS -> tlsProvider.newClientInitializer(address);
        };
    return address.resolve().stream()
        .map(resolved -> new Destination(resolved, tlsInitializer))
        .toList();
  }

  /// Connects to an address.
  ///
  /// @param handlers adds the handlers to the new channel, on the event loop
  ChannelFuture connect(Destination destination, Consumer<Channel> handlers) {
    SocketAddress target = destination.address().socket();
    Duration timeout =
        CONNECT_TIMEOUT.compareTo(limits.handshakeTimeout()) < 0
            ? CONNECT_TIMEOUT
            : limits.handshakeTimeout();
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .disableResolver() // it would start Netty's global thread when the loop terminates
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(timeout.toMillis()))
            .option(ChannelOption.WRITE_BUFFER_WATER_MARK, waterMark())
            .handler(
                initializer(
                    destination.address().security(), destination.tlsInitializer(), handlers));
    if (target instanceof UnixDomainSocketAddress file) {
      return bootstrap
          .channel(isEpoll() ? EpollDomainSocketChannel.class : NioDomainSocketChannel.class)
          .connect(isEpoll() ? new DomainSocketAddress(file.getPath().toFile()) : file);
    }
    if (isEpoll()) {
      bootstrap.option(EpollChannelOption.TCP_USER_TIMEOUT, tcpUserTimeoutMillis());
    }
    ChannelFactory<Channel> channels =
        () ->
            isEpoll() ? new EpollSocketChannel(TcpChannels.family(target)) : new NioSocketChannel();
    return bootstrap
        .channelFactory(channels)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.SO_KEEPALIVE, true)
        .connect(target);
  }

  /// Takes over a connection that a [PeerPort] has accepted.
  ///
  /// @param handlers adds the handlers to the channel, on the event loop
  void accept(Channel channel, Security security, Consumer<Channel> handlers) {
    Consumer<Channel> tlsInitializer =
        switch (security) {
          case PLAINTEXT -> unused -> {};
          case TLS -> tlsProvider::initServerChannel;
        };
    try {
      channel.config().setWriteBufferWaterMark(waterMark());
      if (channel.config() instanceof SocketChannelConfig tcp) {
        tcp.setTcpNoDelay(true).setKeepAlive(true);
        tcp.setOption(
            EpollChannelOption.TCP_USER_TIMEOUT, tcpUserTimeoutMillis()); // ignored by NIO
      }
      channel.pipeline().addLast(initializer(security, tlsInitializer, handlers));
      var unused = loop.register(channel); // closes the channel if the loop has stopped
    } catch (ChannelException e) {
      channel.unsafe().closeForcibly(); // the peer has already reset the connection
    }
  }

  /// Keeps the kernel from accepting much more than it can send, since a heartbeat cannot overtake
  /// that. This does not limit the data in flight on a long link. Only epoll supports it.
  void limitUnsentBytes(Channel channel) {
    try {
      channel.config().setOption(EpollChannelOption.TCP_NOTSENT_LOWAT, limits.inFlightBytes() / 2L);
    } catch (ChannelException ignored) {
      // The connection has been closed, which its handler is about to report.
    }
  }

  private boolean isEpoll() {
    return loop instanceof IoEventLoop io && io.isIoType(EpollIoHandler.class);
  }

  private WriteBufferWaterMark waterMark() {
    return new WriteBufferWaterMark(limits.inFlightBytes() / 2, limits.inFlightBytes());
  }

  private int tcpUserTimeoutMillis() {
    return Math.toIntExact(limits.tcpUserTimeout().toMillis());
  }

  private ChannelInitializer<Channel> initializer(
      Security security, Consumer<Channel> tlsInitializer, Consumer<Channel> handlers) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        channel.attr(SECURITY).set(security);
        tlsInitializer.accept(channel);
        handlers.accept(channel);
        hook.onChannel(channel);
      }
    };
  }

  /// Whether the channel uses TLS.
  static boolean isTls(Channel channel) {
    return channel.attr(SECURITY).get() == Security.TLS;
  }

  /// Whether a failure affects only the connection, as with a network error or a failed buffer
  /// allocation. Anything else is a bug and stops the member.
  static boolean isRecoverable(Throwable reason) {
    return reason instanceof IOException || reason instanceof OutOfMemoryError;
  }

  /// Returns the underlying cause of a channel exception. Netty wraps TLS and connect failures.
  static Throwable unwrap(Throwable error) {
    boolean isWrapper = error instanceof DecoderException || error instanceof SocketException;
    return isWrapper && error.getCause() != null ? error.getCause() : error;
  }

  /// Describes a channel exception for the log.
  static String describe(Throwable error) {
    return ErrorMessages.of(unwrap(error));
  }
}
