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

/// The body of an HTTP request. The client may send only as much of it as the handler wants to
/// read, and has to wait with the rest.
///
/// Bytes that were received and not read yet wait in a buffer that is charged to the connection. If
/// more of them would have to wait than the port allows, the request is refused with 413, and so is
/// one that announces a longer body.
///
/// Belongs to the event loop of the connection.
public final class HttpBody {
  private final HttpRequest head;
  private final HttpExchange.Wire wire;
  private final int maxBytes;
  private final Consumer<HttpAnswer> refusal;

  /// True while the client waits for `100 Continue` before it sends the body.
  private boolean isHeldBack;

  private ByteBuf waiting = Unpooled.EMPTY_BUFFER;
  private @Nullable Consumer<ByteBuffer> reader; // null unless one waits for more bytes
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

  /// Passes the received bytes to `next`, which takes some by moving the position of the buffer. If
  /// it takes none, it is called again when more bytes have come, until the body has ended. To read
  /// a body of several parts, call this method once for each part.
  public void read(Consumer<ByteBuffer> next) {
    if (HttpUtil.getContentLength(head, 0L) > maxBytes) {
      refuse();
    } else if (!isDropped) {
      reader = next;
      show();
    }
  }

  /// Returns how many bytes may wait to be read.
  public int maxBytes() {
    return maxBytes;
  }

  /// Returns whether the whole body was received.
  public boolean hasEnded() {
    return hasEnded;
  }

  private void show() {
    if (isShowing) {
      return; // the reader asks for the next part: the loop below goes on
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

  /// Passes the waiting bytes to one reader, and returns whether that reader is done.
  private boolean isServed(Consumer<ByteBuffer> asked) {
    if (!waiting.isReadable() && !hasEnded) {
      return false;
    }
    ByteBuf shown = waiting.retain(); // the reader may end the exchange, which drops the body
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
        HttpAnswer.text(413, "the body of a request may have %d bytes\n".formatted(maxBytes)));
  }

  /// Adds bytes that the client has sent.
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

  /// Allocates the buffer for a body of known length at once, if the client has room for it and for
  /// the decoded request. That way it is rejected early, instead of being evicted halfway.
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

  /// Copies the bytes, because a body can come in very small pieces. The buffer at least doubles
  /// each time it grows.
  private void keep(ByteBuf more) {
    if (waiting.capacity() == 0) {
      waiting = wire.context().alloc().directBuffer(more.readableBytes());
    }
    if (!waiting.isWritable(more.readableBytes())) {
      waiting.ensureWritable(Math.max(more.readableBytes(), waiting.readableBytes()));
    }
    waiting.writeBytes(more);
  }

  /// Drops the body, and what the client still sends of it.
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

  /// Returns whether a reader waits for more bytes.
  boolean isAwaited() {
    return reader != null;
  }
}
