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
/// History rows arrive already sorted, so they go straight to [BulkHistory].
///
/// Not thread-safe. Nothing is guaranteed to be persisted until [#finish()].
public final class BulkRows implements RowChanges, AutoCloseable {
  private static final int PIECES = 8;
  private static final long MOST_PIECE_BYTES = 1 << 28;
  private static final int GOLDEN = 0x9e3779b9;
  private static final int KNOWN_BITS = 26; // 8 MiB

  private final StateDb db;
  private final long memoryBytes;
  private final int pieceBytes;
  private final BulkHistory history;
  private final EarlyWrites writes = new EarlyWrites();

  /// A hash filter over all non-history keys. Most lookups are for new keys, and the filter lets
  /// them skip the read.
  private final BitSet known = new BitSet(1 << KNOWN_BITS);

  /// Newest first. The first buffer is being filled, and the second may be flushing. The rest have
  /// been ingested and serve as a cache, since database lookups are much slower.
  private final Deque<CollectedRows> pieces = new ArrayDeque<>();

  /// @param db an empty database; the caller retains ownership
  /// @param memoryBytes the total buffer size, flushed one eighth at a time
  public BulkRows(StateDb db, long memoryBytes) {
    db.expectManyRows();
    this.db = db;
    this.memoryBytes = memoryBytes;
    this.pieceBytes = (int) Math.min(memoryBytes / PIECES, MOST_PIECE_BYTES);
    this.history = new BulkHistory(db);
    pieces.add(new CollectedRows(pieceBytes));
  }

  @Override
  public void put(Family family, byte[] key, byte[] value) {
    if (family == Family.HISTORY) {
      history.put(key, value);
      return;
    }
    known.set(bitOf(key));
    if (!pieces.getFirst().hasRoom(key, value)) {
      write();
    }
    pieces.getFirst().put(family, key, value);
  }

  private static int bitOf(byte[] key) {
    return (Arrays.hashCode(key) * GOLDEN) >>> (Integer.SIZE - KNOWN_BITS);
  }

  @Override
  public void remove(Family family, byte[] key) {
    put(family, key, REMOVED);
  }

  @Override
  public void bury(byte[] key, byte[] tombstone) {
    remove(Family.LATEST, key);
    put(Family.DELETED, key, tombstone);
  }

  @Override
  public byte @Nullable [] get(Family family, byte[] key) {
    if (family == Family.HISTORY) {
      history.finish(); // rare: a revision modified this key twice
      return db.get(family, key);
    }
    if (!known.get(bitOf(key))) {
      return null;
    }
    for (CollectedRows piece : pieces) {
      byte[] value = piece.get(family, key);
      if (value != null) {
        return isRemoved(value) ? null : value;
      }
    }
    return db.get(family, key);
  }

  @Override
  public RowCursor scan(Family family, byte[] from, byte @Nullable [] end) {
    finish();
    return db.scan(family, from, end, null);
  }

  /// Starts flushing the active buffer once the previous flush has completed.
  private void write() {
    CollectedRows piece = pieces.getFirst();
    writes.begin(
        () -> {
          piece.writeTo(db);
          return 0;
        });
    pieces.addFirst(emptyPiece());
  }

  /// Recycles the oldest buffer if the budget does not allow another. Large rows can grow a buffer
  /// to several times its normal size.
  private CollectedRows emptyPiece() {
    CollectedRows empty = null;
    long bytes = pieces.stream().mapToLong(CollectedRows::capacity).sum();
    while (bytes > memoryBytes - pieceBytes && pieces.size() > 1) {
      empty = pieces.removeLast();
      bytes -= empty.capacity();
    }
    if (empty == null) {
      return new CollectedRows(pieceBytes);
    }
    empty.clear();
    return empty;
  }

  /// Makes all rows so far durable. More rows can be added afterward.
  public void finish() {
    write();
    history.finish();
    writes.finish();
  }

  /// Waits for in-flight writes and discards any unflushed rows.
  @Override
  public void close() {
    writes.close();
    history.close();
  }
}
