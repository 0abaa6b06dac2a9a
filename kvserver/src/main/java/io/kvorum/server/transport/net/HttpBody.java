package io.kvorum.server.transport.net;

import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.Refusals;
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
/// with 413 if its content length or the buffered bytes exceed the port's limit. A large body of
/// known length is read only once it has a [RequestReservation].
///
/// Confined to the connection's event loop.
public final class HttpBody {
  private final HttpRequest head;
  private final HttpExchange.Transport transport;
  private final CallAccount account;
  private final int maxBytes;
  private final Consumer<SimpleHttpResponse> onReject;

  /// True while the client is waiting for `100 Continue`.
  private boolean expectsContinue;

  private ByteBuf buffer = Unpooled.EMPTY_BUFFER;
  private @Nullable Consumer<ByteBuffer> reader; // null unless a read is pending
  private @Nullable RequestReservation reservation; // null unless the body is large
  private long receivedBytes;
  private boolean isDelivering;
  private boolean isComplete;
  private boolean isDiscarded;

  HttpBody(
      HttpRequest head,
      HttpExchange.Transport transport,
      CallAccount account,
      int maxBytes,
      Consumer<SimpleHttpResponse> onReject) {
    this.head = head;
    this.transport = transport;
    this.account = account;
    this.maxBytes = maxBytes;
    this.onReject = onReject;
    this.expectsContinue = HttpUtil.is100ContinueExpected(head);
  }

  /// Passes the received bytes to `callback`, which consumes them by advancing the buffer's
  /// position. If it consumes none, it is called again as more bytes arrive, until the body ends.
  /// To read a body incrementally, call this method once per message.
  public void read(Consumer<ByteBuffer> callback) {
    if (contentLength() > maxBytes) {
      rejectTooLarge();
    } else if (!isDiscarded) {
      reader = callback;
      deliver();
    }
  }

  /// Returns the maximum number of buffered bytes.
  public int maxBytes() {
    return maxBytes;
  }

  /// Returns whether the entire body has been received.
  public boolean isComplete() {
    return isComplete;
  }

  private void deliver() {
    if (isDelivering) {
      return; // reentrant read: the loop below handles it
    }
    isDelivering = true;
    while (reader != null) {
      Consumer<ByteBuffer> consumer = reader;
      reader = null;
      if (!deliverTo(consumer)) {
        reader = consumer;
        break;
      }
    }
    isDelivering = false;
    if (reader != null) {
      requestMore();
    }
  }

  /// Passes the buffered bytes to a reader and returns whether its read is complete.
  private boolean deliverTo(Consumer<ByteBuffer> consumer) {
    if (!buffer.isReadable() && !isComplete) {
      return false;
    }
    ByteBuf retained =
        buffer.retain(); // the reader can close the exchange, which discards the body
    ByteBuffer bytes = retained.nioBuffer().asReadOnlyBuffer();
    try {
      consumer.accept(bytes);
    } finally {
      retained.release();
    }
    if (isDiscarded) {
      return true;
    }
    buffer.skipBytes(bytes.position());
    if (buffer.isReadable()) {
      buffer.discardSomeReadBytes();
    } else {
      release();
    }
    return bytes.position() > 0 || isComplete;
  }

  private void requestMore() {
    if (buffer.readableBytes() > maxBytes) {
      rejectTooLarge();
      return;
    }
    if (reservation == null
        && RequestReservation.isLarge(contentLength())
        && buffer.readableBytes() >= PortLimits.STREAM_WINDOW_BYTES / 2) {
      reservation =
          new RequestReservation(
              account,
              contentLength(),
              transport.context().executor(),
              this::onGranted,
              this::onPreempted);
    }
    if (isWaitingForMemory()) {
      return;
    }
    if (expectsContinue) {
      expectsContinue = false;
      var unused =
          transport.write(
              new DefaultFullHttpResponse(
                  HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
    }
    transport.requestRead();
  }

  private long contentLength() {
    return HttpUtil.getContentLength(head, 0L);
  }

  private void onGranted() {
    if (!isDiscarded && !isComplete) {
      int remainingBytes = (int) Math.max(0, contentLength() - receivedBytes);
      if (buffer.isReadable()) {
        buffer.capacity(buffer.writerIndex() + remainingBytes);
      }
      transport.expect(remainingBytes);
      transport.requestRead();
    }
  }

  private void onPreempted() {
    if (!isDiscarded && !isComplete) {
      account.recordRefusal(Refusals.Reason.PREEMPTED);
      onReject.accept(SimpleHttpResponse.TOO_MANY_REQUESTS);
    }
  }

  /// Returns whether the member has stopped reading, until it has memory for the whole body.
  public boolean isWaitingForMemory() {
    return reservation != null && !reservation.isGranted() && !isDiscarded && !isComplete;
  }

  /// Returns whether memory has been reserved for a body that has not fully arrived.
  public boolean isReceivingLargeBody() {
    return reservation != null && reservation.isGranted() && !isDiscarded && !isComplete;
  }

  /// Releases the memory that was reserved for the body, once all of it has arrived.
  public void releaseReservation() {
    if (reservation != null && (isComplete || isDiscarded)) {
      reservation.release();
    }
  }

  long receivedBytes() {
    return receivedBytes;
  }

  private void rejectTooLarge() {
    onReject.accept(
        SimpleHttpResponse.text(413, "request body is limited to %d bytes\n".formatted(maxBytes)));
  }

  /// Appends bytes received from the client.
  public void add(ByteBuf data, boolean isLast) {
    isComplete |= isLast;
    receivedBytes += data.readableBytes();
    if (isDiscarded) {
      drainRemaining();
      return;
    }
    if (data.isReadable()) {
      if ((reservation == null || isWaitingForMemory()) && !account.tryCharge(0)) {
        onReject.accept(SimpleHttpResponse.TOO_MANY_REQUESTS);
        return;
      }
      append(data);
    }
    deliver();
  }

  /// Copies the bytes, because a body can arrive in tiny chunks. The buffer at least doubles when
  /// it grows.
  private void append(ByteBuf data) {
    if (buffer.capacity() == 0) {
      buffer = transport.context().alloc().directBuffer(data.readableBytes());
    }
    if (!buffer.isWritable(data.readableBytes())) {
      buffer.ensureWritable(Math.max(data.readableBytes(), buffer.readableBytes()));
    }
    buffer.writeBytes(data);
  }

  /// Discards the body, including any bytes that have yet to arrive.
  public void discard() {
    if (!isDiscarded) {
      isDiscarded = true;
      reader = null;
      release();
      drainRemaining();
    }
  }

  private void drainRemaining() {
    if (!isComplete) {
      transport.requestRead();
    }
  }

  private void release() {
    buffer.release();
    buffer = Unpooled.EMPTY_BUFFER;
  }

  boolean expectsContinue() {
    return expectsContinue;
  }

  /// Returns whether a read is pending.
  boolean hasPendingRead() {
    return reader != null;
  }
}
