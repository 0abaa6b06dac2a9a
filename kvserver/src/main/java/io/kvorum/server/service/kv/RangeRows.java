package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeCursor.Preview;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SortOrder;
import io.kvorum.mvcc.SortTarget;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.replica.kv.RangeConverter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The key-values of one range in a snapshot, in the order of its response. If a method exceeds the
/// snapshot's read limit, it has no effect. Not thread-safe.
abstract sealed class RangeRows {
  private static final int CHUNK_ROWS = 512;
  static final int CHUNK_BYTES = 256 << 10;

  final ReadView view;
  final RangeQuery query;

  private RangeRows(ReadView view, RangeQuery query) {
    this.view = view;
    this.query = query;
  }

  static RangeRows of(ReadView view, RangeQuery query) {
    if (query.projection() == Projection.COUNT_ONLY || query.range().isSingleKey()) {
      return new Lookup(view, query);
    }
    return query.isInKeyOrder() ? new InKeyOrder(view, query) : new Sorted(view, query);
  }

  /// Returns the heap that the rows keep until they are [released][#release], which can be from now
  /// on. Must be called first.
  ///
  /// @param plentyBytes how much they may keep only to be faster
  long heapBytes(long plentyBytes, Runnable checkOpen) {
    return 0;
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

  /// Frees the heap that the rows keep. They are read again if they are needed later.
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

  /// A range that has to be sorted on the heap. If its values would take too much of that, it is
  /// sorted without them, and each is looked up when its turn comes.
  private static final class Sorted extends RangeRows {
    /// What a key-value takes on the heap beyond its encoded size.
    private static final int KEY_OVERHEAD_BYTES = 100;

    private static final int VALUE_OVERHEAD_BYTES = 48;

    /// Up to this limit, a result is built before its memory has been reserved.
    private static final int FEW_KEYS = 8;

    private boolean looksUpValues;
    private @Nullable RangeResult sorted;
    private int index;

    Sorted(ReadView view, RangeQuery query) {
      super(view, query);
    }

    /// With a limit, assumes the largest key-values. A few keys are sorted at once, which saves a
    /// scan.
    @Override
    long heapBytes(long plentyBytes, Runnable checkOpen) {
      boolean sortsByValue = query.target() == SortTarget.VALUE;
      if (query.limit() > 0 && query.limit() <= FEW_KEYS && !sortsByValue) {
        looksUpValues = query.projection() == Projection.FULL;
        return sorted().kvs().stream().mapToLong(kv -> KEY_OVERHEAD_BYTES + kv.key().size()).sum();
      }
      RangeCursor cursor =
          view.cursor(
              query
                  .withRange(view.sortedPart(query))
                  .withLimit(0)
                  .withProjection(sortsByValue ? Projection.FULL : query.projection())
                  .withSort(SortTarget.KEY, SortOrder.NONE));
      LargestSum keys = new LargestSum(query.limit());
      LargestSum values = new LargestSum(query.limit());
      while (!cursor.isExhausted()) {
        checkOpen.run();
        for (Preview preview : cursor.nextPreview(CHUNK_ROWS, CHUNK_BYTES)) {
          int valueBytes = preview.kv().value().size() + preview.omittedBytes();
          keys.add(KEY_OVERHEAD_BYTES + RangeConverter.encodedSize(preview) - valueBytes);
          values.add(valueBytes == 0 ? 0 : VALUE_OVERHEAD_BYTES + valueBytes);
        }
      }
      looksUpValues = !sortsByValue && values.sum() > 0 && keys.sum() + values.sum() > plentyBytes;
      return keys.sum() + (looksUpValues ? 0 : values.sum());
    }

    private RangeResult sorted() {
      if (sorted == null) {
        sorted = view.range(looksUpValues ? query.withProjection(Projection.METADATA) : query);
      }
      return sorted;
    }

    @Override
    List<StoredKeyValue> next(long maxBytes) {
      List<StoredKeyValue> all = sorted().kvs();
      List<StoredKeyValue> chunk = new ArrayList<>();
      long bytes = 0;
      while (index + chunk.size() < all.size()
          && chunk.size() < CHUNK_ROWS
          && bytes < Math.min(maxBytes, CHUNK_BYTES)) {
        StoredKeyValue kv = all.get(index + chunk.size());
        chunk.add(looksUpValues ? lookUp(kv.key()) : kv);
        bytes += kv.key().size() + (long) chunk.getLast().value().size();
      }
      index += chunk.size();
      return chunk;
    }

    private StoredKeyValue lookUp(ByteString key) {
      return view.range(RangeQuery.all(KeyRange.of(key, ByteString.EMPTY))).kvs().getFirst();
    }

    @Override
    void rewindTo(long rowIndex, ByteString key) {
      index = (int) rowIndex;
    }

    @Override
    void release() {
      sorted = null;
    }

    @Override
    Totals totals(long rows, long bytes) {
      return new Totals(sorted().more(), sorted().count());
    }
  }
}
