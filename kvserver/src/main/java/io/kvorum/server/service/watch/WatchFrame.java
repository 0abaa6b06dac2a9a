package io.kvorum.server.service.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.mvcc.watch.WatchSink;
import io.kvorum.server.transport.net.CallStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An encoded `WatchResponse`. The encoded events are shared with every other response that
/// contains them, and are copied only once, into the transport's buffer. Not thread-safe.
///
/// ```
/// head                                    the protobuf-encoded response, without events
/// per event:  5a  varint length  body  [previous]
/// ```
final class WatchFrame extends InputStream
    implements KnownLength, Drainable, CallStream.PartialMessage {
  /// The maximum gRPC message size.
  static final int MAX_BYTES = Integer.MAX_VALUE;

  /// Field 11, length-delimited.
  private static final int EVENT_TAG = (11 << 3) | 2;

  /// Small events are coalesced in a buffer of this size, and large ones bypass it.
  private static final int BUFFER_BYTES = 512;

  private final ByteString head;
  private final List<EncodedEvent> events;
  private final boolean withPrevKv;
  private final long sizeBytes;
  private final long pendingKeyValues;

  /// Set only if an in-process transport reads this stream instead of draining it.
  private @Nullable InputStream bytes;

  WatchFrame(ByteString head, List<EncodedEvent> events, boolean withPrevKv) {
    this(head, events, withPrevKv, head.size() + EncodedEvent.totalSize(events, withPrevKv), 0);
  }

  private WatchFrame(
      ByteString head,
      List<EncodedEvent> events,
      boolean withPrevKv,
      long sizeBytes,
      long pendingKeyValues) {
    this.head = head;
    this.events = events;
    this.withPrevKv = withPrevKv;
    this.sizeBytes = sizeBytes;
    this.pendingKeyValues = pendingKeyValues;
  }

  static WatchFrame withoutEvents(ByteString head) {
    return new WatchFrame(head, List.of(), false);
  }

  /// Returns the prefix of a response whose events are written directly to the HTTP/2 stream. The
  /// frame reports the full response length to gRPC but contains only the head.
  static WatchFrame prefix(ByteString head, WatchMessage.ChunkedEvents message) {
    return new WatchFrame(
        head,
        List.of(),
        false,
        head.size() + message.events().serializedSize(),
        countKeyValues(message.events().count(), message.recipient().withPrevKv()));
  }

  /// Returns the prefix of this response. The caller must write [#eventBytes()] after it.
  WatchFrame prefix() {
    return new WatchFrame(
        head, List.of(), false, sizeBytes, countKeyValues(events.size(), withPrevKv));
  }

  private static long countKeyValues(long events, boolean withPrevKv) {
    return withPrevKv ? 2 * events : events;
  }

  @Override
  public long pendingKeyValues() {
    return pendingKeyValues;
  }

  /// Returns the size of the full response, which cannot be sent if it exceeds [#MAX_BYTES].
  long sizeBytes() {
    return sizeBytes;
  }

  /// Returns how many bytes must be written after this prefix.
  int pendingBytes() {
    return Math.toIntExact(sizeBytes - head.size());
  }

  /// Returns the events in wire format.
  ByteString eventBytes() {
    return UnsafeByteOperations.unsafeWrap(encode(events, withPrevKv));
  }

  static byte[] encode(List<EncodedEvent> events, boolean withPrevKv) {
    byte[] bytes = new byte[Math.toIntExact(EncodedEvent.totalSize(events, withPrevKv))];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      writeEvents(events, withPrevKv, out);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  /// Returns whether [#encode] would return these bytes, without copying the events.
  ///
  /// @param bytes as long as the batch
  static boolean isEncodingOf(byte[] bytes, WatchSink.Batch batch) {
    ComparingStream comparison = new ComparingStream(bytes);
    CodedOutputStream out = CodedOutputStream.newInstance(comparison, BUFFER_BYTES);
    try {
      writeEvents(batch.events(), batch.withPrevKv(), out);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error comparing byte arrays", e);
    }
    return comparison.isEqual;
  }

  private static final class ComparingStream extends OutputStream {
    private final byte[] expected;
    private int position;
    private boolean isEqual = true;

    ComparingStream(byte[] expected) {
      this.expected = expected;
    }

    @Override
    public void write(int b) {
      isEqual &= expected[position++] == (byte) b;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      isEqual &=
          Arrays.equals(expected, position, position + length, bytes, offset, offset + length);
      position += length;
    }
  }

  /// Avoids [ByteString#writeTo(OutputStream)], which makes a defensive copy.
  @Override
  public int drainTo(OutputStream target) throws IOException {
    CodedOutputStream out =
        CodedOutputStream.newInstance(target, (int) Math.min(sizeBytes, BUFFER_BYTES));
    out.writeRawBytes(head);
    writeEvents(events, withPrevKv, out);
    out.flush();
    return (int) sizeBytes;
  }

  private static void writeEvents(
      List<EncodedEvent> events, boolean withPrevKv, CodedOutputStream out) throws IOException {
    for (EncodedEvent event : events) {
      out.writeUInt32NoTag(EVENT_TAG);
      out.writeUInt32NoTag(event.size(withPrevKv));
      out.writeRawBytes(event.body());
      if (withPrevKv) {
        out.writeRawBytes(event.previous());
      }
    }
  }

  @Override
  public int available() throws IOException {
    return bytes == null ? (int) sizeBytes : bytes.available();
  }

  @Override
  public int read() throws IOException {
    return asInputStream().read();
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    return asInputStream().read(target, offset, length);
  }

  private InputStream asInputStream() throws IOException {
    if (bytes == null) {
      ByteArrayOutputStream buffer = new ByteArrayOutputStream((int) sizeBytes);
      drainTo(buffer);
      bytes = new ByteArrayInputStream(buffer.toByteArray());
    }
    return bytes;
  }
}
