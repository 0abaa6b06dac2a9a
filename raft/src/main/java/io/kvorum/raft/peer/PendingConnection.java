package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// An inbound connection whose handshake has not been accepted yet. The number of such connections
/// is limited by [Limiter], and each is subject to a timeout that includes the TLS handshake.
/// Confined to the connection's event loop.
final class PendingConnection extends ChannelInboundHandlerAdapter {
  private final Limiter limiter;
  private final PeerSockets sockets;
  private final PeerListener listener;
  private final Channel channel;
  private @Nullable ScheduledFuture<?> deadline;
  private boolean isRejected;

  PendingConnection(Limiter limiter, PeerSockets sockets, PeerListener listener, Channel channel) {
    this.limiter = limiter;
    this.sockets = sockets;
    this.listener = listener;
    this.channel = channel;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    limiter.register(this);
    deadline =
        context
            .executor()
            .schedule(
                () -> reject("handshake timed out"),
                sockets.limits().handshakeTimeout().toMillis(),
                TimeUnit.MILLISECONDS);
    context.fireChannelActive();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    release();
    context.fireChannelInactive();
  }

  /// Stops tracking the connection, because its handshake was accepted or it was closed.
  void release() {
    limiter.unregister(this);
    if (deadline != null) {
      deadline.cancel(false);
    }
  }

  /// Closes the connection after any pending writes and logs the reason once.
  void reject(String reason) {
    if (!isRejected) {
      sockets.rejections().log(channel, reason);
      rejectSilently(reason);
    }
  }

  /// Closes the connection without logging, for a reason that was already logged.
  void rejectSilently(String reason) {
    isRejected = true;
    listener.onConnectionRejected(reason);
    var unused = channel.close();
  }

  boolean isRejected() {
    return isRejected;
  }

  /// Limits the number of pending connections on a port. Above the limit, it closes the oldest
  /// connection from the source with the most connections. Idle sockets therefore cannot lock out a
  /// real peer, whose handshake takes milliseconds. Confined to the event loop.
  static final class Limiter {
    /// A host can use any address in its IPv6 subnet, so sources are grouped by /64 prefix.
    private static final int IPV6_PREFIX_BYTES = 8;

    private final int limit;
    private final Map<PendingConnection, ByteString> sources =
        new LinkedHashMap<>(); // oldest first

    Limiter(int limit) {
      this.limit = limit;
    }

    private void register(PendingConnection connection) {
      sources.put(connection, sourceKey(connection.channel));
      if (sources.size() > limit) {
        PendingConnection evicted = selectForEviction();
        evicted.release();
        evicted.reject("too many pending handshakes");
      }
    }

    private PendingConnection selectForEviction() {
      @SuppressWarnings("HashCollisions") // there are at most 65 connections
      Map<ByteString, Integer> counts = new HashMap<>();
      sources.values().forEach(source -> counts.merge(source, 1, Integer::sum));
      Integer maxCount = Collections.max(counts.values());
      return sources.entrySet().stream()
          .filter(entry -> maxCount.equals(counts.get(entry.getValue())))
          .findFirst()
          .orElseThrow()
          .getKey();
    }

    private static ByteString sourceKey(Channel channel) {
      if (channel.remoteAddress() instanceof InetSocketAddress remote) {
        byte[] address = remote.getAddress().getAddress();
        return ByteString.copyFrom(address, 0, Math.min(address.length, IPV6_PREFIX_BYTES));
      }
      return ByteString.EMPTY; // a Unix domain socket
    }

    private void unregister(PendingConnection connection) {
      sources.remove(connection);
    }
  }
}
