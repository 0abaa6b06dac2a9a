package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeCursor.Preview;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoredKeyValue;
import java.util.List;
import java.util.Optional;

/// The key-values of one chunk of a [RangeStream]: the start of a range in key order, up to a
/// number of keys, or to the one that reaches a size. Only the last chunk has totals.
final class ChunkRows extends RangeRows {
  private final RangeCursor cursor;
  private final long count;
  private final long maxBytes;

  // What has been measured.
  private long rowCount;
  private long bytes;
  private ByteString lastKey = ByteString.EMPTY;
  private boolean isCut; // before a row that the cursor has returned
  private boolean isMeasured;

  /// @param query what the stream has yet to read
  /// @param count that of the stream's whole range
  ChunkRows(ReadView view, RangeQuery query, long count, int maxRows, long maxBytes) {
    super(view, query);
    this.cursor =
        view.cursor(
            query.withLimit(query.limit() > 0 ? Math.min(query.limit(), maxRows) : maxRows));
    this.count = count;
    this.maxBytes = maxBytes;
  }

  @Override
  List<StoredKeyValue> next(long wantedBytes) {
    long chunkBytes = Math.min(wantedBytes, CHUNK_BYTES);
    if (isMeasured) {
      return cursor.next(CHUNK_ROWS, chunkBytes);
    }
    if (bytes >= maxBytes) {
      return List.of();
    }
    List<StoredKeyValue> kvs = cursor.next(CHUNK_ROWS, Math.min(chunkBytes, maxBytes - bytes));
    kvs.forEach(kv -> add(kv, 0));
    return kvs;
  }

  /// The cursor does not count the values that it leaves out, so it can return too many.
  @Override
  List<Preview> nextPreview() {
    if (bytes >= maxBytes) {
      return List.of();
    }
    List<Preview> previews = cursor.nextPreview(CHUNK_ROWS, CHUNK_BYTES);
    int taken = 0;
    for (; taken < previews.size() && bytes < maxBytes; taken++) {
      add(previews.get(taken).kv(), previews.get(taken).omittedBytes());
    }
    isCut = taken < previews.size();
    return previews.subList(0, taken);
  }

  private void add(StoredKeyValue kv, int omittedBytes) {
    rowCount++;
    bytes += kv.key().size() + (long) kv.value().size() + omittedBytes;
    lastKey = kv.key();
  }

  private boolean hasMoreKeys() {
    return isCut || !cursor.isExhausted() || cursor.isTruncated();
  }

  /// Returns what the next chunk has to read, or empty if this is the last. Must be called once the
  /// rows have been measured, and before they are read again.
  Optional<RangeQuery> rest() {
    if (!hasMoreKeys() || rowCount == query.limit()) {
      return Optional.empty();
    }
    long limit = query.limit() > 0 ? query.limit() - rowCount : 0;
    return Optional.of(query.withRange(query.range().after(lastKey)).withLimit(limit));
  }

  @Override
  void rewindTo(long index, ByteString key) {
    isMeasured = true;
    cursor.rewindTo(index == 0 ? query.range().start() : key);
  }

  @Override
  Totals totals(long rows, long encodedBytes) {
    return rest().isEmpty() ? new Totals(hasMoreKeys(), count) : new Totals(false, 0);
  }
}
