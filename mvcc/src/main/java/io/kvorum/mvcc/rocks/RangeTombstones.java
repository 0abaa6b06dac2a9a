package io.kvorum.mvcc.rocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The current batch's range tombstones, sorted, with overlapping and adjacent ranges merged.
/// Confined to the `apply` thread.
final class RangeTombstones {
  private final NavigableMap<byte[], byte[]> endByStart = new TreeMap<>(Arrays::compareUnsigned);
  private int uncoalescedRows;

  /// Adds `[from, end)`, which must not be empty.
  void add(byte[] from, byte[] end) {
    byte[] start = from;
    byte[] mergedEnd = end;
    Map.Entry<byte[], byte[]> floor = endByStart.floorEntry(from);
    if (floor != null && !KeyLayout.isBefore(floor.getValue(), from)) {
      start = floor.getKey();
    }
    NavigableMap<byte[], byte[]> overlapping = endByStart.subMap(start, true, end, true);
    for (byte[] rangeEnd : overlapping.values()) {
      mergedEnd = KeyLayout.isBefore(mergedEnd, rangeEnd) ? rangeEnd : mergedEnd;
    }
    overlapping.clear();
    endByStart.put(start, mergedEnd);
  }

  /// Coalesces runs of point deletes in `pending` into range tombstones. A run must have at least
  /// `minLength` rows, with no other stored row between them.
  ///
  /// @param storedRows the rows that `pending` applies to
  void coalesce(PendingRows pending, DbCursor storedRows, int minLength) {
    if (pending.size() < 2 * uncoalescedRows) {
      return; // avoid repeatedly rescanning rows that never form a run
    }
    List<Run> runs = new ArrayList<>();
    byte @Nullable [] nextStoredKey = null;
    int first = 0;
    for (int row = 0; row < pending.size(); row++) {
      byte[] key = pending.key(row);
      if (!StateBatch.isRemoved(pending.value(row))) {
        first = addRun(runs, first, row, minLength) + 1;
        continue;
      }
      if (row == first || (nextStoredKey != null && KeyLayout.isBefore(nextStoredKey, key))) {
        first = addRun(runs, first, row, minLength);
        storedRows.seek(key);
        nextStoredKey = storedRows.isValid() ? storedRows.key() : null;
      }
      if (Arrays.equals(nextStoredKey, key)) {
        storedRows.next();
        nextStoredKey = storedRows.isValid() ? storedRows.key() : null;
      }
    }
    addRun(runs, first, pending.size(), minLength);
    for (Run run : runs.reversed()) {
      add(pending.key(run.first()), KeyLayout.successor(pending.key(run.end() - 1)));
      pending.removeRange(run.first(), run.end());
    }
    uncoalescedRows = pending.size();
  }

  /// A run of deleted rows `[first, end)` with no other stored row between them.
  private record Run(int first, int end) {}

  /// Adds a run if it is long enough. Returns `end`, the earliest start of the next run.
  private static int addRun(List<Run> runs, int first, int end, int minLength) {
    if (end - first >= minLength) {
      runs.add(new Run(first, end));
    }
    return end;
  }

  /// Returns the end of the range covering `key`, or `null` if there is none.
  byte @Nullable [] coveringRangeEnd(byte[] key) {
    if (endByStart.isEmpty()) {
      return null;
    }
    Map.Entry<byte[], byte[]> range = endByStart.floorEntry(key);
    return range != null && KeyLayout.isBefore(key, range.getValue()) ? range.getValue() : null;
  }

  /// Returns whether any range overlaps `[from, end)`; a `null` end means unbounded.
  boolean overlaps(byte[] from, byte @Nullable [] end) {
    if (coveringRangeEnd(from) != null) {
      return true;
    }
    byte[] next = endByStart.ceilingKey(from);
    return next != null && KeyLayout.isBefore(next, end);
  }

  /// Returns all ranges as a map from start key to end key.
  NavigableMap<byte[], byte[]> asMap() {
    return endByStart;
  }

  /// Returns the total size of the ranges' bounds, plus `overheadBytes` for each range.
  long retainedBytes(int overheadBytes) {
    long bytes = 0;
    for (Map.Entry<byte[], byte[]> range : endByStart.entrySet()) {
      bytes += (long) overheadBytes + range.getKey().length + range.getValue().length;
    }
    return bytes;
  }

  /// Removes the ranges whose end matches, and restarts [#coalesce]'s backoff.
  void removeIf(Predicate<byte[]> condition) {
    endByStart.values().removeIf(condition);
    uncoalescedRows = 0;
  }

  void clear() {
    endByStart.clear();
    uncoalescedRows = 0;
  }
}
