package io.kvorum.server.transport.grpc;

import io.kvorum.server.transport.net.LingeringCloseHandler;
import io.kvorum.server.transport.net.PortLimits;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Pings a client that has been silent for the keepalive interval, and closes its connection if it
/// stays silent for the timeout.
///
/// grpc-java can do that too, but it first resets each stream as canceled. etcd's client resumes a
/// watch after a lost connection, but never after a cancellation. grpc-java also raises the
/// interval to ten seconds.
///
/// Confined to the connection's event loop.
final class KeepAlivePinger extends IdleStateHandler {
  /// The payload of the pings.
  static final long PING = 0x616c697665L;

  /// As in grpc-go.
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  private final Http2ConnectionEncoder encoder;
  private final Duration timeout;
  private @Nullable Future<?> pendingClose; // null unless a ping is unanswered

  KeepAlivePinger(Http2ConnectionEncoder encoder, PortLimits.KeepAlive keepAlive) {
    super(
        Math.max(keepAlive.interval().toNanos(), MIN_INTERVAL.toNanos()),
        0,
        0,
        TimeUnit.NANOSECONDS);
    this.encoder = encoder;
    this.timeout = keepAlive.timeout();
  }

  @Override
  protected void channelIdle(ChannelHandlerContext context, IdleStateEvent event) {
    if (pendingClose == null) {
      var unused = encoder.writePing(context, false, PING, context.newPromise());
      context.flush();
      pendingClose =
          context
              .executor()
              .schedule(
                  () -> LingeringCloseHandler.closeNow(context.channel()),
                  timeout.toNanos(),
                  TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    cancelClose();
    super.channelRead(context, message);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    cancelClose();
    super.channelInactive(context);
  }

  private void cancelClose() {
    if (pendingClose != null) {
      pendingClose.cancel(false);
      pendingClose = null;
    }
  }
}
