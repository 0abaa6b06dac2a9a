package io.kvorum.server.transport.net;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.common.Invariant;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import io.kvorum.server.transport.tls.Tls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;

/// An HTTP request and its response, over either HTTP/1 or HTTP/2.
///
/// ```
/// request ─▶ send                       a complete response, now or later
///        └─▶ begin ─▶ write … ─▶ end    a streamed response, with backpressure
/// ```
///
/// Confined to the connection's event loop, where handlers and callbacks run and must not block.
/// Only [#send] may be called from any thread.
public final class HttpExchange {
  /// The high-water mark of unsent bytes, at which the writer must pause.
  private static final int MAX_UNSENT_BYTES = 64 << 10;

  private static final ByteString CRLF = ByteString.copyFromUtf8("\r\n");

  static final SimpleHttpResponse BAD_REQUEST = SimpleHttpResponse.text(400, "400 Bad Request");

  /// Handles a port's HTTP requests.
  @FunctionalInterface
  public interface Handler {

    /// Called on the connection's event loop as soon as the request head arrives. A request that
    /// never gets a response holds its connection until the client disconnects.
    void handle(HttpExchange exchange);

    /// If false, the listener closes HTTP/2 connections, so that gRPC clients use another member.
    /// With TLS, it then prefers HTTP/1.1 in ALPN, for clients that offer both.
    default boolean acceptsHttp2() {
      return true;
    }

    /// Called when a client begins to speak HTTP/2, before [#acceptsHttp2] decides about its
    /// connection.
    default void onHttp2Preface() {}
  }

  /// State shared by all exchanges on a listener.
  ///
  /// @param maxBodyBytes the maximum number of buffered request body bytes
  /// @param tls empty for plaintext connections
  public record ListenerContext(
      Handler handler, int maxBodyBytes, InFlightRequestTracker inFlight, Optional<Tls> tls) {
    public ListenerContext withoutTls() {
      return new ListenerContext(handler, maxBodyBytes, inFlight, Optional.empty());
    }
  }

  /// The HTTP/1 connection or HTTP/2 stream that carries an exchange.
  public interface Transport {
    ChannelHandlerContext context();

    /// Writes a response head, a body chunk, or a full response. The future fails if it cannot be
    /// delivered.
    ChannelFuture write(HttpObject message);

    /// Returns whether a body of unknown length uses chunked encoding, with one chunk per [#write].
    default boolean isChunked() {
      return false;
    }

    /// Writes bytes without chunk framing. Requires [#isChunked].
    default ChannelFuture writeUnframed(ByteBuf bytes) {
      throw new UnsupportedOperationException("chunked encoding requires HTTP/1.1");
    }

    /// Requests more of the body from the client.
    void requestRead();

    /// Allows the client to send this much more of the body without waiting for [#requestRead].
    default void expect(int bytes) {}

    /// Called when the response has been fully written.
    void onResponseSent();

    /// Aborts the connection or stream, so that the client can tell that the response is
    /// incomplete.
    void forceClose();
  }

  /// The state of the response.
  private enum State {
    PENDING,
    STREAMING,
    COMPLETE,
    /// The handler has been notified that the response is no longer needed.
    CANCELLED
  }

  private final ListenerContext listenerContext;
  private final HttpRequest head;
  private final RequestHead request;
  private final HttpBody body;
  private final Transport transport;
  private final CallAccount account;
  private final List<Header> headers = new ArrayList<>();
  private State state = State.PENDING;
  private boolean isTracked = true; // whether it is counted as an in-flight request
  private int unsentBytes;
  private long sentBytes;
  private long remainingChunkBytes;
  private Runnable readyAction = () -> {};
  private Runnable cancelAction = () -> {};

  public HttpExchange(ListenerContext listenerContext, HttpRequest head, Transport transport) {
    this.listenerContext = listenerContext;
    this.head = head;
    this.request = RequestHead.of(head);
    this.transport = transport;
    this.account = ConnectionAdmitter.getAccount(transport.context().channel()).openCall();
    this.body =
        new HttpBody(head, transport, account, listenerContext.maxBodyBytes(), this::reject);
    account.connection().activity().recordUserAgent(request.headers().get("user-agent"));
    account.charge(PortLimits.requestHeapBytes(head.headers()) + 2L * head.uri().length());
    listenerContext.inFlight().increment();
  }

  /// Dispatches the exchange to its handler, unless the request is malformed.
  public void start() {
    if (request.equals(RequestHead.MALFORMED)) {
      reject(BAD_REQUEST);
    } else if (!account.tryCharge(0)) {
      reject(SimpleHttpResponse.TOO_MANY_REQUESTS);
    } else {
      listenerContext.handler().handle(this);
    }
  }

  public RequestHead request() {
    return request;
  }

  /// Returns the account that this exchange is charged to.
  public CallAccount account() {
    return account;
  }

  /// Returns the event loop that owns this exchange. Any thread can submit tasks to it.
  public ScheduledExecutorService loop() {
    return transport.context().executor();
  }

  /// See [CallStream#defer].
  public void defer(CallAccount call, Runnable task) {
    ReadScheduler.defer(transport.context().channel(), call, task);
  }

  /// Returns whether the connection uses TLS.
  public boolean isEncrypted() {
    return listenerContext.tls().isPresent();
  }

  /// Returns the common name of the client certificate. See [Tls#clientCommonName].
  public Optional<String> commonName() {
    return listenerContext
        .tls()
        .flatMap(tls -> tls.clientCommonName(transport.context().channel()));
  }

  /// Upgrades the exchange to a WebSocket. From then on, inbound messages form the request body,
  /// and each line of the response is sent as a message. Returns false if the upgrade request is
  /// invalid.
  ///
  /// @param protocol the subprotocol to select if the client offers it
  public boolean upgradeToWebSocket(String protocol) {
    boolean upgraded =
        WebSocketBridge.upgrade(
            transport.context().channel().pipeline(),
            head,
            protocol,
            listenerContext.maxBodyBytes());
    if (upgraded) {
      untrack();
    }
    return upgraded;
  }

  /// Returns the request body. Unread bytes are discarded once the response is complete.
  public HttpBody body() {
    return body;
  }

  /// Adds headers to the eventual response.
  public void addHeaders(List<Header> extraHeaders) {
    headers.addAll(extraHeaders);
  }

  /// Sends a complete response. Does nothing if a response has already started or the client has
  /// disconnected.
  public void send(SimpleHttpResponse response) {
    transport.context().executor().execute(() -> sendNow(response));
  }

  private void sendNow(SimpleHttpResponse response) {
    if (state == State.PENDING) {
      FullHttpResponse fullResponse =
          new DefaultFullHttpResponse(
              HttpVersion.HTTP_1_1,
              HttpResponseStatus.valueOf(response.status()),
              isHead() || response.status() == HttpResponseStatus.NOT_MODIFIED.code()
                  ? Unpooled.EMPTY_BUFFER
                  : Unpooled.wrappedBuffer(response.body().asReadOnlyByteBuffer()));
      addHeaders(fullResponse, response.headers());
      HttpUtil.setContentLength(fullResponse, response.body().size());
      complete(fullResponse);
    }
  }

  private boolean isHead() {
    return request.method().equals("HEAD");
  }

  private void addHeaders(HttpResponse head, List<Header> responseHeaders) {
    responseHeaders.forEach(header -> head.headers().add(header.name(), header.value()));
    headers.forEach(header -> head.headers().add(header.name(), header.value()));
    if (body.expectsContinue()) {
      HttpUtil.setKeepAlive(head, false); // the client may or may not still send the body
    }
  }

  private void complete(LastHttpContent last) {
    state = State.COMPLETE;
    body.discard();
    write(last)
        .addListener(future -> {
          untrack();
          transport.onResponseSent();
        });
  }

  @CanIgnoreReturnValue
  private ChannelFuture write(HttpObject message) {
    Invariant.check(
        transport.context().executor().inEventLoop(), "response written outside the event loop");
    return abortOnFailure(transport.write(message));
  }

  private ChannelFuture abortOnFailure(ChannelFuture write) {
    return write.addListener(result -> {
      if (!result.isSuccess()) {
        transport.forceClose();
      }
    });
  }

  /// Marks this exchange as serving a gRPC call. Graceful shutdown does not wait for it if the call
  /// is long-lived.
  public void markGrpcCall(MethodDescriptor<?, ?> method) {
    if (!listenerContext.inFlight().isTracked(method)) {
      untrack();
    }
  }

  /// Stops graceful shutdown from waiting for this response, because it has been sent or may never
  /// finish.
  private void untrack() {
    if (isTracked) {
      isTracked = false;
      listenerContext.inFlight().decrement();
    }
  }

  /// Starts a streamed response. Graceful shutdown does not wait for it: the client can detect the
  /// truncation and retry on another member.
  public void begin(int status, List<Header> responseHeaders) {
    if (state != State.PENDING) {
      return;
    }
    if (isHead()) {
      sendNow(new SimpleHttpResponse(status, responseHeaders, ByteString.EMPTY));
      cancel();
      return;
    }
    state = State.STREAMING;
    untrack();
    HttpResponse head =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
    addHeaders(head, responseHeaders);
    write(head);
  }

  /// Returns whether more data can be written without excessive buffering. Data written while this
  /// is false is buffered until the client has read everything before it.
  public boolean isReady() {
    return state == State.STREAMING && unsentBytes < MAX_UNSENT_BYTES;
  }

  /// Sets the action that runs each time the exchange becomes ready again.
  public void onReady(Runnable action) {
    readyAction = action;
  }

  /// Sets the action that runs when the response is no longer needed: the client disconnected, the
  /// port closed, or the request body was rejected. Runs immediately if that has already happened.
  public void onCancel(Runnable action) {
    cancelAction = action;
    if (state == State.CANCELLED) {
      action.run();
    }
  }

  /// Returns whether a streamed response uses HTTP/1.1 chunked encoding.
  public boolean isChunked() {
    return transport.isChunked();
  }

  /// Starts a chunk that spans the next `bytes` bytes passed to [#write(ByteString)]. By default,
  /// each write is a separate chunk. Requires [#isChunked].
  public void beginChunk(long bytes) {
    if (state == State.STREAMING) {
      Invariant.check(remainingChunkBytes == 0, "chunk is %d bytes short", remainingChunkBytes);
      remainingChunkBytes = bytes;
      writeUnframed(ByteString.copyFromUtf8(Long.toHexString(bytes)).concat(CRLF));
    }
  }

  /// Returns the number of bytes remaining in the chunk started by [#beginChunk].
  public long remainingChunkBytes() {
    return remainingChunkBytes;
  }

  @CanIgnoreReturnValue
  private ChannelFuture writeUnframed(ByteString bytes) {
    return abortOnFailure(
        transport.writeUnframed(Unpooled.wrappedBuffer(bytes.asReadOnlyByteBuffer())));
  }

  private ChannelFuture writeData(ByteString data) {
    if (remainingChunkBytes == 0) {
      return write(new DefaultHttpContent(Unpooled.wrappedBuffer(data.asReadOnlyByteBuffer())));
    }
    remainingChunkBytes -= data.size();
    Invariant.check(
        remainingChunkBytes >= 0,
        "chunk exceeds its declared size by %d bytes",
        -remainingChunkBytes);
    return writeUnframed(remainingChunkBytes == 0 ? data.concat(CRLF) : data);
  }

  /// Writes the next part of a streamed response, or drops it if the exchange has closed.
  public void write(ByteString data) {
    if (state == State.STREAMING && !data.isEmpty()) {
      unsentBytes += data.size();
      writeData(data)
          .addListener(result -> {
            if (result.isSuccess()) {
              transport.context().executor().execute(() -> onBytesSent(data.size()));
            } // on failure, the exchange is about to close
          });
    }
  }

  /// Records that bytes were sent. Runs as a separate task, so that a writer yields to other
  /// connections even if its client never applies backpressure.
  private void onBytesSent(int bytes) {
    boolean wasReady = isReady();
    unsentBytes -= bytes;
    sentBytes += bytes;
    if (!wasReady && isReady()) {
      readyAction.run();
    }
  }

  /// See [CallStream#position].
  public long position() {
    return body.receivedBytes() + sentBytes;
  }

  /// Completes a streamed response.
  public void end() {
    if (state == State.STREAMING) {
      complete(LastHttpContent.EMPTY_LAST_CONTENT);
    }
  }

  /// Aborts the exchange, so that the client can tell that the response is incomplete.
  public void abort() {
    if (state == State.PENDING || state == State.STREAMING) {
      transport.forceClose();
    }
  }

  /// Returns a direct buffer that is charged to the connection until it is released. Thread-safe.
  ///
  /// @throws IOException if direct memory is exhausted
  public ByteBuf allocate(int length) throws IOException {
    try {
      return transport.context().alloc().directBuffer(length);
    } catch (OutOfMemoryError e) {
      throw new IOException("network memory is exhausted", e);
    }
  }

  /// Rejects an unacceptable request and cancels the exchange.
  void reject(SimpleHttpResponse response) {
    switch (state) {
      case PENDING -> {
        headers.add(new Header("connection", "close"));
        sendNow(response);
        cancel();
      }
      case STREAMING -> transport.forceClose();
      case COMPLETE, CANCELLED -> {}
    }
  }

  /// Returns whether the exchange is blocked on the client, which may have disconnected.
  boolean isWaitingForClient() {
    return switch (state) {
      case PENDING -> body.hasPendingRead() && !body.isWaitingForMemory();
      case STREAMING -> unsentBytes > 0;
      case COMPLETE, CANCELLED -> true;
    };
  }

  /// Releases the exchange after it completes or its connection or stream closes.
  public void onClosed() {
    account.finish();
    body.discard();
    body.releaseReservation();
    untrack();
    if (state == State.PENDING || state == State.STREAMING) {
      cancel();
    }
  }

  private void cancel() {
    state = State.CANCELLED;
    cancelAction.run();
  }
}
