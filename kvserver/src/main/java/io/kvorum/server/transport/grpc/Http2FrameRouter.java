package io.kvorum.server.transport.grpc;

import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT;
import static io.netty.handler.codec.http2.Http2Exception.streamError;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.ConnectionAdmitter;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.PortLimits;
import io.kvorum.server.transport.net.ReadScheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.HttpConversionUtil;
import io.netty.util.AsciiString;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Demultiplexes gRPC calls and plain HTTP requests on an HTTP/2 connection. Intercepts each frame
/// between Netty's decoder and grpc-java. Streams with a non-gRPC content type become
/// [HttpExchange]s and never reach grpc-java. Confined to the connection's event loop.
final class Http2FrameRouter extends Http2FrameListenerDecorator {
  private static final AsciiString GRPC = AsciiString.cached("application/grpc");
  private static final HttpVersion HTTP_2 = new HttpVersion("HTTP", 2, 0, true);

  /// The payload of the [RequestWindow]'s pings, which tells them apart from grpc-java's.
  private static final long WINDOW_PING = 0x77696e646f77L;

  private final Http2ConnectionEncoder encoder;
  private final DataWriter writer;
  private final Http2Connection connection;
  private final Http2Connection.PropertyKey streamKey; // a GrpcStream or an HttpStream
  private final HttpExchange.ListenerContext http;
  private final ConnectionAdmitter admitter;
  private final RequestWindow window = new RequestWindow();
  private long frameWindowStartNanos = System.nanoTime();
  private int allStreamsFrames; // since then
  private int earlyResets; // likewise
  private @Nullable Future<?> tickTask; // null until the first call

  Http2FrameRouter(
      GrpcHttp2ConnectionHandler grpc,
      DataWriter writer,
      HttpExchange.ListenerContext http,
      ConnectionAdmitter admitter) {
    super(grpc.decoder().frameListener());
    this.encoder = grpc.encoder();
    this.writer = writer;
    this.connection = grpc.connection();
    this.streamKey = connection.newKey();
    this.http = http;
    this.admitter = admitter;
    connection.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamHalfClosed(Http2Stream stream) {
            if (stream.state() == Http2Stream.State.HALF_CLOSED_LOCAL
                && stream.getProperty(streamKey) instanceof GrpcStream call) {
              call.onEndedBeforeClient();
            }
          }

          @Override
          public void onStreamClosed(Http2Stream stream) {
            switch (stream.<Object>getProperty(streamKey)) {
              case GrpcStream call -> call.onClosed();
              case HttpStream request -> request.exchange.onClosed();
              case null, default -> {}
            }
          }
        });
  }

  @Override
  public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings)
      throws Http2Exception {
    admitter.clearPending(context.channel());
    applyWindow();
    if (settings.initialWindowSize() != null) {
      countAllStreamsFrame(context);
    }
    super.onSettingsRead(context, settings);
  }

  @Override
  public void onGoAwayRead(
      ChannelHandlerContext context, int lastStreamId, long errorCode, ByteBuf debugData)
      throws Http2Exception {
    countAllStreamsFrame(context);
    super.onGoAwayRead(context, lastStreamId, errorCode, debugData);
  }

  /// Closes the connection if it exceeds [PortLimits#MAX_EARLY_RESETS]. grpc-java does so if it
  /// exceeds [PortLimits#MAX_RESETS].
  @Override
  public void onRstStreamRead(ChannelHandlerContext context, int streamId, long errorCode)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    if (stream != null && !stream.isHeadersSent()) {
      advanceFrameWindow();
      if (++earlyResets > PortLimits.MAX_EARLY_RESETS) {
        throw flood(context, "too many stream resets");
      }
    }
    try {
      super.onRstStreamRead(context, streamId, errorCode);
    } catch (Http2Exception e) {
      if (e.error() == Http2Error.ENHANCE_YOUR_CALM) {
        ConnectionAdmitter.getAccount(context.channel()).recordRefusal(Refusals.Reason.FLOOD);
      }
      throw e;
    }
  }

  /// Closes the connection if it exceeds [PortLimits#MAX_ALL_STREAMS_FRAMES].
  private void countAllStreamsFrame(ChannelHandlerContext context) throws Http2Exception {
    advanceFrameWindow();
    if (connection.numActiveStreams() > PortLimits.FEW_STREAMS
        && ++allStreamsFrames > PortLimits.MAX_ALL_STREAMS_FRAMES) {
      throw flood(context, "too many SETTINGS or GOAWAY frames");
    }
  }

  private void advanceFrameWindow() {
    long nowNanos = System.nanoTime();
    if (nowNanos - frameWindowStartNanos
        > TimeUnit.SECONDS.toNanos(PortLimits.RESET_WINDOW_SECONDS)) {
      frameWindowStartNanos = nowNanos;
      allStreamsFrames = 0;
      earlyResets = 0;
    }
  }

  private static Http2Exception flood(ChannelHandlerContext context, String reason) {
    ConnectionAdmitter.getAccount(context.channel()).recordRefusal(Refusals.Reason.FLOOD);
    return Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, reason);
  }

  /// Hides pings on TLS connections from grpc-java's keepalive enforcement. etcd does not enforce
  /// its policy there, and clients rely on that. The decoder has already sent the ack, and
  /// grpc-java closes a connection with too many unread acks.
  @Override
  public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
    if (http.tls().isEmpty()) {
      super.onPingRead(context, data);
    }
  }

  @Override
  public void onPingAckRead(ChannelHandlerContext context, long data) throws Http2Exception {
    if (data == WINDOW_PING) {
      window.onPingAck(ReadScheduler.drainCount(context.channel()));
      applyWindow();
    } else if (data != KeepAlivePinger.PING) {
      super.onPingAckRead(context, data);
    }
  }

  /// Credit that the client already has cannot be taken back, so a smaller window takes effect as
  /// that is used up.
  private void applyWindow() throws Http2Exception {
    Http2LocalFlowController requests = connection.local().flowController();
    Http2Stream all = connection.connectionStream();
    requests.incrementWindowSize(all, window.bytes() - requests.initialWindowSize(all));
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext context, int streamId, int increment)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    if (stream != null && stream.getProperty(streamKey) instanceof GrpcStream call) {
      call.onWindowUpdate(increment);
    }
    super.onWindowUpdateRead(context, streamId, increment);
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    onHeadersRead(
        context, streamId, headers, 0, DEFAULT_PRIORITY_WEIGHT, false, padding, endOfStream);
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int streamId,
      Http2Headers headers,
      int streamDependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    ConnectionAccount account = ConnectionAdmitter.getAccount(context.channel());
    if (stream == null || account.isClosed()) {
      return;
    }
    switch (stream.<Object>getProperty(streamKey)) {
      case HttpStream request -> request.exchange.body().add(Unpooled.EMPTY_BUFFER, endOfStream);
      // gRPC requests have no trailers, and grpc-java would treat them as a second call.
      case GrpcStream grpcStream ->
          throw streamError(streamId, Http2Error.PROTOCOL_ERROR, "unexpected request trailers");
      case null, default -> {
        CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
        if (type != null && isGrpc(type)) {
          account.activity().recordUserAgent(headers.get(HttpHeaderNames.USER_AGENT));
          GrpcStream call =
              new GrpcStream(context, encoder, writer, listener, stream, account.openCall());
          stream.setProperty(streamKey, call);
          startTickTask(context);
          startCall(context, call, streamId, headers, endOfStream);
        } else {
          startExchange(context, stream, headers, endOfStream);
        }
      }
    }
  }

  private void startTickTask(ChannelHandlerContext context) {
    if (tickTask == null) {
      long millis = CallStream.TICK_INTERVAL.toMillis();
      Future<?> task =
          context
              .executor()
              .scheduleWithFixedDelay(
                  () -> calls().forEach(GrpcStream::tick), millis, millis, TimeUnit.MILLISECONDS);
      context.channel().closeFuture().addListener(future -> task.cancel(false));
      tickTask = task;
    }
  }

  /// Returns a copy, so that the caller can close streams.
  private List<GrpcStream> calls() {
    List<GrpcStream> calls = new ArrayList<>();
    try {
      connection.forEachActiveStream(stream -> {
        if (stream.getProperty(streamKey) instanceof GrpcStream call) {
          calls.add(call);
        }
        return true;
      });
    } catch (Http2Exception e) {
      throw new IllegalStateException("unexpected visitor exception", e);
    }
    return calls;
  }

  private void startCall(
      ChannelHandlerContext context,
      GrpcStream call,
      int streamId,
      Http2Headers headers,
      boolean endOfStream)
      throws Http2Exception {
    call.account().charge(PortLimits.requestHeapBytes(headers));
    Context callContext = call.addTo(Context.current());
    Context previous = callContext.attach();
    try {
      super.onHeadersRead(
          context, streamId, headers, 0, DEFAULT_PRIORITY_WEIGHT, false, 0, endOfStream);
    } catch (Http2Exception.StreamException e) {
      call.sendStatusBeforeReset(Status.INTERNAL.withDescription("malformed request headers"));
      throw e;
    } finally {
      callContext.detach(previous);
    }
  }

  private void startExchange(
      ChannelHandlerContext context,
      Http2Stream stream,
      Http2Headers headers,
      boolean endOfStream) {
    HttpStream request = new HttpStream(context, stream, headers);
    stream.setProperty(streamKey, request);
    if (endOfStream) {
      request.exchange.body().add(Unpooled.EMPTY_BUFFER, true);
    }
    request.exchange.start();
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = connection.stream(streamId);
    int frameBytes = data.readableBytes() + padding;
    if (window.onData(frameBytes, ReadScheduler.drainCount(context.channel()))) {
      var unused = encoder.writePing(context, false, WINDOW_PING, context.newPromise());
    }
    if (stream == null
        || ConnectionAdmitter.getAccount(context.channel()).isClosed()
        || (!data.isReadable() && !endOfStream)) { // grpc-java would queue even an empty frame
      return frameBytes;
    }
    return switch (stream.<Object>getProperty(streamKey)) {
      case GrpcStream call when call.accept(data, http.maxBodyBytes()) ->
          call.isWithinMessage()
              ? forwardCopy(context, streamId, data, padding, endOfStream)
              : super.onDataRead(context, streamId, data, padding, endOfStream);
      case HttpStream request -> {
        request.unconsumedBytes += frameBytes;
        request.exchange.body().add(data, endOfStream);
        yield 0; // the window is replenished when the exchange reads more
      }
      case null, default -> frameBytes;
    };
  }

  /// grpc-java keeps a frame until its message is complete, which can take long. As a slice, the
  /// frame would keep a whole read buffer, of up to sixteen times its size.
  private int forwardCopy(
      ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    ByteBuf copy = context.alloc().directBuffer(data.readableBytes()).writeBytes(data);
    try {
      return super.onDataRead(context, streamId, copy, padding, endOfStream);
    } finally {
      copy.release();
    }
  }

  // RST_STREAM frames always go to grpc-java, which counts them and ignores unknown streams.

  private static boolean isGrpc(CharSequence contentType) {
    return AsciiString.regionMatches(contentType, true, 0, GRPC, 0, GRPC.length());
  }

  /// Converts HTTP/2 headers to a Netty HTTP/1 request head.
  private static HttpRequest toHttpRequest(Http2Headers headers) {
    HttpRequest head = new DefaultHttpRequest(HTTP_2, HttpMethod.GET, "/");
    CharSequence method = headers.method();
    CharSequence target = headers.path();
    try {
      if (method == null || target == null || target.isEmpty() || target.charAt(0) != '/') {
        throw new IllegalArgumentException("missing method or path");
      }
      head.setMethod(HttpMethod.valueOf(method.toString())).setUri(target.toString());
      for (var header : headers) {
        if (!Http2Headers.PseudoHeaderName.hasPseudoHeaderFormat(header.getKey())) {
          head.headers().add(header.getKey(), header.getValue());
        }
      }
      CharSequence authority = headers.authority();
      if (authority != null) {
        head.headers().set(HttpHeaderNames.HOST, authority);
      }
    } catch (IllegalArgumentException e) {
      head.setDecoderResult(DecoderResult.failure(e));
    }
    return head;
  }

  /// A stream that carries a plain HTTP request.
  private final class HttpStream implements HttpExchange.Transport {
    private final ChannelHandlerContext context;
    private final Http2Stream stream;
    private final HttpExchange exchange;
    private int unconsumedBytes; // received but not yet returned to the flow-control window

    HttpStream(ChannelHandlerContext context, Http2Stream stream, Http2Headers headers) {
      this.context = context;
      this.stream = stream;
      this.exchange = new HttpExchange(http, toHttpRequest(headers), this);
    }

    @Override
    public ChannelHandlerContext context() {
      return context;
    }

    @Override
    public ChannelFuture write(HttpObject message) {
      boolean isLast = message instanceof LastHttpContent;
      ByteBuf data =
          message instanceof HttpContent content ? content.content() : Unpooled.EMPTY_BUFFER;
      ChannelFuture writeFuture = context.newSucceededFuture();
      if (message instanceof HttpResponse head) {
        isLast &= !head.status().equals(HttpResponseStatus.CONTINUE);
        writeFuture =
            encoder.writeHeaders(
                context,
                stream.id(),
                HttpConversionUtil.toHttp2Headers(head, false),
                0,
                isLast && !data.isReadable(),
                context.newPromise());
      }
      if (data.isReadable() || message.equals(LastHttpContent.EMPTY_LAST_CONTENT)) {
        writeFuture = writeData(data, isLast);
      }
      context.channel().flush(); // via the HTTP/2 handler, which applies flow control
      return writeFuture;
    }

    /// Copies the data into a connection buffer, which stays charged until it is written. For
    /// HTTP/1, Netty makes this copy itself.
    private ChannelFuture writeData(ByteBuf data, boolean isLast) {
      ByteBuf copy;
      try {
        copy = context.alloc().directBuffer(data.readableBytes()).writeBytes(data);
      } catch (OutOfMemoryError e) {
        return context.newFailedFuture(e);
      }
      return encoder.writeData(context, stream.id(), copy, 0, isLast, context.newPromise());
    }

    @Override
    public void requestRead() {
      int consumed = unconsumedBytes;
      unconsumedBytes = 0;
      try {
        if (consumed > 0 && connection.local().flowController().consumeBytes(stream, consumed)) {
          context.flush();
        }
      } catch (Http2Exception e) {
        throw new IllegalStateException(e); // more bytes were consumed than received
      }
    }

    @Override
    public void expect(int bytes) {
      try {
        connection.local().flowController().incrementWindowSize(stream, bytes);
      } catch (Http2Exception e) {
        throw new IllegalStateException("the window has overflowed", e);
      }
      context.flush();
    }

    /// Resets the stream if the client is still sending, since the rest of the request is not
    /// needed after a complete response (RFC 9113 §8.1).
    @Override
    public void onResponseSent() {
      if (stream.state().remoteSideOpen()) {
        reset(Http2Error.NO_ERROR);
      }
    }

    @Override
    public void forceClose() {
      reset(Http2Error.INTERNAL_ERROR);
    }

    private void reset(Http2Error error) {
      if (connection.stream(stream.id()) != null && context.channel().isActive()) {
        var unused =
            encoder.writeRstStream(context, stream.id(), error.code(), context.newPromise());
        context.flush();
      }
    }
  }
}
