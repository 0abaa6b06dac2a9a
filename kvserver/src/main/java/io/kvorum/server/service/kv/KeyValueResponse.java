package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.kvorum.mvcc.RangeCursor.Preview;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.response.Encoder;
import io.kvorum.server.response.Piece;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The response to a range, a put, a delete or a transaction, whose key-values have yet to be read.
///
/// It is given as an *outline*, which is the message without them, and the rows that belong into
/// each of its operations. Measuring reads these in order, and encodes them into the first piece
/// until that has no more room. From then on, it only adds up their sizes.
///
/// A sorted range keeps its rows on the heap, and a transaction can have thousands of them. So only
/// the range that is being read keeps its rows, and the response needs the memory of its largest. A
/// range that the first piece has no room for is sorted again when its turn comes.
final class KeyValueResponse implements PinnedRead.Plan {
  /// Holds all but the largest pages. Much more would let a few slow readers of long lists take all
  /// of the spare memory.
  private static final int MAX_AHEAD_BYTES = 16 << 20;

  private final MessageLite outline;
  private final NavigableMap<Integer, Measurement> operations = new TreeMap<>();
  private final Runnable checkOpen;
  private long aheadBytes;
  private boolean isPieceFull;
  private int operationIndex;

  /// @param ranges by the index of their operation, which does not count nested transactions
  KeyValueResponse(MessageLite outline, Map<Integer, RangeRows> ranges, Runnable checkOpen) {
    this.outline = outline;
    this.checkOpen = checkOpen;
    ranges.forEach((index, rows) -> operations.put(index, new Measurement(rows)));
  }

  @Override
  public long heapBytes(long limitBytes) {
    long bytes = 0;
    for (Measurement operation : operations.values()) {
      bytes = Math.max(bytes, operation.rows.heapBytes(limitBytes / 4, checkOpen));
      if (hasSeveralRanges() || bytes > PinnedRead.SMALL_HEAP_BYTES) { // it has no memory yet
        operation.rows.release();
      }
    }
    return bytes;
  }

  private boolean hasSeveralRanges() {
    return operations.size() > 1;
  }

  @Override
  public SegmentedMessage measure(Piece first) {
    operationIndex = 0;
    List<Segment> segments = layOut(outline, first);
    return new SegmentedMessage(
        segments, operations.values().stream().mapToLong(it -> it.rowCount).sum());
  }

  /// Returns the segments of a message, with its fields in order. The recursion is bounded, because
  /// the request's depth has been validated.
  private List<Segment> layOut(MessageLite message, Piece first) {
    List<Segment> segments = new ArrayList<>();
    if (message instanceof TxnResponse txn) {
      segments.add(fixed(txn.toBuilder().clearResponses().build()));
      for (ResponseOp operation : txn.getResponsesList()) {
        List<Segment> nested = layOut(responseOf(operation), first);
        segments.add(operationPrefix(operation, SegmentedMessage.lengthOf(nested)));
        segments.addAll(nested);
      }
      return segments;
    }
    segments.add(fixed(message));
    Measurement operation = operations.get(operationIndex++);
    if (operation != null) {
      segments.addAll(operation.measure(keyValuesField(message), first));
      if (message instanceof RangeResponse) {
        segments.add(fixed(operation.totals()));
      }
      if (hasSeveralRanges()) {
        operation.rows.release();
      }
    }
    return segments;
  }

  private static Segment fixed(MessageLite fields) {
    return new Segment.Fixed(fields.toByteString());
  }

  private static int keyValuesField(MessageLite response) {
    if (response instanceof DeleteRangeResponse) {
      return DeleteRangeResponse.PREV_KVS_FIELD_NUMBER;
    }
    return response instanceof PutResponse
        ? PutResponse.PREV_KV_FIELD_NUMBER
        : RangeResponse.KVS_FIELD_NUMBER;
  }

  private static MessageLite responseOf(ResponseOp operation) {
    return switch (operation.getResponseCase()) {
      case RESPONSE_RANGE -> operation.getResponseRange();
      case RESPONSE_PUT -> operation.getResponsePut();
      case RESPONSE_DELETE_RANGE -> operation.getResponseDeleteRange();
      case RESPONSE_TXN -> operation.getResponseTxn();
      case RESPONSE_NOT_SET -> ResponseOp.getDefaultInstance();
    };
  }

  /// Returns the tags and lengths that enclose the response to an operation of a transaction.
  private static Segment operationPrefix(ResponseOp operation, int length) {
    int field = operation.getResponseCase().getNumber();
    ByteString.Output bytes = ByteString.newOutput(16);
    CodedOutputStream out = CodedOutputStream.newInstance(bytes, 16);
    try {
      out.writeTag(TxnResponse.RESPONSES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      if (field == 0) {
        out.writeUInt32NoTag(0);
      } else {
        out.writeUInt32NoTag(
            CodedOutputStream.computeTagSize(field)
                + CodedOutputStream.computeUInt32SizeNoTag(length)
                + length);
        out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(length);
      }
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    return new Segment.Fixed(bytes.toByteString());
  }

  /// The progress of measuring one operation's key-values, which survives an exceeded read limit.
  private final class Measurement {
    private final RangeRows rows;
    private final List<Segment> segments = new ArrayList<>(1);
    private long rowCount;
    private long bytes;
    private ByteString firstUnencodedKey = ByteString.EMPTY; // or empty if that is the first of all
    private long unencodedRows;
    private long unencodedBytes;
    private boolean isComplete;
    private @Nullable RangeResponse totals;

    Measurement(RangeRows rows) {
      this.rows = rows;
    }

    List<Segment> measure(int field, Piece first) {
      while (!isComplete) {
        checkOpen.run();
        int count = isPieceFull ? skipChunk() : encodeChunk(field, first);
        rowCount += count;
        isComplete = count == 0;
        if (isComplete) {
          finish(field);
        }
      }
      return segments;
    }

    /// A transaction can have thousands of ranges, so only the one in which the piece has become
    /// full keeps a key.
    private void finish(int field) {
      if (unencodedRows > 0) {
        segments.add(
            new ScannedSegment(
                unencodedBytes, field, rows, rowCount - unencodedRows, firstUnencodedKey));
      }
    }

    private int encodeChunk(int field, Piece first) {
      List<StoredKeyValue> chunk = rows.next(RangeRows.CHUNK_BYTES);
      List<KeyValue> kvs = new ArrayList<>(chunk.size());
      int length = 0;
      for (StoredKeyValue kv : chunk) {
        kvs.add(RangeConverter.toProto(kv));
        length += CodedOutputStream.computeMessageSize(field, kvs.getLast());
      }
      isPieceFull = aheadBytes + length > MAX_AHEAD_BYTES || first.room(length) < length;
      if (isPieceFull) {
        chunk.forEach(kv -> skip(new Preview(kv, 0)));
      } else if (length > 0) {
        Encoder encoder =
            out -> {
              for (KeyValue kv : kvs) {
                out.writeMessage(field, kv);
              }
            };
        segments.add(new Segment.Ahead(first.encodeAhead(length, encoder), length));
        aheadBytes += length;
        bytes += length;
      }
      return chunk.size();
    }

    private int skipChunk() {
      List<Preview> chunk = rows.nextPreview();
      chunk.forEach(this::skip);
      return chunk.size();
    }

    /// The tags of all fields with key-values have the same size.
    private void skip(Preview preview) {
      if (unencodedRows == 0 && rowCount > 0) {
        firstUnencodedKey = preview.kv().key();
      }
      int length = RangeConverter.encodedSize(preview);
      unencodedRows++;
      unencodedBytes += length;
      bytes += length;
    }

    RangeResponse totals() {
      if (totals == null) {
        RangeRows.Totals found = rows.totals(rowCount, bytes);
        totals = RangeResponse.newBuilder().setMore(found.more()).setCount(found.count()).build();
      }
      return totals;
    }
  }
}
