package io.kvorum.server.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The body of an HTTP request. Applies backpressure, so the client can send only as fast as the
/// handler reads.
///
/// Unread bytes are held in a buffer that is charged to the connection. The request is rejected
/// with 413 if its content length or the buffered bytes exceed the port's limit.
///
/// Confined to the connection's event loop.
public final class HttpBody {
  private final HttpRequest head;
  private final HttpExchange.Wire wire;
  private final int maxBytes;
  private final Consumer<HttpAnswer> refusal;

  /// True while the client is waiting for `100 Continue`.
  private boolean isHeldBack;

  private ByteBuf waiting = Unpooled.EMPTY_BUFFER;
  private @Nullable Consumer<ByteBuffer> reader; // null unless a read is pending
  private boolean isReserved;
  private boolean isShowing;
  private boolean hasEnded;
  private boolean isDropped;

  HttpBody(HttpRequest head, HttpExchange.Wire wire, int maxBytes, Consumer<HttpAnswer> refusal) {
    this.head = head;
    this.wire = wire;
    this.maxBytes = maxBytes;
    this.refusal = refusal;
    this.isHeldBack = HttpUtil.is100ContinueExpected(head);
  }

  /// Passes the received bytes to `next`, which consumes them by advancing the buffer's position.
  /// If it consumes none, it is called again as more bytes arrive, until the body ends. To read a
  /// body incrementally, call this method once per message.
  public void read(Consumer<ByteBuffer> next) {
    if (HttpUtil.getContentLength(head, 0L) > maxBytes) {
      refuse();
    } else if (!isDropped) {
      reader = next;
      show();
    }
  }

  /// Returns the maximum number of buffered bytes.
  public int maxBytes() {
    return maxBytes;
  }

  /// Returns whether the entire body has been received.
  public boolean hasEnded() {
    return hasEnded;
  }

  private void show() {
    if (isShowing) {
      return; // reentrant read: the loop below handles it
    }
    isShowing = true;
    while (reader != null) {
      Consumer<ByteBuffer> asked = reader;
      reader = null;
      if (!isServed(asked)) {
        reader = asked;
        break;
      }
    }
    isShowing = false;
    if (reader != null) {
      letIn();
    }
  }

  /// Passes the buffered bytes to a reader and returns whether its read is complete.
  private boolean isServed(Consumer<ByteBuffer> asked) {
    if (!waiting.isReadable() && !hasEnded) {
      return false;
    }
    ByteBuf shown = waiting.retain(); // the reader can close the exchange, which discards the body
    ByteBuffer bytes = shown.nioBuffer().asReadOnlyBuffer();
    try {
      asked.accept(bytes);
    } finally {
      shown.release();
    }
    if (isDropped) {
      return true;
    }
    waiting.skipBytes(bytes.position());
    if (waiting.isReadable()) {
      waiting.discardSomeReadBytes();
    } else {
      release();
    }
    return bytes.position() > 0 || hasEnded;
  }

  private void letIn() {
    if (waiting.readableBytes() > maxBytes) {
      refuse();
      return;
    }
    if (isHeldBack) {
      isHeldBack = false;
      var unused =
          wire.write(
              new DefaultFullHttpResponse(
                  HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
    }
    wire.readOn();
  }

  private void refuse() {
    refusal.accept(
        HttpAnswer.text(413, "request body is limited to %d bytes\n".formatted(maxBytes)));
  }

  /// Appends bytes received from the client.
  void add(ByteBuf more, boolean isLast) {
    hasEnded |= isLast;
    if (isDropped) {
      letRestIn();
      return;
    }
    if (more.isReadable()) {
      if (!reserve()) {
        refusal.accept(HttpExchange.TOO_MANY_REQUESTS);
        return;
      }
      keep(more);
    }
    show();
  }

  /// Preallocates the buffer for a body of known length, if both it and the decoded request fit in
  /// the client's share. This rejects the request early rather than evicting the client midway.
  private boolean reserve() {
    long length = Math.min(HttpUtil.getContentLength(head, 0L), maxBytes);
    if (!isReserved && length > 0) {
      if (!ConnectionGate.accountOf(wire.context().channel()).admits(2 * length)) {
        return false;
      }
      waiting = wire.context().alloc().directBuffer((int) length);
    }
    isReserved = true;
    return true;
  }

  /// Copies the bytes, because a body can arrive in tiny chunks. The buffer at least doubles when
  /// it grows.
  private void keep(ByteBuf more) {
    if (waiting.capacity() == 0) {
      waiting = wire.context().alloc().directBuffer(more.readableBytes());
    }
    if (!waiting.isWritable(more.readableBytes())) {
      waiting.ensureWritable(Math.max(more.readableBytes(), waiting.readableBytes()));
    }
    waiting.writeBytes(more);
  }

  /// Discards the body, including any bytes that have yet to arrive.
  public void drop() {
    if (!isDropped) {
      isDropped = true;
      reader = null;
      release();
      letRestIn();
    }
  }

  private void letRestIn() {
    if (!hasEnded) {
      wire.readOn();
    }
  }

  private void release() {
    waiting.release();
    waiting = Unpooled.EMPTY_BUFFER;
  }

  boolean isHeldBack() {
    return isHeldBack;
  }

  /// Returns whether a read is pending.
  boolean isAwaited() {
    return reader != null;
  }
}
