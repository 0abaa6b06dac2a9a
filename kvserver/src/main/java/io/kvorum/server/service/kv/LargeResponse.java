package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.transport.net.CallStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A large message that is encoded as it is sent. gRPC queries its length and then drains it
/// directly into the transport's buffers, avoiding an intermediate copy. Even larger messages
/// bypass gRPC: [#sendTo] streams them to HTTP/2 in chunks. Not thread-safe.
final class LargeResponse extends InputStream implements KnownLength, Drainable {
  /// Larger arrays, such as buffered key-values, bypass this buffer.
  private static final int BUFFER_BYTES = 4 << 10;

  /// A segment of the response whose length is known before it is written.
  sealed interface Segment {
    long sizeBytes();

    void writeTo(CodedOutputStream out) throws IOException;

    /// Pre-encoded bytes: headers, counts and the framing of nested responses.
    record Fixed(ByteString bytes) implements Segment {
      @Override
      public long sizeBytes() {
        return bytes.size();
      }

      @Override
      public void writeTo(CodedOutputStream out) throws IOException {
        out.writeRawBytes(bytes);
      }
    }

    /// Key-values of one `RangeResponse` that were buffered during the sizing pass.
    record Buffered(KeyValueBuffer buffer, long from, long to) implements Segment {
      @Override
      public long sizeBytes() {
        return to - from;
      }

      @Override
      public void writeTo(CodedOutputStream out) throws IOException {
        buffer.writeTo(out, from, to);
      }
    }

    /// Key-values of one `RangeResponse` that are read from the store as they are written.
    ///
    /// @param nextBatch returns the next batch, or an empty list when exhausted
    record Scanned(long sizeBytes, Supplier<List<StoredKeyValue>> nextBatch) implements Segment {
      /// Returns a segment for key-values that are read in a single batch.
      static Scanned of(long sizeBytes, Supplier<List<StoredKeyValue>> kvs) {
        Iterator<Supplier<List<StoredKeyValue>>> batches =
            List.of(kvs, List::<StoredKeyValue>of).iterator();
        return new Scanned(sizeBytes, () -> batches.next().get());
      }

      @Override
      public void writeTo(CodedOutputStream out) throws IOException {
        List<StoredKeyValue> kvs = nextBatch.get();
        while (!kvs.isEmpty()) {
          for (StoredKeyValue kv : kvs) {
            RangeConverter.encode(kv, out);
          }
          kvs = nextBatch.get();
        }
      }
    }
  }

  private final List<Segment> segments;
  private final int sizeBytes;

  /// Set only if an in-process transport reads this stream instead of draining it.
  private @Nullable InputStream bytes;

  /// Creates a message from segments. Their total size must not exceed gRPC's maximum (2 GiB - 1).
  LargeResponse(List<Segment> segments) {
    this(segments, Math.toIntExact(segments.stream().mapToLong(Segment::sizeBytes).sum()));
  }

  private LargeResponse(List<Segment> segments, int sizeBytes) {
    this.segments = List.copyOf(segments);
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

  /// Writes the message directly to the HTTP/2 stream, subject to flow control. Throws
  /// [CallClosedException] if the call has closed.
  void sendTo(CallStream body) {
    CallOutputStream stream = new CallOutputStream(body);
    try {
      writeTo(CodedOutputStream.newInstance(stream, BUFFER_BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error", e);
    }
    stream.flush();
  }

  /// Returns the entire encoded message.
  ByteString toByteString() throws IOException {
    byte[] encoded = new byte[sizeBytes];
    writeTo(CodedOutputStream.newInstance(encoded));
    return UnsafeByteOperations.unsafeWrap(encoded);
  }

  @Override
  public int drainTo(OutputStream target) throws IOException {
    writeTo(CodedOutputStream.newInstance(target, BUFFER_BYTES));
    return sizeBytes;
  }

  private void writeTo(CodedOutputStream out) throws IOException {
    for (Segment segment : segments) {
      long before = out.getTotalBytesWritten();
      segment.writeTo(out);
      Invariant.check(
          out.getTotalBytesWritten() - before == segment.sizeBytes(),
          "response segment has %d bytes, expected %d",
          out.getTotalBytesWritten() - before,
          segment.sizeBytes());
    }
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
      bytes = toByteString().newInput();
    }
    return bytes;
  }
}
