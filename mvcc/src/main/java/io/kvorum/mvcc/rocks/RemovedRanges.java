package io.kvorum.mvcc.rocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The current batch's range tombstones, sorted, with overlapping and adjacent ranges merged.
/// Confined to the `apply` thread.
final class RemovedRanges {
  private final NavigableMap<byte[], byte[]> endByStart = new TreeMap<>(Arrays::compareUnsigned);
  private int leftSingle;

  /// Adds `[from, end)`, which must not be empty.
  void add(byte[] from, byte[] end) {
    byte[] start = from;
    byte[] last = end;
    Map.Entry<byte[], byte[]> before = endByStart.floorEntry(from);
    if (before != null && !KeyLayout.isBefore(before.getValue(), from)) {
      start = before.getKey();
    }
    NavigableMap<byte[], byte[]> joined = endByStart.subMap(start, true, end, true);
    for (byte[] each : joined.values()) {
      last = KeyLayout.isBefore(last, each) ? each : last;
    }
    joined.clear();
    endByStart.put(start, last);
  }

  /// Coalesces runs of point deletes in `pending` into range tombstones. A run must have at least
  /// `shortest` rows, with no other stored row between them.
  ///
  /// @param stored the rows that `pending` applies to
  void takeRuns(PendingRows pending, DbCursor stored, int shortest) {
    if (pending.size() < 2 * leftSingle) {
      return; // avoid repeatedly rescanning rows that never form a run
    }
    List<Run> runs = new ArrayList<>();
    byte @Nullable [] nextStored = null;
    int first = 0;
    for (int row = 0; row < pending.size(); row++) {
      byte[] key = pending.key(row);
      if (!StateBatch.isRemoved(pending.value(row))) {
        first = addRun(runs, first, row, shortest) + 1;
        continue;
      }
      if (row == first || (nextStored != null && KeyLayout.isBefore(nextStored, key))) {
        first = addRun(runs, first, row, shortest);
        stored.seek(key);
        nextStored = stored.isValid() ? stored.key() : null;
      }
      if (Arrays.equals(nextStored, key)) {
        stored.next();
        nextStored = stored.isValid() ? stored.key() : null;
      }
    }
    addRun(runs, first, pending.size(), shortest);
    for (Run run : runs.reversed()) {
      add(pending.key(run.first()), KeyLayout.successor(pending.key(run.end() - 1)));
      pending.forget(run.first(), run.end());
    }
    leftSingle = pending.size();
  }

  /// A run of deleted rows `[first, end)` with no other stored row between them.
  private record Run(int first, int end) {}

  /// Adds a run if it is long enough. Returns `end`, the earliest start of the next run.
  private static int addRun(List<Run> runs, int first, int end, int shortest) {
    if (end - first >= shortest) {
      runs.add(new Run(first, end));
    }
    return end;
  }

  /// Returns the end of the range covering `key`, or `null` if there is none.
  byte @Nullable [] endAround(byte[] key) {
    if (endByStart.isEmpty()) {
      return null;
    }
    Map.Entry<byte[], byte[]> range = endByStart.floorEntry(key);
    return range != null && KeyLayout.isBefore(key, range.getValue()) ? range.getValue() : null;
  }

  /// Returns whether any range overlaps `[from, end)`; a `null` end means unbounded.
  boolean meets(byte[] from, byte @Nullable [] end) {
    if (endAround(from) != null) {
      return true;
    }
    byte[] next = endByStart.ceilingKey(from);
    return next != null && KeyLayout.isBefore(next, end);
  }

  /// Returns all ranges as a map from start key to end key.
  NavigableMap<byte[], byte[]> all() {
    return endByStart;
  }

  void clear() {
    endByStart.clear();
    leftSingle = 0;
  }
}
