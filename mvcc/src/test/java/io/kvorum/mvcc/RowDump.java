package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// Dumps the rows of a store as strings.
final class RowDump {
  private RowDump() {}

  /// Returns `key=value` in hex for each row that must be identical on all members (spec/mvcc.md
  /// §12). Excludes history and tombstones that compaction may have removed.
  static List<String> deterministic(MvccStore store) {
    List<String> rows = new ArrayList<>();
    long compacted = store.compactedRevision();
    try (SnapshotView view = store.database().newSnapshotView()) {
      for (ColumnFamily columnFamily : ColumnFamily.values()) {
        byte[] from =
            columnFamily == ColumnFamily.HISTORY
                ? KeyLayout.historyKey(Math.max(0, compacted), 0)
                : new byte[0];
        byte[] end =
            columnFamily == ColumnFamily.HISTORY
                ? KeyLayout.historyKey(store.currentRevision() + 1, 0)
                : null;
        try (RowCursor cursor = view.scan(columnFamily, from, end)) {
          for (; cursor.isValid(); cursor.next()) {
            byte[] value = cursor.value();
            if (columnFamily != ColumnFamily.DELETED
                || isDeterministic(StoredRecord.parse(value), store)) {
              rows.add(columnFamily + " " + hex(cursor.key()) + "=" + hex(value));
            }
          }
        }
      }
    }
    return rows;
  }

  private static boolean isDeterministic(StoredRecord tombstone, MvccStore store) {
    return tombstone.modRevision() >= store.compactedRevision()
        && tombstone.modRevision() <= store.currentRevision();
  }

  static List<String> of(MvccStore store, ColumnFamily columnFamily) {
    List<String> rows = new ArrayList<>();
    try (SnapshotView view = store.database().newSnapshotView();
        RowCursor cursor = view.scan(columnFamily, new byte[0], null)) {
      for (; cursor.isValid(); cursor.next()) {
        rows.add(hex(cursor.key()) + "=" + hex(cursor.value()));
      }
    }
    return rows;
  }

  /// Returns the number of values in the value table, excluding release markers.
  static long largeValueCount(MvccStore store) {
    return of(store, ColumnFamily.VALUE).stream().filter(row -> row.startsWith("00")).count();
  }

  static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }
}
