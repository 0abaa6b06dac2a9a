package io.kvorum.server.kv;

import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadPoint;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.SortOrder;
import io.kvorum.mvcc.SortTarget;
import io.kvorum.replica.kv.ApiRanges;
import io.kvorum.server.admission.ReadBudget.Size;
import io.kvorum.server.kv.LargeAnswer.Part;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// A read against a snapshot of the store, which stays pinned until the response is fully built.
///
/// A sizing pass over the requested ranges determines how much memory to reserve. A range in key
/// order needs no second pass if all of its key-values could be buffered.
final class PinnedRead implements AutoCloseable {
  /// Responses up to this size are built immediately, without a reservation.
  static final int SMALL_ANSWER_BYTES = 256 << 10;

  private static final int CHUNK_ROWS = 512;

  /// The object overhead of a key-value on the heap.
  static final int PAIR_OVERHEAD_BYTES = 160;

  /// How many of the largest key-values are tracked individually when sizing a sorted range.
  private static final int MAX_TRACKED_PAIRS = 4_096;

  /// A range whose response size is known. Until the response is built, it retains only the
  /// buffered key-values.
  ///
  /// @param size an upper bound on the memory needed to build and send the key-values
  /// @param rows an upper bound on the number of key-values
  /// @param answer builds the response. Above [#SMALL_ANSWER_BYTES], memory must be reserved first
  record SizedRange(Size size, long rows, Supplier<RangeAnswer> answer) {}

  /// The key-values of a response and its trailing fields.
  record RangeAnswer(Part pairs, boolean more, long count) {}

  private final ReadTxn state;
  private final KeptPairs kept;
  private final BooleanSupplier gone;

  /// @param kept buffers the scanned key-values
  /// @param gone reports whether the call has closed; polled before each chunk
  PinnedRead(ReadTxn state, KeptPairs kept, BooleanSupplier gone) {
    this.state = state;
    this.kept = kept;
    this.gone = gone;
  }

  ReadTxn state() {
    return state;
  }

  /// Computes the response size for a range. Throws [CallGone] if the call has closed.
  SizedRange size(ReadPoint point, RangeQuery query) {
    if (query.projection() == Projection.COUNT_ONLY || query.range().isSingleKey()) {
      return sizeAtMostOne(point, query);
    }
    return query.isInKeyOrder() ? sizeInKeyOrder(point, query) : sizeSorted(point, query);
  }

  private SizedRange sizeAtMostOne(ReadPoint point, RangeQuery query) {
    RangeResult found = point.range(query);
    long from = kept.sizeBytes();
    found.kvs().forEach(kept::add);
    long to = kept.sizeBytes();
    long count = found.count();
    Supplier<Part> pairs =
        () ->
            kept.isWhole()
                ? new Part.Kept(kept, from, to)
                : Part.Pairs.of(to - from, () -> point.range(query).kvs());
    return new SizedRange(
        new Size(to - from, 0),
        found.kvs().size(),
        () -> new RangeAnswer(pairs.get(), false, count));
  }

  private SizedRange sizeInKeyOrder(ReadPoint point, RangeQuery query) {
    RangeCursor cursor = point.cursor(query);
    long from = kept.sizeBytes();
    long rows = 0;
    while (!cursor.isExhausted()) {
      List<KeyValue> chunk = next(cursor);
      rows += chunk.size();
      chunk.forEach(kept::add);
    }
    long to = kept.sizeBytes();
    boolean more = cursor.more();
    long count;
    if (!more && !query.isFiltered()) {
      count = rows;
    } else if (to - from > SMALL_ANSWER_BYTES) {
      count = cursor.count();
    } else {
      count = point.count(query.range()); // the store caches it for the next page
    }
    return new SizedRange(
        new Size(to - from, 0),
        rows,
        () -> new RangeAnswer(pairs(point, query, from, to), more, count));
  }

  private Part pairs(ReadPoint point, RangeQuery query, long from, long to) {
    if (kept.isWhole()) {
      return new Part.Kept(kept, from, to);
    }
    RangeCursor again = point.cursor(query);
    return new Part.Pairs(to - from, () -> next(again));
  }

  /// Sizes a range that is not in key order, and so must be fully materialized before it is sent.
  /// With a limit, assumes the `limit` largest key-values.
  private SizedRange sizeSorted(ReadPoint point, RangeQuery query) {
    RangeCursor cursor =
        point.cursor(
            query
                .withLimit(0)
                .withProjection(Projection.FULL)
                .sorted(SortTarget.KEY, SortOrder.NONE));
    long limit = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    PriorityQueue<Integer> largest = new PriorityQueue<>();
    long rows = 0;
    long bytes = 0;
    while (!cursor.isExhausted()) {
      for (KeyValue pair : next(cursor)) {
        int size = ApiRanges.encodedSize(pair);
        rows++;
        bytes += size;
        largest.add(size);
        if (largest.size() > Math.min(limit, MAX_TRACKED_PAIRS)) {
          largest.remove();
        }
      }
    }
    if (rows > limit) {
      rows = limit;
      long untrackedBytes = (limit - largest.size()) * largest.element();
      bytes = Math.min(bytes, largest.stream().mapToLong(size -> size).sum() + untrackedBytes);
    }
    Size size = new Size(bytes, bytes + rows * PAIR_OVERHEAD_BYTES);
    return new SizedRange(size, rows, () -> whole(point.range(query)));
  }

  /// Throws [CallGone] if the call has closed.
  void abortIfGone() {
    if (gone.getAsBoolean()) {
      throw new CallGone();
    }
  }

  private List<KeyValue> next(RangeCursor cursor) {
    abortIfGone();
    return cursor.next(CHUNK_ROWS, SMALL_ANSWER_BYTES);
  }

  private static RangeAnswer whole(RangeResult result) {
    long bytes = result.kvs().stream().mapToLong(ApiRanges::encodedSize).sum();
    return new RangeAnswer(Part.Pairs.of(bytes, result::kvs), result.more(), result.count());
  }

  /// Discards the buffered key-values and releases the snapshot.
  @Override
  public void close() {
    kept.close();
    state.close();
  }
}
