package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.response.Encoder;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Key-values that are read from the store as they are written.
///
/// A write can end anywhere, even within a value. Nothing that has been read is kept for the next
/// one, which starts at the same key again and skips the bytes that were already written. Not
/// thread-safe.
final class ScannedSegment implements Segment.Streamed {
  private final long sizeBytes;
  private final int fieldNumber;
  private final RangeRows rows;

  // The first key-value that has not been written completely.
  private long position;
  private long index;
  private @Nullable ByteString key; // null if `rows` is already there
  private int keyBytes;

  /// @param index that of the first key-value among the rows
  ScannedSegment(long sizeBytes, int fieldNumber, RangeRows rows, long index, ByteString key) {
    this.sizeBytes = sizeBytes;
    this.fieldNumber = fieldNumber;
    this.rows = rows;
    this.index = index;
    this.key = key;
    this.keyBytes = key.size();
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public int heapBytes() {
    return keyBytes;
  }

  @Override
  public void writeTo(CodedOutputStream out, long from, long to) throws IOException {
    writeRows(out, from, to);
    if (to == sizeBytes) {
      rows.release();
    }
  }

  private void writeRows(CodedOutputStream out, long from, long to) throws IOException {
    if (key != null) {
      rows.rewindTo(index, key);
      key = null;
    }
    while (position < to) {
      List<StoredKeyValue> batch = rows.next(to - position);
      Invariant.check(!batch.isEmpty(), "range ends at byte %d of %d", position, sizeBytes);
      for (StoredKeyValue stored : batch) {
        keyBytes = stored.key().size();
        KeyValue kv = RangeConverter.toProto(stored);
        long end = position + CodedOutputStream.computeMessageSize(fieldNumber, kv);
        if (from <= position && end <= to) {
          out.writeMessage(fieldNumber, kv);
        } else if (position < to) {
          Encoder whole = all -> all.writeMessage(fieldNumber, kv);
          whole.slice(from - position, to - position).writeTo(out);
        }
        if (end > to) {
          key = stored.key();
          return;
        }
        position = end;
        index++;
      }
    }
  }
}
