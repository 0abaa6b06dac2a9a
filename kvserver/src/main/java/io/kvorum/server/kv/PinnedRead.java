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

/// One read on one pinned state of the store. The state stays pinned until the last byte of the
/// answer has been made.
///
/// The first pass over the ranges of a request determines the size of the answer, so that memory
/// can be reserved for it. A range in key order needs no second pass if all its pairs could be
/// kept.
final class PinnedRead implements AutoCloseable {
  /// Answers up to this size are made immediately, without a reservation.
  static final int SMALL_ANSWER_BYTES = 256 << 10;

  private static final int CHUNK_ROWS = 512;

  /// The heap that a key-value takes as objects, beyond its bytes.
  static final int PAIR_OVERHEAD_BYTES = 160;

  /// How many of the largest pairs the sizing pass of a sorted range tracks one by one.
  private static final int MAX_TRACKED_PAIRS = 4_096;

  /// The answer to a range, with a known size. Until it is made, it holds no keys or values other
  /// than the kept ones.
  ///
  /// @param size the most memory that is needed to make and send its pairs
  /// @param rows the most pairs that it contains
  /// @param answer makes the answer. If it is larger than [#SMALL_ANSWER_BYTES], its memory must be
  ///   reserved first
  record SizedRange(Size size, long rows, Supplier<RangeAnswer> answer) {}

  /// The pairs of an answer and the fields that follow them.
  record RangeAnswer(Part pairs, boolean more, long count) {}

  private final ReadTxn state;
  private final KeptPairs kept;
  private final BooleanSupplier gone;

  /// @param kept stores the pairs that the read finds
  /// @param gone tells whether the call has ended; asked before each chunk
  PinnedRead(ReadTxn state, KeptPairs kept, BooleanSupplier gone) {
    this.state = state;
    this.kept = kept;
    this.gone = gone;
  }

  ReadTxn state() {
    return state;
  }

  /// Determines how large the answer to a range is. Throws [CallGone] if the call has ended.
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

  /// Sizes a range that is not in key order, whose pairs must all be on the heap before the first
  /// can be sent. With a limit, the size is that of the `limit` largest pairs.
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

  /// Throws [CallGone] if the call has ended.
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

  /// Drops the kept pairs and unpins the state.
  @Override
  public void close() {
    kept.close();
    state.close();
  }
}
