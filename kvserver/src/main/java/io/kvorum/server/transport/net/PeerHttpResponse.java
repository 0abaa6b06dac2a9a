package io.kvorum.server.transport.net;

import static java.util.Objects.requireNonNull;

import io.kvorum.common.Threads;
import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.raft.peer.PeerServer;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.PeerRequestTls;
import io.kvorum.server.transport.tls.Tls;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.timeout.ReadTimeoutException;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A response from an HTTP endpoint on a member's peer port, such as `/members`. It is fetched with
/// Netty because the JDK's client cannot connect to a Unix domain socket.
///
/// @param headers keyed by lowercase name
public record PeerHttpResponse(int status, Map<String, String> headers, String body) {
  private static final Logger log = LoggerFactory.getLogger(PeerHttpResponse.class);

  /// Far larger than any member list.
  private static final int MAX_BODY_BYTES = 4 << 20;

  /// Extra time for local work, such as name resolution and the process's first TLS handshake,
  /// which can take seconds on a busy machine. Such delays must not cause a timeout, because the
  /// response may indicate that it is unsafe for this member to start.
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

  /// Extra time for the peer to sign its ServerHello.
  private static final Duration SERVER_HELLO_GRACE_PERIOD = Duration.ofSeconds(1);

  public PeerHttpResponse {
    headers = Collections.unmodifiableMap(new HashMap<>(headers));
  }

  /// Sends a GET request to a peer URL. Returns empty if it fails or times out.
  ///
  /// @param timeout applies separately to connecting and to waiting for the peer's first byte
  public static Optional<PeerHttpResponse> get(
      String url, String path, Duration timeout, TlsConfig tls) {
    return get(url, path, timeout, new PeerRequestTls(tls));
  }

  private static Optional<PeerHttpResponse> get(
      String url, String path, Duration timeout, PeerRequestTls tls) {
    Optional<PeerAddress> address = PeerAddress.parse(url);
    if (address.isEmpty()) {
      return Optional.empty();
    }
    EventLoopGroup loop =
        new SingleThreadIoEventLoop(
            null,
            Threads.factory("peer-http", FastThreadLocalThread::new),
            NioIoHandler.newFactory());
    boolean isTls = address.get().security() == PeerAddress.Security.TLS;
    Channel channel = null;
    try {
      ResponseHandler handler = new ResponseHandler();
      List<PeerAddress> resolved = await(loop.submit(() -> address.get().resolve()), timeout);
      channel = connectToAny(loop, resolved, timeout);
      channel
          .pipeline()
          .addLast(new HttpClientCodec(), new HttpObjectAggregator(MAX_BODY_BYTES), handler);
      if (isTls) {
        channel.pipeline().addFirst(tls.newHandler(channel, address.get().host()));
      }
      channel.config().setAutoRead(true);
      send(channel, path, isTls ? timeout.plus(SERVER_HELLO_GRACE_PERIOD) : timeout);
      return Optional.of(await(handler.response, timeout));
    } catch (IOException | ExecutionException e) {
      Throwable error = e instanceof ExecutionException ? requireNonNull(e.getCause()) : e;
      if (isTls && channel != null && !(error instanceof ReadTimeoutException)) {
        if (tls.fallBack()) {
          return get(url, path, timeout, tls);
        }
        log.atWarn()
            .addKeyValue("peer-url", url)
            .addKeyValue("error", Tls.describeFailure(error))
            .log("TLS request to peer failed");
      }
      return Optional.empty(); // the member is not up yet, or the URL does not belong to a member
    } catch (TimeoutException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } finally {
      if (channel != null) {
        var unused = channel.close(); // a loop that stops can leave its channels open
      }
      var unused = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  private static Channel connectToAny(
      EventLoopGroup loop, List<PeerAddress> addresses, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    for (PeerAddress address : addresses.subList(0, addresses.size() - 1)) {
      try {
        return connect(loop, address.socket(), timeout);
      } catch (ExecutionException e) {
        // Try the remaining addresses.
      }
    }
    return connect(loop, addresses.getLast().socket(), timeout);
  }

  private static Channel connect(EventLoopGroup loop, SocketAddress address, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    ChannelFuture connection =
        new Bootstrap()
            .group(loop)
            .disableResolver() // it would start Netty's global thread when the loop terminates
            .channel(
                address instanceof UnixDomainSocketAddress
                    ? NioDomainSocketChannel.class
                    : NioSocketChannel.class)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(timeout.toMillis()))
            .option(ChannelOption.AUTO_READ, false) // until the handlers are in place
            .handler(new ChannelInboundHandlerAdapter())
            .connect(address);
    await(connection, timeout);
    return connection.channel();
  }

  private static <T> T await(Future<T> future, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    return future.get(timeout.plus(GRACE_PERIOD).toMillis(), TimeUnit.MILLISECONDS);
  }

  private static void send(Channel channel, String path, Duration timeout) {
    HttpRequest request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path);
    request
        .headers()
        .set(HttpHeaderNames.HOST, PeerServer.HTTP_HOST)
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    channel
        .eventLoop()
        .execute(() -> {
          var unused = channel.writeAndFlush(request);
          channel.pipeline().addFirst(new FirstByteTimeout(timeout));
        });
  }

  /// Times out an unresponsive peer without waiting for [#GRACE_PERIOD].
  private static final class FirstByteTimeout extends ReadTimeoutHandler {
    FirstByteTimeout(Duration timeout) {
      super(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      context.pipeline().remove(this);
      context.fireChannelRead(message);
    }
  }

  private static final class ResponseHandler extends SimpleChannelInboundHandler<FullHttpResponse> {
    final CompletableFuture<PeerHttpResponse> response = new CompletableFuture<>();

    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpResponse message) {
      if (message.decoderResult().isFailure()) {
        response.completeExceptionally(message.decoderResult().cause());
      } else {
        Map<String, String> headers = new HashMap<>();
        for (Map.Entry<String, String> header : message.headers()) {
          headers.put(header.getKey().toLowerCase(Locale.ROOT), header.getValue());
        }
        String body = message.content().toString(StandardCharsets.UTF_8);
        response.complete(new PeerHttpResponse(message.status().code(), headers, body));
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      response.completeExceptionally(cause);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      response.completeExceptionally(
          new EOFException("connection closed before a response was received"));
    }
  }
}
