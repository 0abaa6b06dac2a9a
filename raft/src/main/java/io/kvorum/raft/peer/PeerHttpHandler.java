package io.kvorum.raft.peer;

import static io.netty.handler.codec.http.HttpHeaderNames.CONNECTION;
import static io.netty.handler.codec.http.HttpHeaderNames.CONTENT_LENGTH;
import static io.netty.handler.codec.http.HttpHeaderNames.CONTENT_TYPE;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Responds to a single HTTP/1 request and closes the connection. A 404 is returned for unknown
/// paths. Every response of a running member includes the cluster ID. Netty's HTTP codec precedes
/// this handler and limits the size of the request line and headers.
///
/// Confined to the connection's event loop.
final class PeerHttpHandler extends ChannelInboundHandlerAdapter {
  private static final String TEXT = "text/plain; charset=utf-8";
  private static final String CLUSTER_ID_HEADER = "X-Etcd-Cluster-ID";

  /// Identifies the member, so that a clone can detect that the original is still running.
  private static final String MEMBER_ID_HEADER = "X-Kvorum-Member-ID";

  private final Optional<PeerIdentity> self;
  private final Function<String, Optional<String>> endpoints;
  private final PendingConnection pendingConnection;
  private boolean hasResponded;

  PeerHttpHandler(
      Optional<PeerIdentity> self,
      Function<String, Optional<String>> endpoints,
      PendingConnection pendingConnection) {
    this.self = self;
    this.endpoints = endpoints;
    this.pendingConnection = pendingConnection;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (!hasResponded && message instanceof HttpRequest request) {
        hasResponded = true;
        handleRequest(context, request);
      } // ignore the body and any further requests
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void handleRequest(ChannelHandlerContext context, HttpRequest request) {
    RequestTarget target = RequestTarget.of(request).orElse(null);
    if (target == null) {
      respond(
          context, HttpResponseStatus.BAD_REQUEST, "400 Bad Request", Map.of(CONTENT_TYPE, TEXT));
      pendingConnection.reject("malformed HTTP request");
      return;
    }
    Optional<String> body = endpoints.apply(target.path());
    if (target.path().equals("*")) {
      respond(context, HttpResponseStatus.OK, "", Map.of());
    } else if (target.redirect().isPresent()) {
      respond(
          context,
          HttpResponseStatus.TEMPORARY_REDIRECT,
          "",
          Map.of(HttpHeaderNames.LOCATION, target.redirect().get()));
    } else if (body.isEmpty()) {
      respond(
          context,
          HttpResponseStatus.NOT_FOUND,
          "404 page not found\n",
          Map.of(CONTENT_TYPE, TEXT));
      // Members routinely ask for what a peer has only in some states.
      if (!PeerServer.HTTP_HOST.equals(request.headers().get(HttpHeaderNames.HOST))) {
        pendingConnection.reject("unknown HTTP path");
      }
    } else if (request.method().equals(HttpMethod.GET)) {
      respond(
          context,
          HttpResponseStatus.OK,
          body.get(),
          Map.of(CONTENT_TYPE, HttpHeaderValues.APPLICATION_JSON));
    } else {
      respond(
          context,
          HttpResponseStatus.METHOD_NOT_ALLOWED,
          "Method Not Allowed\n",
          Map.of(CONTENT_TYPE, TEXT, HttpHeaderNames.ALLOW, "GET"));
      pendingConnection.reject("unsupported HTTP method");
    }
  }

  private void respond(
      ChannelHandlerContext context,
      HttpResponseStatus status,
      String text,
      Map<CharSequence, CharSequence> headers) {
    ByteBuf body =
        ByteBufUtil.encodeString(context.alloc(), CharBuffer.wrap(text), StandardCharsets.UTF_8);
    FullHttpResponse response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status, body);
    self.ifPresent(identity ->
        response
            .headers()
            .set(CLUSTER_ID_HEADER, Long.toHexString(identity.clusterId()))
            .set(MEMBER_ID_HEADER, identity.member().toString()));
    headers.forEach(response.headers()::set);
    response
        .headers()
        .setInt(CONTENT_LENGTH, body.readableBytes())
        .set(CONNECTION, HttpHeaderValues.CLOSE);
    context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    pendingConnection.reject(PeerSockets.describe(cause));
  }
}
