package io.kvorum.mvcc.rocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Ranges of keys whose stored rows the current batch removes. They are sorted, and ranges that
/// touch are merged. Owned by the thread `apply`.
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

  /// Turns runs of neighbouring rows that `pending` removes one by one into ranges. A run has at
  /// least `shortest` rows, and no other row is stored between them.
  ///
  /// @param stored the rows that `pending` will change
  void takeRuns(PendingRows pending, DbCursor stored, int shortest) {
    if (pending.size() < 2 * leftSingle) {
      return; // otherwise, rows that never form a run would be examined again and again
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

  /// The rows `[first, end)`: all are removed, and no other row is stored between them.
  private record Run(int first, int end) {}

  /// Adds a run if it is long enough. Returns `end`, where the next run may begin.
  private static int addRun(List<Run> runs, int first, int end, int shortest) {
    if (end - first >= shortest) {
      runs.add(new Run(first, end));
    }
    return end;
  }

  /// The end of the range that contains `key`, or `null` if none does.
  byte @Nullable [] endAround(byte[] key) {
    if (endByStart.isEmpty()) {
      return null;
    }
    Map.Entry<byte[], byte[]> range = endByStart.floorEntry(key);
    return range != null && KeyLayout.isBefore(key, range.getValue()) ? range.getValue() : null;
  }

  /// Whether a range contains any key of `[from, end)`. A `null` end is no bound.
  boolean meets(byte[] from, byte @Nullable [] end) {
    if (endAround(from) != null) {
      return true;
    }
    byte[] next = endByStart.ceilingKey(from);
    return next != null && KeyLayout.isBefore(next, end);
  }

  /// All ranges: the end of each by its start.
  NavigableMap<byte[], byte[]> all() {
    return endByStart;
  }

  void clear() {
    endByStart.clear();
    leftSingle = 0;
  }
}
