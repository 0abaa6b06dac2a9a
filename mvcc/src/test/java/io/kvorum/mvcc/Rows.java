package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.Family;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.PinnedView;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// Dumps the rows of a store as strings.
final class Rows {
  private Rows() {}

  /// Returns `key=value` in hex for each row that must be identical on all members (spec/mvcc.md
  /// §12). Excludes history and tombstones that compaction may have removed.
  static List<String> agreed(MvccStore store) {
    List<String> rows = new ArrayList<>();
    long compacted = store.compactedRevision();
    try (PinnedView view = store.database().pinnedView()) {
      for (Family family : Family.values()) {
        byte[] from =
            family == Family.HISTORY
                ? KeyLayout.historyKey(Math.max(0, compacted), 0)
                : new byte[0];
        byte[] end = family == Family.HISTORY ? KeyLayout.historyKey(store.head() + 1, 0) : null;
        try (RowCursor cursor = view.scan(family, from, end)) {
          for (; cursor.isValid(); cursor.next()) {
            byte[] value = cursor.value();
            if (family != Family.DELETED || isAgreed(StoredRecord.parse(value), store)) {
              rows.add(family + " " + hex(cursor.key()) + "=" + hex(value));
            }
          }
        }
      }
    }
    return rows;
  }

  private static boolean isAgreed(StoredRecord tombstone, MvccStore store) {
    return tombstone.modMain() >= store.compactedRevision() && tombstone.modMain() <= store.head();
  }

  static List<String> of(MvccStore store, Family family) {
    List<String> rows = new ArrayList<>();
    try (PinnedView view = store.database().pinnedView();
        RowCursor cursor = view.scan(family, new byte[0], null)) {
      for (; cursor.isValid(); cursor.next()) {
        rows.add(hex(cursor.key()) + "=" + hex(cursor.value()));
      }
    }
    return rows;
  }

  static String hex(byte[] bytes) {
    return HexFormat.of().formatHex(bytes);
  }
}
