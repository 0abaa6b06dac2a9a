package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.replica.kv.RangeConverter;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/// Key-values of one `RangeResponse` that are read from the store as they are written.
///
/// A write can end anywhere, even within a value. Nothing that has been read is kept for the next
/// one, which starts at the same key again and skips the bytes that were already written. Not
/// thread-safe.
final class ScannedSegment implements LargeResponse.Segment {
  /// Larger values bypass the encoder's buffer.
  private static final int BUFFER_BYTES = 256;

  private final long sizeBytes;
  private final Source source;
  private long position; // of the first key-value that has not been written completely
  private int keyBytes;

  /// Supplies the key-values in order.
  interface Source {
    /// Returns at least one more key-value, and about `maxBytes` of them.
    List<StoredKeyValue> next(long maxBytes);

    /// Makes the next batch start at `key`. By default, every batch has all key-values, which must
    /// then be a single one, or be written at once.
    default void rewindTo(ByteString key) {}
  }

  ScannedSegment(long sizeBytes, Source source) {
    this.sizeBytes = sizeBytes;
    this.source = source;
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  /// Returns the size of the key at which the source will continue.
  int keyBytes() {
    return keyBytes;
  }

  @Override
  public void writeTo(CodedOutputStream out, long from, long to) throws IOException {
    while (position < to) {
      List<StoredKeyValue> batch = source.next(to - position);
      Invariant.check(!batch.isEmpty(), "range ends at byte %d of %d", position, sizeBytes);
      for (StoredKeyValue kv : batch) {
        keyBytes = kv.key().size();
        long end = position + RangeConverter.encodedSize(kv);
        if (from <= position && end <= to) {
          RangeConverter.encode(kv, out);
        } else if (position < to) {
          CodedOutputStream part =
              CodedOutputStream.newInstance(
                  new Slice(out, from - position, to - position), BUFFER_BYTES);
          RangeConverter.encode(kv, part);
          part.flush();
        }
        if (end > to) {
          source.rewindTo(kv.key());
          return;
        }
        position = end;
      }
    }
  }

  /// Passes on only those of the bytes written to it that are in `[from, to)`.
  private static final class Slice extends OutputStream {
    private final CodedOutputStream out;
    private final long from;
    private final long to;
    private long position;

    Slice(CodedOutputStream out, long from, long to) {
      this.out = out;
      this.from = from;
      this.to = to;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      int start = Math.clamp(from - position, 0, length);
      int end = Math.clamp(to - position, start, length);
      out.writeRawBytes(bytes, offset + start, end - start);
      position += length;
    }
  }
}
