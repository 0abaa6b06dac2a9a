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

/// The live keys that one command deletes, ascending and in slices, so that no cursor is open while
/// rows change. Owned by the thread `apply`.
final class LiveKeySlices {
  private static final int SLICE_KEYS = 512;
  private static final long SLICE_BYTES = 4L << 20;

  private final Source source;
  private final StateView view;
  private @Nullable Slice current;

  /// @param view what the command reads, including its own changes
  LiveKeySlices(Source source, StateView view) {
    this.source = source;
    this.view = view;
  }

  /// Where the keys come from.
  interface Source {
    /// The first keys after `last`. `null` stands before all keys.
    Slice read(StateView view, byte @Nullable [] last);
  }

  /// A live key with its row of `latest`.
  @SuppressWarnings("ArrayRecordComponent") // never compared, lives for one slice
  record LiveKey(byte[] key, StoredRecord live) {}

  /// Some of the keys.
  ///
  /// @param emptied ranges that contain no row once these keys are deleted
  /// @param isLast whether no key follows
  record Slice(List<LiveKey> keys, List<RowRange> emptied, boolean isLast) {
    private static final Slice NONE = new Slice(List.of(), List.of(), true);
  }

  /// All live keys of a range.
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

  /// All keys attached to a lease.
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

  /// A slice that is being read.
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

  /// The next keys; none at the end. The keys that were returned before must be deleted already.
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
