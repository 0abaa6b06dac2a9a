package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.kvorum.common.Invariant;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// A large message that is encoded as it is sent. gRPC queries its length and then drains it
/// directly into the transport's buffers, avoiding an intermediate copy. A [StreamedResponse]
/// bypasses gRPC, and reads it [in pieces][#readPiece] instead. Not thread-safe.
final class LargeResponse extends InputStream implements KnownLength, Drainable {
  /// Larger arrays, such as buffered key-values, bypass this buffer.
  private static final int BUFFER_BYTES = 4 << 10;

  private static final int SEGMENT_HEAP_BYTES = 128;

  /// A segment of the response whose length is known before it is written.
  sealed interface Segment permits Segment.Fixed, Segment.Buffered, ScannedSegment {
    long sizeBytes();

    /// Writes the bytes in `[from, to)`. Each call must start where the previous one has ended.
    void writeTo(CodedOutputStream out, long from, long to) throws IOException;

    /// Pre-encoded bytes: headers, counts and the framing of nested responses.
    record Fixed(ByteString bytes) implements Segment {
      @Override
      public long sizeBytes() {
        return bytes.size();
      }

      @Override
      public void writeTo(CodedOutputStream out, long from, long to) throws IOException {
        out.writeRawBytes(bytes.substring((int) from, (int) to));
      }
    }

    /// Key-values of one `RangeResponse` that were buffered during the sizing pass.
    record Buffered(KeyValueBuffer buffer, long start, long end) implements Segment {
      @Override
      public long sizeBytes() {
        return end - start;
      }

      @Override
      public void writeTo(CodedOutputStream out, long from, long to) throws IOException {
        buffer.writeTo(out, start + from, start + to);
      }
    }
  }

  private final Queue<Segment> segments; // finished ones are dropped, because each keeps a key
  private final int sizeBytes;
  private int readBytes;
  private long segmentOffset; // how much of the first segment has been read

  /// Set only if an in-process transport reads this stream instead of draining it.
  private @Nullable InputStream bytes;

  /// Creates a message from segments. Their total size must not exceed gRPC's maximum (2 GiB - 1).
  LargeResponse(List<Segment> segments) {
    this(segments, Math.toIntExact(segments.stream().mapToLong(Segment::sizeBytes).sum()));
  }

  private LargeResponse(List<Segment> segments, int sizeBytes) {
    this.segments = new ArrayDeque<>(segments);
    this.sizeBytes = sizeBytes;
  }

  /// Returns a placeholder that reports this message's length to gRPC but writes no bytes.
  LargeResponse placeholder() {
    return new LargeResponse(List.of(), sizeBytes);
  }

  @Override
  public int available() throws IOException {
    return bytes == null ? sizeBytes : bytes.available();
  }

  int unreadBytes() {
    return sizeBytes - readBytes;
  }

  /// Estimates the heap that this keeps between two pieces.
  long heapBytes() {
    return (long) segments.size() * SEGMENT_HEAP_BYTES
        + (segments.peek() instanceof ScannedSegment current ? current.keyBytes() : 0);
  }

  /// Encodes the next `length` bytes of the message.
  ByteString readPiece(int length) {
    byte[] encoded = new byte[length];
    try {
      writeTo(CodedOutputStream.newInstance(encoded), length);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    return UnsafeByteOperations.unsafeWrap(encoded);
  }

  @Override
  public int drainTo(OutputStream target) throws IOException {
    writeTo(
        CodedOutputStream.newInstance(target, BUFFER_BYTES), segments.isEmpty() ? 0 : sizeBytes);
    return sizeBytes;
  }

  private void writeTo(CodedOutputStream out, int length) throws IOException {
    for (long remaining = length; remaining > 0; ) {
      Segment segment = segments.element();
      long end = Math.min(segment.sizeBytes(), segmentOffset + remaining);
      segment.writeTo(out, segmentOffset, end);
      remaining -= end - segmentOffset;
      segmentOffset = end;
      if (end == segment.sizeBytes()) {
        segments.remove();
        segmentOffset = 0;
      }
    }
    Invariant.check(
        out.getTotalBytesWritten() == length,
        "wrote %d bytes of a response, expected %d",
        out.getTotalBytesWritten(),
        length);
    readBytes += length;
    out.flush();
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
      bytes = readPiece(sizeBytes).newInput();
    }
    return bytes;
  }
}
