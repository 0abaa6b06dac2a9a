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
import io.kvorum.mvcc.sort.ExternalSorter;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.pipeline.SpillDirectory.SortedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A range that has to be sorted. It is kept in the first of these forms that its [SortSpace] has
/// room for:
///
/// 1. The key-values, on the heap.
/// 2. The key-values without their values, on the heap.
/// 3. The keys, in a file.
///
/// In the last two, each key is looked up when its turn comes.
final class SortedRows extends RangeRows {
  /// What a key-value takes on the heap beyond its encoded size.
  private static final int KEY_OVERHEAD_BYTES = 100;

  private static final int VALUE_OVERHEAD_BYTES = 48;

  /// Up to this limit, the keys are sorted before their size is known, which saves a scan.
  private static final int FEW_KEYS = 8;

  private final SortSpace space;
  private final Runnable checkOpen;
  private @Nullable Result result; // null until it is needed, and once it has been released
  private int index;

  private sealed interface Result {
    /// Returns a row, which is usually the one after the previous.
    StoredKeyValue get(int index);

    int size();

    Totals totals();
  }

  SortedRows(ReadView view, RangeQuery query, ReadScope scope) {
    super(view, query);
    this.space = scope.sortSpace();
    this.checkOpen = scope.checkOpen();
  }

  private Result result() {
    if (result == null) {
      result = sort();
    }
    return result;
  }

  private Result sort() {
    if (query.limit() > 0 && query.limit() <= FEW_KEYS && !sortsByValue()) {
      RangeResult few = view.range(query.withProjection(Projection.METADATA));
      long bytes = few.kvs().stream().mapToLong(kv -> KEY_OVERHEAD_BYTES + kv.key().size()).sum();
      return space.tryHold(bytes) ? new OnHeap(few, hasValues()) : new InFile();
    }
    Sizes keys = new Sizes();
    Sizes values = new Sizes();
    for (RangeCursor cursor = scan(); !cursor.isExhausted(); ) {
      checkOpen.run();
      for (Preview preview : cursor.nextPreview(CHUNK_ROWS, CHUNK_BYTES)) {
        int valueBytes = preview.kv().value().size() + preview.omittedBytes();
        keys.add(KEY_OVERHEAD_BYTES + RangeConverter.encodedSize(preview) - valueBytes);
        values.add(valueBytes == 0 ? 0 : VALUE_OVERHEAD_BYTES + valueBytes);
      }
    }
    if (space.tryHold(keys.bound() + values.bound())) {
      return new OnHeap(view.range(query), false);
    }
    if (!sortsByValue() && space.tryHold(keys.bound())) {
      return new OnHeap(view.range(query.withProjection(Projection.METADATA)), hasValues());
    }
    return new InFile();
  }

  private boolean sortsByValue() {
    return query.target() == SortTarget.VALUE;
  }

  private boolean hasValues() {
    return query.projection() == Projection.FULL;
  }

  private long limit() {
    return query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
  }

  /// Returns the rows to sort, in key order.
  private RangeCursor scan() {
    boolean isCut = query.appliesLimitBeforeSort() && limit() < Long.MAX_VALUE;
    return view.cursor(
        query
            .withRange(view.sortedPart(query))
            .withLimit(isCut ? limit() + 1 : 0)
            .withProjection(sortsByValue() ? Projection.FULL : query.projection())
            .withSort(SortTarget.KEY, SortOrder.NONE));
  }

  /// Bounds the size of as many rows as the limit allows.
  private final class Sizes {
    private long count;
    private long total;
    private long largest;

    void add(int bytes) {
      count++;
      total += bytes;
      largest = Math.max(largest, bytes);
    }

    long bound() {
      return Math.min(total, Math.min(count, limit()) * largest);
    }
  }

  private StoredKeyValue lookUp(ByteString key) {
    RangeQuery single = RangeQuery.all(KeyRange.single(key)).withProjection(query.projection());
    return view.range(single).kvs().getFirst();
  }

  private final class OnHeap implements Result {
    private final RangeResult sorted;
    private final boolean looksUpValues;

    OnHeap(RangeResult sorted, boolean looksUpValues) {
      this.sorted = sorted;
      this.looksUpValues = looksUpValues;
    }

    @Override
    public StoredKeyValue get(int row) {
      StoredKeyValue kv = sorted.kvs().get(row);
      return looksUpValues ? lookUp(kv.key()) : kv;
    }

    @Override
    public int size() {
      return sorted.kvs().size();
    }

    @Override
    public Totals totals() {
      return new Totals(sorted.more(), sorted.count());
    }
  }

  /// The file has each key after its length, in four bytes.
  private final class InFile implements Result {
    private static final int READ_BYTES = 4 << 10;

    private final SortedFile file;
    private long matchCount;

    // The row that was read last, and the bytes from there on that have been read with it.
    private int currentRow;
    private long currentOffset;
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    InFile() {
      file = space.sort(this::addRows, query.order() == SortOrder.DESCEND, limit());
    }

    private void addRows(ExternalSorter sorter) throws IOException {
      for (RangeCursor cursor = scan(); !cursor.isExhausted(); ) {
        checkOpen.run();
        for (StoredKeyValue kv :
            sortsByValue()
                ? cursor.next(CHUNK_ROWS, CHUNK_BYTES)
                : cursor.nextPreview(CHUNK_ROWS, CHUNK_BYTES).stream().map(Preview::kv).toList()) {
          byte[] length = ByteBuffer.allocate(Integer.BYTES).putInt(kv.key().size()).array();
          sorter.add(sortKey(kv), length, kv.key().toByteArray());
          matchCount++;
        }
      }
    }

    /// The rows arrive in key order, which the sorter keeps among equal ones.
    private byte[] sortKey(StoredKeyValue kv) {
      return switch (query.target()) {
        case KEY -> bigEndian(matchCount);
        case VERSION -> bigEndian(kv.version());
        case CREATE -> bigEndian(kv.createRevision());
        case MOD -> bigEndian(kv.modRevision());
        case VALUE -> kv.value().toByteArray();
      };
    }

    private static byte[] bigEndian(long number) {
      return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    /// It goes back further than one row only once, after the response has been measured.
    @Override
    public StoredKeyValue get(int row) {
      if (row < currentRow) {
        currentRow = 0;
        currentOffset = 0;
        buffer = ByteBuffer.allocate(0);
      }
      for (; currentRow < row; currentRow++) {
        int bytes = Integer.BYTES + keyLength();
        currentOffset += bytes;
        buffer.position(Math.min(buffer.limit(), buffer.position() + bytes));
      }
      int length = keyLength();
      ByteBuffer key =
          buffer.remaining() >= Integer.BYTES + length
              ? buffer.slice(buffer.position() + Integer.BYTES, length)
              : file.read(currentOffset + Integer.BYTES, length);
      return lookUp(ByteString.copyFrom(key));
    }

    private int keyLength() {
      if (buffer.remaining() < Integer.BYTES) {
        buffer = file.read(currentOffset, READ_BYTES);
      }
      return buffer.getInt(buffer.position());
    }

    @Override
    public int size() {
      return (int) Math.min(matchCount, Math.min(limit(), Integer.MAX_VALUE));
    }

    @Override
    public Totals totals() {
      return new Totals(matchCount > limit(), view.count(query.range()));
    }
  }

  /// A chunk ends with the first row that reaches `maxBytes` when it is encoded, so that a piece
  /// reads at most one row that it cannot finish.
  @Override
  List<StoredKeyValue> next(long maxBytes) {
    Result sorted = result();
    List<StoredKeyValue> chunk = new ArrayList<>();
    long bytes = 0;
    while (index + chunk.size() < sorted.size()
        && chunk.size() < CHUNK_ROWS
        && bytes < Math.min(maxBytes, CHUNK_BYTES)) {
      chunk.add(sorted.get(index + chunk.size()));
      bytes += RangeConverter.encodedSize(new Preview(chunk.getLast(), 0));
    }
    index += chunk.size();
    return chunk;
  }

  @Override
  void rewindTo(long rowIndex, ByteString key) {
    index = (int) rowIndex;
  }

  @Override
  void release() {
    if (result != null) { // otherwise the space can have another range's
      result = null;
      space.clear();
    }
  }

  @Override
  Totals totals(long rows, long bytes) {
    return result().totals();
  }
}
