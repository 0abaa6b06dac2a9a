package io.kvorum.server.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.replica.kv.ApiRanges;
import io.kvorum.server.net.CallStream;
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
final class LargeAnswer extends InputStream implements KnownLength, Drainable {
  /// Larger arrays, such as buffered key-values, bypass this buffer.
  private static final int BUFFER_BYTES = 4 << 10;

  /// A segment of the response whose length is known before it is written.
  sealed interface Part {
    long sizeBytes();

    void writeTo(CodedOutputStream out) throws IOException;

    /// Pre-encoded bytes: headers, counts and the framing of nested responses.
    record Fixed(ByteString bytes) implements Part {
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
    record Kept(KeptPairs pairs, long from, long to) implements Part {
      @Override
      public long sizeBytes() {
        return to - from;
      }

      @Override
      public void writeTo(CodedOutputStream out) throws IOException {
        pairs.writeTo(out, from, to);
      }
    }

    /// Key-values of one `RangeResponse` that are read from the store as they are written.
    ///
    /// @param nextPairs returns the next batch, or an empty list when exhausted
    record Pairs(long sizeBytes, Supplier<List<KeyValue>> nextPairs) implements Part {
      /// Returns a segment for key-values that are read in a single batch.
      static Pairs of(long sizeBytes, Supplier<List<KeyValue>> pairs) {
        Iterator<Supplier<List<KeyValue>>> once = List.of(pairs, List::<KeyValue>of).iterator();
        return new Pairs(sizeBytes, () -> once.next().get());
      }

      @Override
      public void writeTo(CodedOutputStream out) throws IOException {
        List<KeyValue> pairs = nextPairs.get();
        while (!pairs.isEmpty()) {
          for (KeyValue pair : pairs) {
            ApiRanges.encode(pair, out);
          }
          pairs = nextPairs.get();
        }
      }
    }
  }

  private final List<Part> parts;
  private final int sizeBytes;

  /// Set only if an in-process transport reads this stream instead of draining it.
  private @Nullable InputStream bytes;

  /// Creates a message from segments. Their total size must not exceed gRPC's maximum (2 GiB - 1).
  LargeAnswer(List<Part> parts) {
    this(parts, Math.toIntExact(parts.stream().mapToLong(Part::sizeBytes).sum()));
  }

  private LargeAnswer(List<Part> parts, int sizeBytes) {
    this.parts = List.copyOf(parts);
    this.sizeBytes = sizeBytes;
  }

  /// Returns a placeholder that reports this message's length to gRPC but writes no bytes.
  LargeAnswer announcement() {
    return new LargeAnswer(List.of(), sizeBytes);
  }

  @Override
  public int available() throws IOException {
    return bytes == null ? sizeBytes : bytes.available();
  }

  /// Writes the message directly to the HTTP/2 stream, subject to flow control. Throws [CallGone]
  /// if the call has closed.
  void sendTo(CallStream body) {
    BodyStream stream = new BodyStream(body);
    try {
      writeTo(CodedOutputStream.newInstance(stream, BUFFER_BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error", e);
    }
    stream.flush();
  }

  /// Returns the entire encoded message.
  ByteString toByteString() throws IOException {
    byte[] whole = new byte[sizeBytes];
    writeTo(CodedOutputStream.newInstance(whole));
    return UnsafeByteOperations.unsafeWrap(whole);
  }

  @Override
  public int drainTo(OutputStream target) throws IOException {
    writeTo(CodedOutputStream.newInstance(target, BUFFER_BYTES));
    return sizeBytes;
  }

  private void writeTo(CodedOutputStream out) throws IOException {
    for (Part part : parts) {
      long before = out.getTotalBytesWritten();
      part.writeTo(out);
      Invariant.check(
          out.getTotalBytesWritten() - before == part.sizeBytes(),
          "response segment has %d bytes, expected %d",
          out.getTotalBytesWritten() - before,
          part.sizeBytes());
    }
    out.flush();
  }

  @Override
  public int read() throws IOException {
    return readable().read();
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    return readable().read(target, offset, length);
  }

  private InputStream readable() throws IOException {
    if (bytes == null) {
      bytes = toByteString().newInput();
    }
    return bytes;
  }
}
