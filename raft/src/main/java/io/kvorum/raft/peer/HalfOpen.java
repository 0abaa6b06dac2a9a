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

/// An incoming connection whose handshake was not accepted yet. Their number is limited ([Places]),
/// and each has limited time, which includes the encryption's own handshake. Owned by the
/// connection's event loop.
final class HalfOpen extends ChannelInboundHandlerAdapter {
  private final Places places;
  private final PeerSockets sockets;
  private final PeerListener listener;
  private final Channel channel;
  private @Nullable ScheduledFuture<?> deadline;
  private boolean isRefused;

  HalfOpen(Places places, PeerSockets sockets, PeerListener listener, Channel channel) {
    this.places = places;
    this.sockets = sockets;
    this.listener = listener;
    this.channel = channel;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    places.take(this);
    deadline =
        context
            .executor()
            .schedule(
                () -> refuse("the handshake did not come in time"),
                sockets.limits().handshake().toMillis(),
                TimeUnit.MILLISECONDS);
    context.fireChannelActive();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    leave();
    context.fireChannelInactive();
  }

  /// The connection is no longer half-open: its handshake was accepted, or it has ended.
  void leave() {
    places.giveBack(this);
    if (deadline != null) {
      deadline.cancel(false);
    }
  }

  /// Closes the connection after what was written to it, and logs the reason once.
  void refuse(String reason) {
    if (!isRefused) {
      sockets.rejections().log(channel, reason);
      refuseSilently(reason);
    }
  }

  /// Closes the connection for a reason that has been logged already.
  void refuseSilently(String reason) {
    isRefused = true;
    listener.refusedConnection(reason);
    var unused = channel.close();
  }

  boolean isRefused() {
    return isRefused;
  }

  /// The half-open connections of a port. When there are too many, the oldest connection of the
  /// source that has the most is closed. Idle sockets therefore cannot lock out a peer, whose
  /// handshake takes milliseconds. Owned by the event loop.
  static final class Places {
    /// One host can use any address in its IPv6 subnet, so the /64 prefix is the source.
    private static final int IPV6_PREFIX_BYTES = 8;

    private final int limit;
    private final Map<HalfOpen, ByteString> sources = new LinkedHashMap<>(); // oldest first

    Places(int limit) {
      this.limit = limit;
    }

    private void take(HalfOpen newcomer) {
      sources.put(newcomer, sourceOf(newcomer.channel));
      if (sources.size() > limit) {
        HalfOpen evicted = oldestOfLargestSource();
        evicted.leave();
        evicted.refuse("too many connections without a handshake");
      }
    }

    private HalfOpen oldestOfLargestSource() {
      Map<ByteString, Integer> counts = new HashMap<>();
      sources.values().forEach(source -> counts.merge(source, 1, Integer::sum));
      Integer most = Collections.max(counts.values());
      return sources.entrySet().stream()
          .filter(open -> most.equals(counts.get(open.getValue())))
          .findFirst()
          .orElseThrow()
          .getKey();
    }

    private static ByteString sourceOf(Channel channel) {
      if (channel.remoteAddress() instanceof InetSocketAddress remote) {
        byte[] address = remote.getAddress().getAddress();
        return ByteString.copyFrom(address, 0, Math.min(address.length, IPV6_PREFIX_BYTES));
      }
      return ByteString.EMPTY; // a Unix domain socket
    }

    private void giveBack(HalfOpen connection) {
      sources.remove(connection);
    }
  }
}
