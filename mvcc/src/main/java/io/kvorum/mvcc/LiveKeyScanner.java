package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.RowRange;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Scans the live keys that a command deletes, in ascending order. Reads them in batches so that no
/// cursor is open while rows are modified. Confined to the `apply` thread.
final class LiveKeyScanner {
  private static final int MAX_BATCH_KEYS = 512;
  private static final long MAX_BATCH_BYTES = 4L << 20;

  private final Source source;
  private final StateView view;
  private @Nullable Batch current;

  /// @param view the command's view, including its own writes
  LiveKeyScanner(Source source, StateView view) {
    this.source = source;
    this.view = view;
  }

  /// Supplies the keys to delete.
  interface Source {
    /// Reads the batch following `startAfter`, or the first batch if `startAfter` is `null`.
    Batch read(StateView view, byte @Nullable [] startAfter);
  }

  /// A live key and its record.
  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  record LiveKey(byte[] key, StoredRecord record) {}

  /// A batch of keys.
  ///
  /// @param deletedRanges the row ranges that will be empty once these keys are deleted
  /// @param isLast whether this is the final batch
  record Batch(List<LiveKey> keys, List<RowRange> deletedRanges, boolean isLast) {
    private static final Batch EMPTY = new Batch(List.of(), List.of(), true);
  }

  /// Returns a source of all live keys in a range.
  static Source forRange(KeyRange range) {
    byte[] start = range.startBytes();
    byte[] end = range.endBytes();
    return (view, startAfter) -> {
      byte[] from = startAfter == null ? start : KeyLayout.successor(startAfter);
      BatchBuilder builder = new BatchBuilder();
      try (RowCursor rows = view.scan(ColumnFamily.LATEST, from, end)) {
        while (rows.isValid() && builder.hasCapacity()) {
          builder.add(rows.key(), rows.value());
          rows.next();
        }
      }
      return builder.isEmpty() ? Batch.EMPTY : builder.build(List.of(builder.rangeFrom(from)));
    };
  }

  /// Returns a source of all keys attached to a lease.
  static Source forLease(long lease) {
    return (view, startAfter) -> {
      List<byte[]> keys =
          LeaseTable.attachedKeys(view, lease, startAfter, MAX_BATCH_KEYS, MAX_BATCH_BYTES);
      if (keys.isEmpty()) {
        return Batch.EMPTY;
      }
      byte[] from = startAfter == null ? keys.getFirst() : KeyLayout.successor(startAfter);
      BatchBuilder builder = new BatchBuilder();
      boolean hasUnattachedKeys = false;
      try (RowCursor rows = view.scan(ColumnFamily.LATEST, from, null)) {
        for (int i = 0; i < keys.size() && builder.hasCapacity(); i++) {
          byte[] key = keys.get(i);
          if (!isPositionedAt(rows, key)) {
            hasUnattachedKeys = true;
            rows.seek(key);
          }
          if (!isPositionedAt(rows, key)) {
            throw StorageException.corruption(
                "lease %d references a key that does not exist", lease);
          }
          builder.add(key, rows.value());
          rows.next();
        }
      }
      RowRange attachments = LeaseTable.attachmentRange(lease, startAfter, builder.lastKey());
      return builder.build(
          hasUnattachedKeys ? List.of(attachments) : List.of(attachments, builder.rangeFrom(from)));
    };
  }

  private static boolean isPositionedAt(RowCursor rows, byte[] key) {
    return rows.isValid() && Arrays.equals(rows.key(), key);
  }

  private static final class BatchBuilder {
    private final List<LiveKey> keys = new ArrayList<>();
    private long bytes;

    void add(byte[] key, byte[] row) {
      keys.add(new LiveKey(key, StoredRecord.parse(row)));
      bytes += key.length + row.length;
    }

    boolean hasCapacity() {
      return keys.size() < MAX_BATCH_KEYS && bytes < MAX_BATCH_BYTES;
    }

    boolean isEmpty() {
      return keys.isEmpty();
    }

    byte[] lastKey() {
      return keys.getLast().key();
    }

    RowRange rangeFrom(byte[] from) {
      return new RowRange(ColumnFamily.LATEST, from, KeyLayout.successor(lastKey()));
    }

    Batch build(List<RowRange> deletedRanges) {
      return new Batch(keys, deletedRanges, hasCapacity());
    }
  }

  /// Returns the next batch, or an empty one if the scan is complete. The keys in the previous
  /// batch must already have been deleted.
  Batch next() {
    Batch previous = current;
    Batch next;
    if (previous == null) {
      next = source.read(view, null);
    } else if (previous.isLast()) {
      next = Batch.EMPTY;
    } else {
      next = source.read(view, previous.keys().getLast().key());
    }
    current = next;
    return next;
  }
}
