package io.kvorum.raft.peer;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpServerCodec;
import java.util.Optional;
import java.util.function.Function;

/// Serves the peer port of a member that is waiting to start (decision 16). It serves HTTP
/// requests, but closes every other connection without a reply, so no peer can take it for a
/// running member. Thread-safe.
public final class StartupPeerServer implements AutoCloseable {
  private final EventLoopGroup group = PeerTransport.startEventLoop("peer");
  private final ChannelGroup channels = new DefaultChannelGroup(group.next(), true);
  private final PeerPort port;
  private final PeerSockets sockets;
  private final PendingConnection.Limiter pendingLimiter;
  private final Function<String, Optional<String>> httpEndpoints;
  private volatile boolean isDialed;

  /// Starts serving the connections of `port`.
  ///
  /// @param httpEndpoints as in [PeerServer.Context]
  public StartupPeerServer(
      PeerPort port,
      PeerTlsProvider tlsProvider,
      Function<String, Optional<String>> httpEndpoints) {
    PeerLimits limits = PeerLimits.defaults(0); // it receives no messages
    this.sockets =
        new PeerSockets(group.next(), limits, tlsProvider, PeerTransport.ChannelHook.NONE);
    this.pendingLimiter = new PendingConnection.Limiter(limits.pendingHandshakes());
    this.httpEndpoints = httpEndpoints;
    this.port = port;
    port.attach(sockets, this::initChannel);
  }

  /// Returns whether a member has tried to connect, whose cluster thus has a member at this
  /// address.
  public boolean isDialed() {
    return isDialed;
  }

  private void initChannel(Channel channel) {
    channels.add(channel);
    PendingConnection connection =
        new PendingConnection(pendingLimiter, sockets, new PeerListener() {}, channel);
    channel
        .pipeline()
        .addLast(
            connection,
            new PeerProtocolDetector(this::addFrameHandlers, this::addHttpHandlers, connection));
  }

  private void addFrameHandlers(ChannelPipeline pipeline, PendingConnection connection) {
    pipeline.addLast(
        new FrameDecoder(),
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof byte[] frame
                && HandshakeCodec.decodeRequest(frame).isPresent()) {
              isDialed = true;
            }
            connection.rejectSilently("this member has not started");
          }

          @Override
          public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            connection.reject(PeerSockets.describe(cause));
          }
        });
  }

  private void addHttpHandlers(ChannelPipeline pipeline, PendingConnection connection) {
    pipeline.addLast(
        new HttpServerCodec(RequestTarget.decoderConfig()),
        new PeerHttpHandler(Optional.empty(), httpEndpoints, connection));
  }

  /// Leaves the port, and closes all connections.
  @Override
  public void close() {
    port.detach();
    channels.close().awaitUninterruptibly(); // an event loop can stop without closing its channels
    PeerTransport.stopEventLoop(group);
  }
}
