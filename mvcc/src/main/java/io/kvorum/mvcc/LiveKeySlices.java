package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.RowRange;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StorageFailure;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Scans the live keys that a command deletes, in ascending order. Works in slices so that no
/// cursor is open while rows are modified. Confined to the `apply` thread.
final class LiveKeySlices {
  private static final int SLICE_KEYS = 512;
  private static final long SLICE_BYTES = 4L << 20;

  private final Source source;
  private final StateView view;
  private @Nullable Slice current;

  /// @param view the command's view, including its own writes
  LiveKeySlices(Source source, StateView view) {
    this.source = source;
    this.view = view;
  }

  /// Supplies the keys to delete.
  interface Source {
    /// Reads the slice following `last`, or the first slice if `last` is `null`.
    Slice read(StateView view, byte @Nullable [] last);
  }

  /// A live key and its record.
  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  record LiveKey(byte[] key, StoredRecord live) {}

  /// A batch of keys.
  ///
  /// @param emptied the row ranges that will be empty once these keys are deleted
  /// @param isLast whether this is the final slice
  record Slice(List<LiveKey> keys, List<RowRange> emptied, boolean isLast) {
    private static final Slice NONE = new Slice(List.of(), List.of(), true);
  }

  /// Returns a source of all live keys in a range.
  static Source of(KeyRange range) {
    byte[] start = range.startBytes();
    byte[] end = range.endBytes();
    return (view, last) -> {
      byte[] from = last == null ? start : KeyLayout.successor(last);
      Filling slice = new Filling();
      try (RowCursor rows = view.scan(Family.LATEST, from, end)) {
        while (rows.isValid() && slice.hasRoom()) {
          slice.add(rows.key(), rows.value());
          rows.next();
        }
      }
      return slice.isEmpty() ? Slice.NONE : slice.with(List.of(slice.latestFrom(from)));
    };
  }

  /// Returns a source of all keys attached to a lease.
  static Source attachedTo(long lease) {
    return (view, last) -> {
      List<byte[]> keys = LeaseTable.attachedKeys(view, lease, last, SLICE_KEYS, SLICE_BYTES);
      if (keys.isEmpty()) {
        return Slice.NONE;
      }
      byte[] from = last == null ? keys.getFirst() : KeyLayout.successor(last);
      Filling slice = new Filling();
      boolean hasOthers = false;
      try (RowCursor rows = view.scan(Family.LATEST, from, null)) {
        for (int i = 0; i < keys.size() && slice.hasRoom(); i++) {
          byte[] key = keys.get(i);
          if (!isAt(rows, key)) {
            hasOthers = true;
            rows.seek(key);
          }
          if (!isAt(rows, key)) {
            throw StorageFailure.damaged("a missing key is attached to lease %d", lease);
          }
          slice.add(key, rows.value());
          rows.next();
        }
      }
      RowRange attachments = LeaseTable.attachments(lease, last, slice.lastKey());
      return slice.with(
          hasOthers ? List.of(attachments) : List.of(attachments, slice.latestFrom(from)));
    };
  }

  private static boolean isAt(RowCursor rows, byte[] key) {
    return rows.isValid() && Arrays.equals(rows.key(), key);
  }

  private static final class Filling {
    private final List<LiveKey> keys = new ArrayList<>();
    private long bytes;

    void add(byte[] key, byte[] row) {
      keys.add(new LiveKey(key, StoredRecord.parse(row)));
      bytes += key.length + row.length;
    }

    boolean hasRoom() {
      return keys.size() < SLICE_KEYS && bytes < SLICE_BYTES;
    }

    boolean isEmpty() {
      return keys.isEmpty();
    }

    byte[] lastKey() {
      return keys.getLast().key();
    }

    RowRange latestFrom(byte[] from) {
      return new RowRange(Family.LATEST, from, KeyLayout.successor(lastKey()));
    }

    Slice with(List<RowRange> emptied) {
      return new Slice(keys, emptied, hasRoom());
    }
  }

  /// Returns the next slice, which is empty at the end. The keys of the previous slice must already
  /// have been deleted.
  Slice next() {
    Slice before = current;
    Slice next;
    if (before == null) {
      next = source.read(view, null);
    } else if (before.isLast()) {
      next = Slice.NONE;
    } else {
      next = source.read(view, before.keys().getLast().key());
    }
    current = next;
    return next;
  }
}
