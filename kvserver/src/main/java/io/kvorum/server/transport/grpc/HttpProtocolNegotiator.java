package io.kvorum.server.transport.grpc;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.FairExecutor;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.transport.net.ConnectionAdmitter;
import io.kvorum.server.transport.net.Http1Connection;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.LingeringCloseHandler;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.tls.Tls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpScheme;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects a connection's protocol from its first bytes. Installed as grpc-java's protocol
/// negotiator for every connection to a listener.
///
/// ```
/// "PRI "            HTTP/2: grpc-java's handler, with Http2FrameRouter wrapping its listener
/// another letter    HTTP/1: Http1Connection
/// TLS handshake     rejected with an HTTP/1 response, which tells the client that the port is plaintext
/// anything else     closed (port scanners, garbage)
/// ```
///
/// On a TLS listener, detection applies to the first bytes after the handshake. ALPN only
/// advertises that both protocols are available.
///
/// @param handshakePool runs TLS handshake cryptography
/// @param isTlsOptional whether a TLS listener also accepts plaintext connections
record HttpProtocolNegotiator(
    ConnectionAdmitter admitter,
    FairExecutor handshakePool,
    HttpExchange.ListenerContext defaultContext,
    boolean isTlsOptional,
    PortLimits.KeepAlive keepAlive)
    implements InternalProtocolNegotiator.ProtocolNegotiator {
  private static final Logger LOG = LoggerFactory.getLogger(HttpProtocolNegotiator.class);
  private static final byte[] HTTP_2_PREFIX = "PRI ".getBytes(StandardCharsets.US_ASCII);
  private static final byte TLS_HANDSHAKE = 0x16;
  private static final byte[] PLAINTEXT_PORT_RESPONSE =
      "HTTP/1.0 400 Bad Request\r\n\r\nClient sent a TLS handshake to a port without TLS.\n"
          .getBytes(StandardCharsets.US_ASCII);

  @Override
  public AsciiString scheme() {
    return (defaultContext.tls().isPresent() ? HttpScheme.HTTPS : HttpScheme.HTTP).name();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return InternalProtocolNegotiators.waitUntilActiveHandler(
        new DetectionHandler(grpc), grpc.getNegotiationLogger());
  }

  @Override
  public void close() {}

  /// Inspects the first bytes. Like grpc-java's own negotiation handlers, it replaces itself in the
  /// pipeline and forwards the event that carries the connection's addresses. Confined to the
  /// connection's event loop.
  private final class DetectionHandler extends ByteToMessageDecoder {
    private final GrpcHttp2ConnectionHandler grpc;

    /// grpc-java's negotiation event, which arrives before the first byte.
    private @Nullable ProtocolNegotiationEvent negotiationEvent;

    /// Replaced by a copy without TLS if the connection is plaintext.
    private HttpExchange.ListenerContext listenerContext = defaultContext;

    DetectionHandler(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      admitter.admit(context.channel());
      if (defaultContext.tls().isPresent()) {
        ChannelHandler tls =
            defaultContext
                .tls()
                .get()
                .newServerHandler(
                    handshakeExecutor(context.channel()),
                    defaultContext.handler().acceptsHttp2()
                        ? Tls.Preference.DEFAULT
                        : Tls.Preference.HTTP_1);
        context
            .pipeline()
            .addBefore(context.name(), null, isTlsOptional ? new TlsDetector(tls) : tls);
      }
    }

    /// Installs the TLS handler if the first byte starts a handshake, and removes itself otherwise.
    /// Either way, buffered bytes are forwarded to the next handler.
    private final class TlsDetector extends ByteToMessageDecoder {
      private final ChannelHandler tls;

      TlsDetector(ChannelHandler tls) {
        this.tls = tls;
      }

      @Override
      protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
        if (in.getByte(in.readerIndex()) == TLS_HANDSHAKE) {
          context.pipeline().replace(this, null, tls);
        } else {
          listenerContext = defaultContext.withoutTls();
          context.pipeline().remove(this);
        }
      }
    }

    /// Skips the task if the client disconnected while it was queued.
    private Executor handshakeExecutor(Channel channel) {
      return task ->
          handshakePool.execute(
              ConnectionAdmitter.getAccount(channel),
              () -> {
                if (channel.isOpen()) {
                  task.run();
                }
              });
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
      if (event instanceof ProtocolNegotiationEvent grpcEvent) {
        negotiationEvent = grpcEvent;
      } else {
        super.userEventTriggered(context, event);
      }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      listenerContext
          .tls()
          .flatMap(tls -> tls.clientCommonName(context.channel()))
          .ifPresent(ConnectionAdmitter.getAccount(context.channel())::authenticate);
      int prefixLength = Math.min(in.readableBytes(), HTTP_2_PREFIX.length);
      for (int i = 0; i < prefixLength; i++) {
        if (in.getByte(in.readerIndex() + i) != HTTP_2_PREFIX[i]) {
          switchToHttp1OrClose(context, in);
          return;
        }
      }
      if (prefixLength < HTTP_2_PREFIX.length) {
        return;
      }
      ConnectionAccount account = ConnectionAdmitter.getAccount(context.channel());
      defaultContext.handler().onHttp2Preface();
      if (!defaultContext.handler().acceptsHttp2()) {
        in.skipBytes(in.readableBytes());
        LingeringCloseHandler.closeNow(context.channel());
      } else if (account.mustBackOff()) {
        in.skipBytes(in.readableBytes());
        ConnectionAdmitter.refuse(context.channel(), Refusals.Reason.CONNECTIONS);
      } else {
        switchToHttp2(context);
      }
    }

    private void switchToHttp2(ChannelHandlerContext context) {
      ProtocolNegotiationEvent event = negotiationEvent;
      if (event == null) {
        throw new IllegalStateException("received data before grpc-java's negotiation event");
      }
      DataWriter writer = new DataWriter(grpc.encoder());
      grpc.decoder().frameListener(new Http2FrameRouter(grpc, writer, listenerContext, admitter));
      context.pipeline().addLast(writer);
      context.pipeline().addBefore(context.name(), null, new WriteYieldHandler(System::nanoTime));
      if (keepAlive.interval().isPositive() && keepAlive.timeout().isPositive()) {
        context
            .pipeline()
            .addBefore(context.name(), null, new KeepAlivePinger(grpc.encoder(), keepAlive));
      }
      context
          .pipeline()
          .replace(this, null, InternalProtocolNegotiators.grpcNegotiationHandler(grpc));
      context.fireUserEventTriggered(withCommonName(event, context.channel()));
    }

    private ProtocolNegotiationEvent withCommonName(
        ProtocolNegotiationEvent event, Channel channel) {
      return listenerContext
          .tls()
          .flatMap(tls -> tls.clientCommonName(channel))
          .map(name ->
              InternalProtocolNegotiationEvent.withAttributes(
                  event,
                  InternalProtocolNegotiationEvent.getAttributes(event).toBuilder()
                      .set(ClientPort.COMMON_NAME, name)
                      .build()))
          .orElse(event);
    }

    private void switchToHttp1OrClose(ChannelHandlerContext context, ByteBuf in) {
      byte first = in.getByte(in.readerIndex());
      if (!Character.isLetter(first)) {
        in.skipBytes(in.readableBytes());
        reject(context, first == TLS_HANDSHAKE && listenerContext.tls().isEmpty());
        return;
      }
      grpc.notifyUnused(); // grpc-java stops tracking the connection but leaves it open
      context.pipeline().removeLast(); // grpc-java's handler that buffers writes during negotiation
      Http1Connection.addTo(context.pipeline(), listenerContext, admitter);
      context.pipeline().remove(this);
    }

    private void reject(ChannelHandlerContext context, boolean isHandshake) {
      if (isHandshake) {
        LOG.atWarn()
            .addKeyValue("remote-addr", context.channel().remoteAddress())
            .addKeyValue("error", "received a TLS handshake on a plaintext port")
            .log("rejected connection on client endpoint");
        var unused = context.writeAndFlush(Unpooled.copiedBuffer(PLAINTEXT_PORT_RESPONSE));
      }
      LingeringCloseHandler.closeNow(context.channel());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      // On a TLS failure, the SslHandler sends an alert and then closes the connection.
      if (!(cause.getCause() instanceof SSLException)) {
        LingeringCloseHandler.closeNow(context.channel());
      }
    }
  }
}
