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

/// One large message that is encoded while it is sent. gRPC asks for its length and then lets it
/// write its bytes directly into the transport's buffers, so they exist only once. Even larger
/// messages bypass gRPC: [#sendTo] writes them to the HTTP/2 stream piece by piece. Used by one
/// thread.
final class LargeAnswer extends InputStream implements KnownLength, Drainable {
  /// Larger byte arrays, such as kept pairs, are not copied through this buffer.
  private static final int BUFFER_BYTES = 4 << 10;

  /// A part of a large answer. Its length is known before its bytes are written.
  sealed interface Part {
    long sizeBytes();

    void writeTo(CodedOutputStream out) throws IOException;

    /// Bytes that exist beforehand: headers, counts, the frame around nested answers.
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

    /// Pairs of one `RangeResponse` that were kept when the answer was sized.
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

    /// Pairs of one `RangeResponse` that are read from the store while they are written.
    ///
    /// @param nextPairs returns the next few pairs, and an empty list at the end
    record Pairs(long sizeBytes, Supplier<List<KeyValue>> nextPairs) implements Part {
      /// Returns a part for pairs that are read in one piece.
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

  /// Creates a message from these parts. Together they must not exceed the largest gRPC message (2
  /// GiB - 1).
  LargeAnswer(List<Part> parts) {
    this(parts, Math.toIntExact(parts.stream().mapToLong(Part::sizeBytes).sum()));
  }

  private LargeAnswer(List<Part> parts, int sizeBytes) {
    this.parts = List.copyOf(parts);
    this.sizeBytes = sizeBytes;
  }

  /// Returns a message that tells gRPC the length of this one but writes no bytes.
  LargeAnswer announcement() {
    return new LargeAnswer(List.of(), sizeBytes);
  }

  @Override
  public int available() throws IOException {
    return bytes == null ? sizeBytes : bytes.available();
  }

  /// Writes the bytes directly to the HTTP/2 stream, as fast as the client takes them. Throws
  /// [CallGone] if the call has ended.
  void sendTo(CallStream body) {
    BodyStream stream = new BodyStream(body);
    try {
      writeTo(CodedOutputStream.newInstance(stream, BUFFER_BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException("this stream throws none", e);
    }
    stream.flush();
  }

  /// Returns the encoded message in one piece.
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
          "an answer part of %d bytes was announced with %d",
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
