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
  private static final int MAX_SLICE_KEYS = 512;
  private static final long MAX_SLICE_BYTES = 4L << 20;

  private final Source source;
  private final StateView view;
  private @Nullable Slice current;

  /// @param view the command's view, including its own writes
  LiveKeyScanner(Source source, StateView view) {
    this.source = source;
    this.view = view;
  }

  /// Supplies the keys to delete.
  interface Source {
    /// Reads the batch following `last`, or the first batch if `last` is `null`.
    Slice read(StateView view, byte @Nullable [] last);
  }

  /// A live key and its record.
  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  record LiveKey(byte[] key, StoredRecord live) {}

  /// A batch of keys.
  ///
  /// @param deletedRanges the row ranges that will be empty once these keys are deleted
  /// @param isLast whether this is the final batch
  record Slice(List<LiveKey> keys, List<RowRange> deletedRanges, boolean isLast) {
    private static final Slice NONE = new Slice(List.of(), List.of(), true);
  }

  /// Returns a source of all live keys in a range.
  static Source of(KeyRange range) {
    byte[] start = range.startBytes();
    byte[] end = range.endBytes();
    return (view, last) -> {
      byte[] from = last == null ? start : KeyLayout.successor(last);
      SliceBuilder slice = new SliceBuilder();
      try (RowCursor rows = view.scan(ColumnFamily.LATEST, from, end)) {
        while (rows.isValid() && slice.hasCapacity()) {
          slice.add(rows.key(), rows.value());
          rows.next();
        }
      }
      return slice.isEmpty() ? Slice.NONE : slice.build(List.of(slice.rangeFrom(from)));
    };
  }

  /// Returns a source of all keys attached to a lease.
  static Source attachedTo(long lease) {
    return (view, last) -> {
      List<byte[]> keys =
          LeaseTable.attachedKeys(view, lease, last, MAX_SLICE_KEYS, MAX_SLICE_BYTES);
      if (keys.isEmpty()) {
        return Slice.NONE;
      }
      byte[] from = last == null ? keys.getFirst() : KeyLayout.successor(last);
      SliceBuilder slice = new SliceBuilder();
      boolean hasUnattachedKeys = false;
      try (RowCursor rows = view.scan(ColumnFamily.LATEST, from, null)) {
        for (int i = 0; i < keys.size() && slice.hasCapacity(); i++) {
          byte[] key = keys.get(i);
          if (!isAt(rows, key)) {
            hasUnattachedKeys = true;
            rows.seek(key);
          }
          if (!isAt(rows, key)) {
            throw StorageException.corruption(
                "lease %d references a key that does not exist", lease);
          }
          slice.add(key, rows.value());
          rows.next();
        }
      }
      RowRange attachments = LeaseTable.attachments(lease, last, slice.lastKey());
      return slice.build(
          hasUnattachedKeys ? List.of(attachments) : List.of(attachments, slice.rangeFrom(from)));
    };
  }

  private static boolean isAt(RowCursor rows, byte[] key) {
    return rows.isValid() && Arrays.equals(rows.key(), key);
  }

  private static final class SliceBuilder {
    private final List<LiveKey> keys = new ArrayList<>();
    private long bytes;

    void add(byte[] key, byte[] row) {
      keys.add(new LiveKey(key, StoredRecord.parse(row)));
      bytes += key.length + row.length;
    }

    boolean hasCapacity() {
      return keys.size() < MAX_SLICE_KEYS && bytes < MAX_SLICE_BYTES;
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

    Slice build(List<RowRange> deletedRanges) {
      return new Slice(keys, deletedRanges, hasCapacity());
    }
  }

  /// Returns the next batch, or an empty one if the scan is complete. The keys in the previous
  /// batch must already have been deleted.
  Slice next() {
    Slice previous = current;
    Slice next;
    if (previous == null) {
      next = source.read(view, null);
    } else if (previous.isLast()) {
      next = Slice.NONE;
    } else {
      next = source.read(view, previous.keys().getLast().key());
    }
    current = next;
    return next;
  }
}
