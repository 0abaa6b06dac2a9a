package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SortOrder;
import io.kvorum.mvcc.SortTarget;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import io.kvorum.server.pipeline.admission.SnapshotPins;
import io.kvorum.server.service.kv.LargeResponse.Segment;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// A read against a snapshot of the store, which stays pinned until the response is fully built.
///
/// A sizing pass over the requested ranges determines how much memory to reserve. A range in key
/// order needs no second pass if all of its key-values could be buffered. Large values are loaded
/// only by the second pass.
final class PinnedRead implements AutoCloseable {
  /// Responses up to this size are built by the thread that has sized them.
  static final int SMALL_RESPONSE_BYTES = 256 << 10;

  private static final int CHUNK_ROWS = 512;

  /// The object overhead of a key-value on the heap.
  static final int KV_OVERHEAD_BYTES = 160;

  /// How many of the largest key-values are tracked individually when sizing a sorted range.
  private static final int MAX_TRACKED_KVS = 4_096;

  /// A range whose response size is known. Until the response is built, it retains only the
  /// buffered key-values.
  ///
  /// @param size an upper bound on the memory needed to build and send the key-values
  /// @param rows an upper bound on the number of key-values
  /// @param response builds the response
  record SizedRange(Size size, long rows, Supplier<RangeBody> response) {}

  /// The key-values of a response and its trailing fields.
  record RangeBody(Segment kvs, boolean more, long count) {}

  private final ReadTxn txn;
  private final KeyValueBuffer buffer;
  private final BooleanSupplier isCanceled;
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final AtomicInteger users = new AtomicInteger(1); // the owner, and a thread in `use`
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  /// @param buffer buffers the scanned key-values
  /// @param isCanceled reports whether the call has closed; polled before each chunk
  PinnedRead(ReadTxn txn, KeyValueBuffer buffer, BooleanSupplier isCanceled) {
    this.txn = txn;
    this.buffer = buffer;
    this.isCanceled = isCanceled;
  }

  ReadTxn txn() {
    return txn;
  }

  /// Computes the response size for a range. Throws [CallClosedException] if the call has closed.
  SizedRange size(ReadView view, RangeQuery query) {
    if (query.projection() == Projection.COUNT_ONLY || query.range().isSingleKey()) {
      return sizeSingleKeyOrCount(view, query);
    }
    return query.isInKeyOrder() ? sizeInKeyOrder(view, query) : sizeSorted(view, query);
  }

  private SizedRange sizeSingleKeyOrCount(ReadView view, RangeQuery query) {
    RangeResult result = view.range(query);
    long from = buffer.sizeBytes();
    result.kvs().forEach(buffer::add);
    long to = buffer.sizeBytes();
    long count = result.count();
    Supplier<Segment> kvs =
        () ->
            buffer.isComplete()
                ? new Segment.Buffered(buffer, from, to)
                : new ScannedSegment(to - from, maxBytes -> view.range(query).kvs());
    return new SizedRange(
        new Size(to - from, 0), result.kvs().size(), () -> new RangeBody(kvs.get(), false, count));
  }

  private SizedRange sizeInKeyOrder(ReadView view, RangeQuery query) {
    RangeCursor cursor = view.cursor(query);
    long from = buffer.sizeBytes();
    long rows = 0;
    while (!cursor.isExhausted()) {
      List<RangeCursor.Preview> chunk = nextPreview(cursor);
      rows += chunk.size();
      chunk.forEach(buffer::add);
    }
    long to = buffer.sizeBytes();
    boolean more = cursor.isTruncated();
    long count;
    if (!more && !query.isFiltered()) {
      count = rows;
    } else if (to - from > SMALL_RESPONSE_BYTES) {
      count = cursor.count();
    } else {
      count = view.count(query.range()); // the store caches it for the next page
    }
    return new SizedRange(
        new Size(to - from, 0), rows, () -> new RangeBody(kvs(view, query, from, to), more, count));
  }

  private Segment kvs(ReadView view, RangeQuery query, long from, long to) {
    if (buffer.isComplete()) {
      return new Segment.Buffered(buffer, from, to);
    }
    RangeCursor secondPass = view.cursor(query.withLimit(0)); // the size implies the limit
    return new ScannedSegment(
        to - from,
        new ScannedSegment.Source() {
          @Override
          public List<StoredKeyValue> next(long maxBytes) {
            throwIfCanceled();
            return secondPass.next(CHUNK_ROWS, Math.min(maxBytes, SMALL_RESPONSE_BYTES));
          }

          @Override
          public void rewindTo(ByteString key) {
            secondPass.rewindTo(key);
          }
        });
  }

  /// Sizes a range that is not in key order, and so must be fully materialized before it is sent.
  /// With a limit, assumes the `limit` largest key-values.
  private SizedRange sizeSorted(ReadView view, RangeQuery query) {
    RangeCursor cursor =
        view.cursor(
            query
                .withLimit(0)
                .withProjection(
                    query.target() == SortTarget.VALUE ? Projection.FULL : query.projection())
                .withSort(SortTarget.KEY, SortOrder.NONE));
    long limit = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    PriorityQueue<Integer> largest = new PriorityQueue<>();
    long rows = 0;
    long bytes = 0;
    while (!cursor.isExhausted()) {
      for (RangeCursor.Preview preview : nextPreview(cursor)) {
        int size = RangeConverter.encodedSize(preview);
        rows++;
        bytes += size;
        largest.add(size);
        if (largest.size() > Math.min(limit, MAX_TRACKED_KVS)) {
          largest.remove();
        }
      }
    }
    if (rows > limit) {
      rows = limit;
      long untrackedBytes = (limit - largest.size()) * largest.element();
      bytes = Math.min(bytes, largest.stream().mapToLong(size -> size).sum() + untrackedBytes);
    }
    Size size = new Size(bytes, bytes + rows * KV_OVERHEAD_BYTES);
    return new SizedRange(size, rows, () -> toBody(view.range(query)));
  }

  /// Throws [CallClosedException] if the call has closed.
  void throwIfCanceled() {
    if (isCanceled.getAsBoolean()) {
      throw new CallClosedException();
    }
  }

  private List<RangeCursor.Preview> nextPreview(RangeCursor cursor) {
    throwIfCanceled();
    return cursor.nextPreview(CHUNK_ROWS, SMALL_RESPONSE_BYTES);
  }

  private static RangeBody toBody(RangeResult result) {
    long bytes = result.kvs().stream().mapToLong(RangeConverter::encodedSize).sum();
    return new RangeBody(
        new ScannedSegment(bytes, maxBytes -> result.kvs()), result.more(), result.count());
  }

  /// Prepares the read for waiting on its client, which can take a long time. The buffers go back
  /// to their pool, so the response is built by a second pass.
  void hold(SnapshotPins.Pin pin) {
    buffer.close();
    afterRelease(pin::release);
  }

  /// Runs `action` once the snapshot has been released, or at once if it already has.
  void afterRelease(Runnable action) {
    var unused = released.thenRun(action);
  }

  /// Runs a task that reads the snapshot, and keeps that open until the task has finished. Throws
  /// [CallClosedException] if it has been released.
  void use(Runnable task) {
    if (users.getAndUpdate(count -> count == 0 ? 0 : count + 1) == 0) {
      throw new CallClosedException();
    }
    try {
      task.run();
    } finally {
      release();
    }
  }

  /// Discards the buffered key-values and releases the snapshot, as soon as it is not in [#use].
  /// Thread-safe and idempotent.
  @Override
  public void close() {
    if (!isClosed.getAndSet(true)) {
      release();
    }
  }

  private void release() {
    if (users.decrementAndGet() == 0) {
      buffer.close();
      txn.close();
      released.complete(null);
    }
  }
}
