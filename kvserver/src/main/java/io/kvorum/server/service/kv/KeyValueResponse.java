package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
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
/// A sorted range keeps its rows, and a transaction can have thousands of them. So only the range
/// that is being read does. One that the first piece has no room for is sorted again when its turn
/// comes.
final class KeyValueResponse implements PinnedRead.Plan {
  private final MessageLite outline;
  private final NavigableMap<Integer, Measurement> operations = new TreeMap<>();
  private final Runnable checkOpen;
  private boolean isPieceFull;
  private int operationIndex;

  /// @param ranges by the index of their operation, which does not count nested transactions
  KeyValueResponse(MessageLite outline, Map<Integer, RangeRows> ranges, Runnable checkOpen) {
    this.outline = outline;
    this.checkOpen = checkOpen;
    ranges.forEach((index, rows) -> operations.put(index, new Measurement(rows)));
  }

  @Override
  public SegmentedMessage measure(Piece first) {
    return new SegmentedMessage(layOut(first), rowCount());
  }

  /// Measures the response, and returns its segments.
  List<Segment> layOut(Piece first) {
    operationIndex = 0;
    return layOut(outline, first);
  }

  /// Returns the number of key-values that have been measured.
  long rowCount() {
    return operations.values().stream().mapToLong(it -> it.rowCount).sum();
  }

  /// Returns the segments of a message, with its fields in order. The recursion is bounded, because
  /// the request's depth has been validated.
  private List<Segment> layOut(MessageLite message, Piece first) {
    List<Segment> segments = new ArrayList<>();
    if (message instanceof TxnResponse txn) {
      segments.add(Segment.Fixed.of(txn.toBuilder().clearResponses().build()));
      for (ResponseOp operation : txn.getResponsesList()) {
        List<Segment> nested = layOut(responseOf(operation), first);
        segments.add(operationPrefix(operation, SegmentedMessage.lengthOf(nested)));
        segments.addAll(nested);
      }
      return segments;
    }
    segments.add(Segment.Fixed.of(message));
    Measurement operation = operations.get(operationIndex++);
    if (operation != null) {
      segments.addAll(operation.measure(keyValuesField(message), first));
      if (message instanceof RangeResponse) {
        segments.add(Segment.Fixed.of(operation.totals()));
      }
      if (operations.size() > 1 || operation.unencodedRows == 0) {
        operation.rows.release();
      }
    }
    return segments;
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
    ByteString inner = field == 0 ? ByteString.EMPTY : Segment.Fixed.prefix(field, length).bytes();
    int outerLength = field == 0 ? 0 : inner.size() + length;
    return new Segment.Fixed(
        Segment.Fixed.prefix(TxnResponse.RESPONSES_FIELD_NUMBER, outerLength)
            .bytes()
            .concat(inner));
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
      isPieceFull = !first.canEncodeAhead(length);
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
