package io.kvorum.replica.kv;

import com.google.protobuf.CodedOutputStream;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.SortOrder;
import io.kvorum.mvcc.SortTarget;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;

/// Converts API range requests to store queries, and store key-values to API messages.
public final class RangeConverter {
  private RangeConverter() {}

  /// Returns the query for a range request, ignoring its revision. An unknown sort order or target
  /// is treated as unset: such requests are rejected before they are proposed, but every command in
  /// the log must still have defined behavior.
  public static RangeQuery toQuery(RangeRequest request) {
    return new RangeQuery(
        KeyRange.of(request.getKey(), request.getRangeEnd()),
        request.getLimit(),
        toSortOrder(request.getSortOrder()),
        toSortTarget(request.getSortTarget()),
        request.getMinModRevision(),
        request.getMaxModRevision(),
        request.getMinCreateRevision(),
        request.getMaxCreateRevision(),
        toProjection(request));
  }

  /// Converts a range result to an API response without a header.
  public static RangeResponse.Builder toResponse(RangeResult result) {
    RangeResponse.Builder response =
        RangeResponse.newBuilder().setMore(result.more()).setCount(result.count());
    for (StoredKeyValue kv : result.kvs()) {
      response.addKvs(toProto(kv));
    }
    return response;
  }

  /// Converts a key-value to its API message without copying its bytes.
  public static io.kvorum.proto.mvcc.KeyValue toProto(StoredKeyValue kv) {
    return io.kvorum.proto.mvcc.KeyValue.newBuilder()
        .setKey(kv.key())
        .setCreateRevision(kv.createRevision())
        .setModRevision(kv.modRevision())
        .setVersion(kv.version())
        .setValue(kv.value())
        .setLease(kv.lease())
        .build();
  }

  /// Returns the number of bytes that a key-value occupies in a `RangeResponse`.
  public static int encodedSize(StoredKeyValue kv) {
    return CodedOutputStream.computeMessageSize(RangeResponse.KVS_FIELD_NUMBER, toProto(kv));
  }

  /// Returns the number of bytes that a key-value will occupy once its value has been loaded.
  public static int encodedSize(RangeCursor.Preview preview) {
    int size = toProto(preview.kv()).getSerializedSize();
    if (preview.omittedBytes() > 0) {
      size += fieldSize(io.kvorum.proto.mvcc.KeyValue.VALUE_FIELD_NUMBER, preview.omittedBytes());
    }
    return fieldSize(RangeResponse.KVS_FIELD_NUMBER, size);
  }

  private static int fieldSize(int field, int length) {
    return CodedOutputStream.computeTagSize(field)
        + CodedOutputStream.computeUInt32SizeNoTag(length)
        + length;
  }

  private static Projection toProjection(RangeRequest request) {
    if (request.getCountOnly()) {
      return Projection.COUNT_ONLY;
    }
    return request.getKeysOnly() ? Projection.KEYS_ONLY : Projection.FULL;
  }

  private static SortOrder toSortOrder(RangeRequest.SortOrder order) {
    return switch (order) {
      case NONE, UNRECOGNIZED -> SortOrder.NONE;
      case ASCEND -> SortOrder.ASCEND;
      case DESCEND -> SortOrder.DESCEND;
    };
  }

  private static SortTarget toSortTarget(RangeRequest.SortTarget target) {
    return switch (target) {
      case KEY, UNRECOGNIZED -> SortTarget.KEY;
      case VERSION -> SortTarget.VERSION;
      case CREATE -> SortTarget.CREATE;
      case MOD -> SortTarget.MOD;
      case VALUE -> SortTarget.VALUE;
    };
  }
}
