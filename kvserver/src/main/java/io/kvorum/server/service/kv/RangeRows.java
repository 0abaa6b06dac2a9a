package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeCursor.Preview;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoredKeyValue;
import java.util.List;

/// The key-values of one range in a snapshot, in the order of its response. If a method exceeds the
/// snapshot's read limit, it has no effect. Not thread-safe.
abstract class RangeRows {
  static final int CHUNK_ROWS = 512;
  static final int CHUNK_BYTES = 256 << 10;

  final ReadView view;
  final RangeQuery query;

  RangeRows(ReadView view, RangeQuery query) {
    this.view = view;
    this.query = query;
  }

  static RangeRows of(ReadView view, RangeQuery query, ReadScope scope) {
    if (query.projection() == Projection.COUNT_ONLY || query.range().isSingleKey()) {
      return new Lookup(view, query);
    }
    return query.isInKeyOrder() ? new InKeyOrder(view, query) : new SortedRows(view, query, scope);
  }

  /// Returns about `maxBytes` of key-values, and at least one unless there are no more.
  abstract List<StoredKeyValue> next(long maxBytes);

  /// Like [#next], but can leave out large values.
  List<Preview> nextPreview() {
    return next(CHUNK_BYTES).stream().map(kv -> new Preview(kv, 0)).toList();
  }

  /// Continues at a key-value that has been returned before, and ignores the limit from there on.
  ///
  /// @param key is not needed for the first
  abstract void rewindTo(long index, ByteString key);

  /// Returns the other fields of the response, once all of its `rows` and `bytes` have been read.
  abstract Totals totals(long rows, long bytes);

  /// Frees the space that the rows keep. They are read again if they are needed later.
  void release() {}

  record Totals(boolean more, long count) {}

  /// A single key, or only a count.
  private static final class Lookup extends RangeRows {
    private boolean isRead;
    private long count;

    Lookup(ReadView view, RangeQuery query) {
      super(view, query);
    }

    @Override
    List<StoredKeyValue> next(long maxBytes) {
      if (isRead) {
        return List.of();
      }
      RangeResult result = view.range(query);
      isRead = true;
      count = result.count();
      return result.kvs();
    }

    @Override
    void rewindTo(long index, ByteString key) {
      isRead = false;
    }

    @Override
    Totals totals(long rows, long bytes) {
      return new Totals(false, count);
    }
  }

  private static final class InKeyOrder extends RangeRows {
    private final RangeCursor cursor;

    InKeyOrder(ReadView view, RangeQuery query) {
      super(view, query);
      this.cursor = view.cursor(query);
    }

    @Override
    List<StoredKeyValue> next(long maxBytes) {
      return cursor.next(CHUNK_ROWS, Math.min(maxBytes, CHUNK_BYTES));
    }

    @Override
    List<Preview> nextPreview() {
      return cursor.nextPreview(CHUNK_ROWS, CHUNK_BYTES);
    }

    @Override
    void rewindTo(long index, ByteString key) {
      cursor.rewindTo(index == 0 ? query.range().start() : key);
    }

    @Override
    Totals totals(long rows, long bytes) {
      boolean more = cursor.isTruncated();
      if (!more && !query.isFiltered()) {
        return new Totals(false, rows);
      }
      // The store caches the count of a view for the next page.
      return new Totals(more, bytes > CHUNK_BYTES ? cursor.count() : view.count(query.range()));
    }
  }
}
