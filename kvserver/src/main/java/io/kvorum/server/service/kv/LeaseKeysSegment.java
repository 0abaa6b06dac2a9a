package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.server.response.Encoder;
import io.kvorum.server.response.Piece;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Those keys of a lease that did not fit into the first piece. They are read from the store as
/// they are written. Not thread-safe.
final class LeaseKeysSegment implements Segment.Streamed {
  private static final int FIELD = LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER;

  private final ReadTxn txn;
  private final long leaseId;
  private long sizeBytes;

  // The last key that has been written completely, or empty, and the position after it.
  private ByteString lastKey = ByteString.EMPTY;
  private long position;

  private LeaseKeysSegment(ReadTxn txn, long leaseId) {
    this.txn = txn;
    this.leaseId = leaseId;
  }

  /// Returns the segments with all keys of a lease, and encodes as many ahead as there is room for.
  static List<Segment> measure(ReadTxn txn, long leaseId, Piece first) {
    List<Segment> segments = new ArrayList<>();
    LeaseKeysSegment rest = new LeaseKeysSegment(txn, leaseId);
    List<ByteString> keys = rest.nextKeys(RangeRows.CHUNK_BYTES);
    int length = sizeOf(keys);
    while (length > 0 && first.canEncodeAhead(length)) {
      segments.add(new Segment.Ahead(first.encodeAhead(length, encoderOf(keys)), length));
      rest.lastKey = keys.getLast();
      keys = length < RangeRows.CHUNK_BYTES ? List.of() : rest.nextKeys(RangeRows.CHUNK_BYTES);
      length = sizeOf(keys);
    }
    if (length > 0) {
      var unused =
          txn.allAttachedKeysMatch(
              leaseId,
              rest.lastKey,
              key -> {
                rest.sizeBytes += CodedOutputStream.computeBytesSize(FIELD, key);
                return true;
              });
      segments.add(rest);
    }
    return segments;
  }

  /// Returns the keys after the last one, up to the first that reaches `maxBytes`.
  private List<ByteString> nextKeys(long maxBytes) {
    List<ByteString> keys = new ArrayList<>();
    long[] bytes = {0};
    var unused =
        txn.allAttachedKeysMatch(
            leaseId,
            lastKey,
            key -> {
              keys.add(key);
              bytes[0] += CodedOutputStream.computeBytesSize(FIELD, key);
              return bytes[0] < maxBytes;
            });
    return keys;
  }

  private static int sizeOf(List<ByteString> keys) {
    return keys.stream().mapToInt(key -> CodedOutputStream.computeBytesSize(FIELD, key)).sum();
  }

  private static Encoder encoderOf(List<ByteString> keys) {
    return out -> {
      for (ByteString key : keys) {
        out.writeBytes(FIELD, key);
      }
    };
  }

  @Override
  public long sizeBytes() {
    return sizeBytes;
  }

  @Override
  public int heapBytes() {
    return lastKey.size();
  }

  @Override
  public void writeTo(CodedOutputStream out, long from, long to) throws IOException {
    for (long written = from; written < to; ) {
      List<ByteString> keys = nextKeys(Math.min(to - position, RangeRows.CHUNK_BYTES));
      long end = position + sizeOf(keys);
      encoderOf(keys).slice(written - position, to - position).writeTo(out);
      written = Math.min(end, to);
      List<ByteString> complete = end > to ? keys.subList(0, keys.size() - 1) : keys;
      if (!complete.isEmpty()) {
        lastKey = complete.getLast();
        position += sizeOf(complete);
      }
    }
  }
}
