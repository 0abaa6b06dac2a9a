package io.kvorum.server.net;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.invariant.Invariant;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.net.HttpAnswer.Header;
import io.kvorum.server.tls.Tls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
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
import java.io.InputStream;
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
/// Only [#send] can be called from any thread.
public final class HttpExchange {
  /// The high-water mark of unsent bytes, at which the writer must pause.
  private static final int MAX_UNSENT_BYTES = 64 << 10;

  private static final ByteString CRLF = ByteString.copyFromUtf8("\r\n");

  static final HttpAnswer BAD_REQUEST = HttpAnswer.text(400, "400 Bad Request");

  static final HttpAnswer TOO_MANY_REQUESTS =
      HttpAnswer.text(429, "etcdserver: too many requests\n");

  /// Handles a port's HTTP requests.
  @FunctionalInterface
  public interface Handler {

    /// Called on the connection's event loop as soon as the request head arrives. A request that
    /// never gets a response holds its connection until the client disconnects.
    void handle(HttpExchange exchange);
  }

  /// State shared by all exchanges on a listener.
  ///
  /// @param maxBodyBytes the maximum number of buffered request body bytes
  /// @param tls empty for plaintext connections
  record Service(Handler handler, int maxBodyBytes, OwedAnswers owed, Optional<Tls> tls) {
    Service withoutTls() {
      return new Service(handler, maxBodyBytes, owed, Optional.empty());
    }
  }

  /// The HTTP/1 connection or HTTP/2 stream that carries an exchange.
  interface Wire {
    ChannelHandlerContext context();

    /// Writes a response head, a body chunk, or a full response. The future fails if it cannot be
    /// delivered.
    ChannelFuture write(HttpObject part);

    /// Returns whether a body of unknown length uses chunked encoding, with one chunk per [#write].
    default boolean isChunked() {
      return false;
    }

    /// Writes bytes without chunk framing. Requires [#isChunked].
    default ChannelFuture writeUnframed(ByteBuf bytes) {
      throw new UnsupportedOperationException("chunked encoding requires HTTP/1.1");
    }

    /// Requests more of the body from the client.
    void readOn();

    /// Called when the response has been fully written.
    void answered();

    /// Aborts the connection or stream, so that the client can tell that the response is
    /// incomplete.
    void cut();
  }

  /// The state of the response.
  private enum Progress {
    OWED,
    BEGUN,
    COMPLETE,
    /// The handler has been notified that the response is no longer needed.
    CANCELLED
  }

  private final Service service;
  private final HttpRequest head;
  private final RequestHead request;
  private final HttpBody body;
  private final Wire wire;
  private final CallAccount account;
  private final List<Header> headers = new ArrayList<>();
  private Progress progress = Progress.OWED;
  private boolean isCounted = true; // whether it is counted as an in-flight request
  private int unsentBytes;
  private long remainingChunkBytes;
  private Runnable readyAction = () -> {};
  private Runnable cancelAction = () -> {};

  HttpExchange(Service service, HttpRequest head, Wire wire) {
    this.service = service;
    this.head = head;
    this.request = RequestHead.of(head);
    this.wire = wire;
    this.body = new HttpBody(head, wire, service.maxBodyBytes(), this::refuse);
    this.account = ConnectionGate.accountOf(wire.context().channel()).openCall();
    account.charge(PortLimits.requestHeapBytes(head.headers()) + 2L * head.uri().length());
    service.owed().add();
  }

  /// Dispatches the exchange to its handler, unless the request is malformed.
  void start() {
    if (request.equals(RequestHead.MALFORMED)) {
      refuse(BAD_REQUEST);
    } else if (!account.connection().admits(0)) {
      refuse(TOO_MANY_REQUESTS);
    } else {
      service.handler().handle(this);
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
    return wire.context().executor();
  }

  /// Returns whether the connection uses TLS.
  public boolean isEncrypted() {
    return service.tls().isPresent();
  }

  /// Returns the common name of the client certificate. See [Tls#commonNameOn].
  public Optional<String> commonName() {
    return service.tls().flatMap(tls -> tls.commonNameOn(wire.context().channel()));
  }

  /// Upgrades the exchange to a WebSocket. From then on, inbound messages form the request body,
  /// and each line of the response is sent as a message. Returns false if the upgrade request is
  /// invalid.
  ///
  /// @param protocol the subprotocol to select if the client offers it
  public boolean openWebSocket(String protocol) {
    boolean isOpen =
        WebSocketLines.open(
            wire.context().channel().pipeline(), head, protocol, service.maxBodyBytes());
    if (isOpen) {
      noLongerOwed();
    }
    return isOpen;
  }

  /// Returns the request body. Unread bytes are discarded once the response is complete.
  public HttpBody body() {
    return body;
  }

  /// Adds headers to the eventual response.
  public void addHeaders(List<Header> more) {
    headers.addAll(more);
  }

  /// Sends a complete response. Does nothing if a response has already started or the client has
  /// disconnected.
  public void send(HttpAnswer answer) {
    wire.context().executor().execute(() -> sendNow(answer));
  }

  private void sendNow(HttpAnswer answer) {
    if (progress == Progress.OWED) {
      FullHttpResponse whole =
          new DefaultFullHttpResponse(
              HttpVersion.HTTP_1_1,
              HttpResponseStatus.valueOf(answer.status()),
              isHead()
                  ? Unpooled.EMPTY_BUFFER
                  : Unpooled.wrappedBuffer(answer.body().asReadOnlyByteBuffer()));
      addHeaders(whole, answer.headers());
      HttpUtil.setContentLength(whole, answer.body().size());
      complete(whole);
    }
  }

  private boolean isHead() {
    return request.method().equals("HEAD");
  }

  private void addHeaders(HttpResponse head, List<Header> own) {
    own.forEach(header -> head.headers().add(header.name(), header.value()));
    headers.forEach(header -> head.headers().add(header.name(), header.value()));
    if (body.isHeldBack()) {
      HttpUtil.setKeepAlive(head, false); // the client may or may not still send the body
    }
  }

  private void complete(LastHttpContent last) {
    progress = Progress.COMPLETE;
    body.drop();
    write(last)
        .addListener(
            future -> {
              noLongerOwed();
              wire.answered();
            });
  }

  @CanIgnoreReturnValue
  private ChannelFuture write(HttpObject part) {
    Invariant.check(
        wire.context().executor().inEventLoop(), "response written outside the event loop");
    return cutOnFailure(wire.write(part));
  }

  private ChannelFuture cutOnFailure(ChannelFuture write) {
    return write.addListener(
        result -> {
          if (!result.isSuccess()) {
            wire.cut();
          }
        });
  }

  /// Marks this exchange as serving a gRPC call. Graceful shutdown does not wait for it if the call
  /// is long-lived.
  public void answersCall(MethodDescriptor<?, ?> method) {
    if (!OwedAnswers.areOwed(method)) {
      noLongerOwed();
    }
  }

  /// Stops graceful shutdown from waiting for this response, because it has been sent or may never
  /// finish.
  private void noLongerOwed() {
    if (isCounted) {
      isCounted = false;
      service.owed().remove();
    }
  }

  /// Starts a streamed response. Graceful shutdown does not wait for it: the client can detect the
  /// truncation and retry on another member.
  public void begin(int status, List<Header> own) {
    if (progress != Progress.OWED) {
      return;
    }
    if (isHead()) {
      sendNow(new HttpAnswer(status, own, ByteString.EMPTY));
      cancel();
      return;
    }
    progress = Progress.BEGUN;
    noLongerOwed();
    HttpResponse head =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
    addHeaders(head, own);
    write(head);
  }

  /// Returns whether more data should be written now. Data written regardless is buffered until the
  /// client has read everything before it.
  public boolean isReady() {
    return progress == Progress.BEGUN && unsentBytes < MAX_UNSENT_BYTES;
  }

  /// Sets the action that runs each time the exchange becomes ready again.
  public void onReady(Runnable action) {
    readyAction = action;
  }

  /// Sets the action that runs when the response is no longer needed: the client disconnected, the
  /// port closed, or the request body was rejected. Runs immediately if that has already happened.
  public void onCancel(Runnable action) {
    cancelAction = action;
    if (progress == Progress.CANCELLED) {
      action.run();
    }
  }

  /// Returns whether a streamed response uses HTTP/1.1 chunked encoding.
  public boolean isChunked() {
    return wire.isChunked();
  }

  /// Starts a chunk that spans the next `bytes` bytes passed to [#write(ByteString)]. By default,
  /// each write is a separate chunk. Requires [#isChunked].
  public void beginChunk(long bytes) {
    if (progress == Progress.BEGUN) {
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
    return cutOnFailure(wire.writeUnframed(Unpooled.wrappedBuffer(bytes.asReadOnlyByteBuffer())));
  }

  private ChannelFuture writePiece(ByteString piece) {
    if (remainingChunkBytes == 0) {
      return write(new DefaultHttpContent(Unpooled.wrappedBuffer(piece.asReadOnlyByteBuffer())));
    }
    remainingChunkBytes -= piece.size();
    Invariant.check(remainingChunkBytes >= 0, "a chunk has %d extra bytes", -remainingChunkBytes);
    return writeUnframed(remainingChunkBytes == 0 ? piece.concat(CRLF) : piece);
  }

  /// Writes the next data of a streamed response, or drops it if the exchange has closed.
  public void write(ByteString piece) {
    if (progress == Progress.BEGUN && !piece.isEmpty()) {
      unsentBytes += piece.size();
      writePiece(piece)
          .addListener(
              result -> {
                if (result.isSuccess()) {
                  wire.context().executor().execute(() -> sent(piece.size()));
                } // on failure, the exchange is about to close
              });
    }
  }

  /// Records that bytes were sent. Runs as a separate task, so that a writer yields to other
  /// connections even if its client never applies backpressure.
  private void sent(int bytes) {
    boolean wasReady = isReady();
    unsentBytes -= bytes;
    if (!wasReady && isReady()) {
      readyAction.run();
    }
  }

  /// Completes a streamed response.
  public void end() {
    if (progress == Progress.BEGUN) {
      complete(LastHttpContent.EMPTY_LAST_CONTENT);
    }
  }

  /// Aborts the exchange, so that the client can tell that the response is incomplete.
  public void cut() {
    if (progress == Progress.OWED || progress == Progress.BEGUN) {
      wire.cut();
    }
  }

  /// Copies bytes into network memory, to be buffered until the client reads them. Closing the
  /// returned stream releases the memory. Thread-safe.
  ///
  /// @throws IOException if network memory is exhausted
  public InputStream hold(byte[] bytes, int from, int length) throws IOException {
    try {
      ByteBuf copy = wire.context().alloc().directBuffer(length);
      return new ByteBufInputStream(copy.writeBytes(bytes, from, length), true);
    } catch (OutOfMemoryError e) {
      throw new IOException("network memory is exhausted", e);
    }
  }

  /// Rejects an unacceptable request and cancels the exchange.
  void refuse(HttpAnswer answer) {
    switch (progress) {
      case OWED -> {
        headers.add(new Header("connection", "close"));
        sendNow(answer);
        cancel();
      }
      case BEGUN -> wire.cut();
      case COMPLETE, CANCELLED -> {}
    }
  }

  /// Returns whether the exchange is blocked on the client, which may have disconnected.
  boolean waitsForClient() {
    return switch (progress) {
      case OWED -> body.isAwaited();
      case BEGUN -> unsentBytes > 0;
      case COMPLETE, CANCELLED -> true;
    };
  }

  /// Releases the exchange after it completes or its connection or stream closes.
  void closed() {
    account.end();
    body.drop();
    noLongerOwed();
    if (progress == Progress.OWED || progress == Progress.BEGUN) {
      cancel();
    }
  }

  private void cancel() {
    progress = Progress.CANCELLED;
    cancelAction.run();
  }
}
