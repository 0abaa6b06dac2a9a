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

/// One HTTP request with its answer, the same for HTTP/1 and HTTP/2.
///
/// ```
/// request ─▶ send                       the whole answer, at once or later
///        └─▶ begin ─▶ write … ─▶ end    an answer in pieces, as fast as the client reads them
/// ```
///
/// The event loop of the connection owns it: handlers and callbacks run there and must not block.
/// Only [#send] may be called by any thread.
public final class HttpExchange {
  /// Bytes that may wait for the client before the writer of an answer has to pause.
  private static final int MAX_UNSENT_BYTES = 64 << 10;

  private static final ByteString CRLF = ByteString.copyFromUtf8("\r\n");

  static final HttpAnswer BAD_REQUEST = HttpAnswer.text(400, "400 Bad Request");

  static final HttpAnswer TOO_MANY_REQUESTS =
      HttpAnswer.text(429, "etcdserver: too many requests\n");

  /// Answers the HTTP requests of a port.
  @FunctionalInterface
  public interface Handler {

    /// Called on the event loop of the connection as soon as the head of a request has come. A
    /// request that is never answered holds its connection until the client gives up.
    void handle(HttpExchange exchange);
  }

  /// What the exchanges of one listen point share.
  ///
  /// @param maxBodyBytes how many bytes of a request's body may wait to be read
  /// @param tls encrypts the connections; empty if they are not encrypted
  record Service(Handler handler, int maxBodyBytes, OwedAnswers owed, Optional<Tls> tls) {
    Service withoutTls() {
      return new Service(handler, maxBodyBytes, owed, Optional.empty());
    }
  }

  /// The connection or stream that an exchange is on.
  interface Wire {
    ChannelHandlerContext context();

    /// Sends the head of an answer, a piece of its body, or all of it. The future fails when the
    /// client does not get it.
    ChannelFuture write(HttpObject part);

    /// Whether a body of unknown length is sent in HTTP/1.1 chunks, one per [#write].
    default boolean isChunked() {
      return false;
    }

    /// Sends bytes without framing them as a chunk. Requires [#isChunked].
    default ChannelFuture writeUnframed(ByteBuf bytes) {
      throw new UnsupportedOperationException("only HTTP/1.1 has chunks");
    }

    /// Lets the client send more of the body.
    void readOn();

    /// Called when the client has the whole answer.
    void answered();

    /// Ends the connection or stream in a way that tells the client that the answer is incomplete.
    void cut();
  }

  /// How much of the answer was sent.
  private enum Progress {
    OWED,
    BEGUN,
    COMPLETE,
    /// The handler was told that its answer is no longer wanted.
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
  private boolean isCounted = true; // whether `service.owed` counts it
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

  /// Passes the exchange to its handler, unless the request is malformed.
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

  /// The account that pays for this exchange.
  public CallAccount account() {
    return account;
  }

  /// The event loop that owns this exchange. Any thread may give it tasks.
  public ScheduledExecutorService loop() {
    return wire.context().executor();
  }

  /// Whether the connection is encrypted.
  public boolean isEncrypted() {
    return service.tls().isPresent();
  }

  /// Returns the common name with which the client has identified itself; see [Tls#commonNameOn].
  public Optional<String> commonName() {
    return service.tls().flatMap(tls -> tls.commonNameOn(wire.context().channel()));
  }

  /// Opens the WebSocket that the request asks for. From then on, what the client sends is the body
  /// of the request, and each line of the answer is a message to the client. Returns false if the
  /// request does not ask in a valid way.
  ///
  /// @param protocol the subprotocol that the server confirms if the client offers it
  public boolean openWebSocket(String protocol) {
    boolean isOpen =
        WebSocketLines.open(
            wire.context().channel().pipeline(), head, protocol, service.maxBodyBytes());
    if (isOpen) {
      noLongerOwed();
    }
    return isOpen;
  }

  /// The body of the request. What was not read is dropped once the answer is complete.
  public HttpBody body() {
    return body;
  }

  /// Adds headers to the answer that the request will get.
  public void addHeaders(List<Header> more) {
    headers.addAll(more);
  }

  /// Sends the whole answer. Does nothing if an answer was already begun, or if the client has
  /// gone.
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
      HttpUtil.setKeepAlive(head, false); // the client may or may not send the body now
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
    Invariant.check(wire.context().executor().inEventLoop(), "an answer from a foreign thread");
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

  /// Says that the answer is that of a gRPC call. A port that closes does not wait for it if the
  /// call lasts as long as its client wants.
  public void answersCall(MethodDescriptor<?, ?> method) {
    if (!OwedAnswers.areOwed(method)) {
      noLongerOwed();
    }
  }

  /// Tells a port that closes not to wait for this answer: it is sent, or may never end.
  private void noLongerOwed() {
    if (isCounted) {
      isCounted = false;
      service.owed().remove();
    }
  }

  /// Begins an answer that is sent in pieces. A port that closes does not wait for its end: the
  /// client sees that the answer is incomplete, and can ask another member.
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

  /// Returns whether the next piece should be written now. A piece that is written anyway takes
  /// memory until the client has read everything before it.
  public boolean isReady() {
    return progress == Progress.BEGUN && unsentBytes < MAX_UNSENT_BYTES;
  }

  /// Sets the action that runs each time the exchange becomes ready again.
  public void onReady(Runnable action) {
    readyAction = action;
  }

  /// Sets the action that runs when the handler's answer is no longer wanted: the client has gone,
  /// the port has closed, or the request was refused because of its body. If that has already
  /// happened, the action runs at once.
  public void onCancel(Runnable action) {
    cancelAction = action;
    if (progress == Progress.CANCELLED) {
      action.run();
    }
  }

  /// Whether the client receives the pieces of a response as HTTP/1.1 chunks.
  public boolean isChunked() {
    return wire.isChunked();
  }

  /// Starts a chunk that spans the next `bytes` bytes passed to [#write(ByteString)]. Otherwise
  /// each piece is a chunk of its own. Requires [#isChunked].
  public void beginChunk(long bytes) {
    if (progress == Progress.BEGUN) {
      Invariant.check(remainingChunkBytes == 0, "a chunk lacks %d bytes", remainingChunkBytes);
      remainingChunkBytes = bytes;
      writeUnframed(ByteString.copyFromUtf8(Long.toHexString(bytes)).concat(CRLF));
    }
  }

  /// The bytes that are still needed to complete the chunk of [#beginChunk].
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

  /// Sends the next piece of an answer that was begun; drops it if the exchange has ended.
  public void write(ByteString piece) {
    if (progress == Progress.BEGUN && !piece.isEmpty()) {
      unsentBytes += piece.size();
      writePiece(piece)
          .addListener(
              result -> {
                if (result.isSuccess()) {
                  wire.context().executor().execute(() -> sent(piece.size()));
                } // otherwise, the exchange will soon be closed
              });
    }
  }

  /// Records that bytes were sent. It runs as a task of its own, so that a writer has to pause even
  /// if its client reads everything at once. Other connections then get their turn.
  private void sent(int bytes) {
    boolean wasReady = isReady();
    unsentBytes -= bytes;
    if (!wasReady && isReady()) {
      readyAction.run();
    }
  }

  /// Completes an answer that was begun.
  public void end() {
    if (progress == Progress.BEGUN) {
      complete(LastHttpContent.EMPTY_LAST_CONTENT);
    }
  }

  /// Ends the exchange in a way that tells the client that the answer is incomplete.
  public void cut() {
    if (progress == Progress.OWED || progress == Progress.BEGUN) {
      wire.cut();
    }
  }

  /// Copies bytes into network memory, where they can wait for the client. Closing the result
  /// releases the memory. Safe for any thread.
  ///
  /// @throws IOException if the network memory is used up
  public InputStream hold(byte[] bytes, int from, int length) throws IOException {
    try {
      ByteBuf copy = wire.context().alloc().directBuffer(length);
      return new ByteBufInputStream(copy.writeBytes(bytes, from, length), true);
    } catch (OutOfMemoryError e) {
      throw new IOException("no network memory is left", e);
    }
  }

  /// Ends the exchange because what the client has sent cannot be accepted.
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

  /// Returns whether the exchange waits for the client, who could be gone.
  boolean waitsForClient() {
    return switch (progress) {
      case OWED -> body.isAwaited();
      case BEGUN -> unsentBytes > 0;
      case COMPLETE, CANCELLED -> true;
    };
  }

  /// Ends the exchange, because it is complete or its connection or stream has closed.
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
