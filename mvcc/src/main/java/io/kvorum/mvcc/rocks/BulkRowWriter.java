package io.kvorum.mvcc.rocks;

import static io.kvorum.mvcc.rocks.StateBatch.REMOVED;
import static io.kvorum.mvcc.rocks.StateBatch.isRemoved;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Bulk-loads an empty database through SST ingestion, which is faster than write batches.
///
/// Rows are buffered in memory. When a buffer fills, a background thread sorts it, writes one SST
/// file per column family, and ingests the files. This bypasses the memtable inserts and flushes
/// that write batches would incur.
///
/// History rows arrive already sorted, so they go straight to [BulkHistoryWriter].
///
/// Not thread-safe. Nothing is guaranteed to be persisted until [#finish()].
public final class BulkRowWriter implements WritableView, AutoCloseable {
  private static final int BUFFER_COUNT = 8;
  private static final long MAX_BUFFER_BYTES = 1 << 28;
  private static final int HASH_MULTIPLIER = 0x9e3779b9;
  private static final int FILTER_HASH_BITS = 26; // 8 MiB

  private final StateDb db;
  private final long memoryBytes;
  private final int bufferBytes;
  private final BulkHistoryWriter history;
  private final BackgroundWriter writer = new BackgroundWriter();

  /// A hash filter over all non-history keys. Most lookups are for new keys, and the filter lets
  /// them skip the read.
  private final BitSet keyFilter = new BitSet(1 << FILTER_HASH_BITS);

  /// Newest first. The first buffer is being filled, and the second may be flushing. The rest have
  /// been ingested and serve as a cache, since database lookups are much slower.
  private final Deque<RowBuffer> buffers = new ArrayDeque<>();

  /// @param db an empty database; the caller retains ownership
  /// @param memoryBytes the total buffer size, flushed one eighth at a time
  public BulkRowWriter(StateDb db, long memoryBytes) {
    db.prepareForBulkLoad();
    this.db = db;
    this.memoryBytes = memoryBytes;
    this.bufferBytes = (int) Math.min(memoryBytes / BUFFER_COUNT, MAX_BUFFER_BYTES);
    this.history = new BulkHistoryWriter(db);
    buffers.add(new RowBuffer(bufferBytes));
  }

  @Override
  public void put(ColumnFamily columnFamily, byte[] key, byte[] value) {
    if (columnFamily == ColumnFamily.HISTORY) {
      history.put(key, value);
      return;
    }
    keyFilter.set(filterBit(key));
    if (!buffers.getFirst().hasCapacity(key, value)) {
      flushBuffer();
    }
    buffers.getFirst().put(columnFamily, key, value);
  }

  private static int filterBit(byte[] key) {
    return (Arrays.hashCode(key) * HASH_MULTIPLIER) >>> (Integer.SIZE - FILTER_HASH_BITS);
  }

  @Override
  public void remove(ColumnFamily columnFamily, byte[] key) {
    put(columnFamily, key, REMOVED);
  }

  @Override
  public void putTombstone(byte[] key, byte[] tombstone) {
    remove(ColumnFamily.LATEST, key);
    put(ColumnFamily.DELETED, key, tombstone);
  }

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    if (columnFamily == ColumnFamily.HISTORY) {
      history.finish(); // rare: a revision modified this key twice
      return db.get(columnFamily, key);
    }
    if (!keyFilter.get(filterBit(key))) {
      return null;
    }
    for (RowBuffer buffer : buffers) {
      byte[] value = buffer.get(columnFamily, key);
      if (value != null) {
        return isRemoved(value) ? null : value;
      }
    }
    return db.get(columnFamily, key);
  }

  @Override
  public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    finish();
    return db.scan(columnFamily, from, end, null);
  }

  /// Starts flushing the active buffer once the previous flush has completed.
  private void flushBuffer() {
    RowBuffer buffer = buffers.getFirst();
    writer.submit(
        () -> {
          buffer.writeTo(db);
          return 0;
        });
    buffers.addFirst(acquireBuffer());
  }

  /// Recycles the oldest buffer if the budget does not allow another. Large rows can grow a buffer
  /// to several times its normal size.
  private RowBuffer acquireBuffer() {
    RowBuffer recycled = null;
    long bytes = buffers.stream().mapToLong(RowBuffer::capacity).sum();
    while (bytes > memoryBytes - bufferBytes && buffers.size() > 1) {
      recycled = buffers.removeLast();
      bytes -= recycled.capacity();
    }
    if (recycled == null) {
      return new RowBuffer(bufferBytes);
    }
    recycled.clear();
    return recycled;
  }

  /// Makes all rows added so far durable. More rows can be added afterward.
  public void finish() {
    flushBuffer();
    history.finish();
    writer.await();
  }

  /// Waits for in-flight writes and discards any unflushed rows.
  @Override
  public void close() {
    writer.close();
    history.close();
  }
}
