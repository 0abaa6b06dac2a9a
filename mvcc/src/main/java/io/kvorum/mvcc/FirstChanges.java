package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryIterator;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Collects the first change of each key of a range after a read's revision, by scanning the
/// history forward from there (mvcc-R4). That change holds the version that the read needs.
///
/// The hotter a key is, the more hops its chain takes, and the sooner the scan meets it. Whether
/// the scan pays off cannot be told in advance, so it advances only when the caller has spent hops.
final class FirstChanges implements AutoCloseable {
  private static final int MAX_BYTES = 1 << 20;
  private static final int ENTRY_OVERHEAD_BYTES = 300;

  private final HistoricalKeySpace keys;
  private final byte @Nullable [] rangeEnd;
  private final Map<byte[], HistoryEntry> changes = new TreeMap<>(Arrays::compareUnsigned);
  private @Nullable HistoryIterator scan;
  private long bytes;
  private long credit;

  FirstChanges(HistoricalKeySpace keys, KeyRange range) {
    this.keys = keys;
    this.rangeEnd = range.endBytes();
  }

  /// Returns the first change of `key`, if the scan has reached it.
  @Nullable HistoryEntry get(byte[] key) {
    return changes.get(key);
  }

  /// Scans for `steps`, as [ChangeFinder#stepCost] counts them.
  ///
  /// @param fromKey the caller needs no earlier key, now or later
  void advance(long steps, byte[] fromKey) {
    Revision end = keys.end();
    credit += steps;
    while (credit > 0 && bytes < MAX_BYTES) {
      HistoryEntry entry = scan().next();
      if (entry == null) {
        return;
      }
      credit -= ChangeFinder.stepCost(entry.key(), entry.newRecord());
      if (end.isAtOrBefore(entry.mainRevision(), entry.subRevision())
          && KeyRange.contains(fromKey, rangeEnd, entry.key())
          && changes.putIfAbsent(entry.key(), entry) == null) {
        bytes += ENTRY_OVERHEAD_BYTES + entry.key().length + entry.newRecord().bytes().length;
      }
    }
  }

  private HistoryIterator scan() {
    if (scan == null) {
      scan = keys.scanLaterRevisions();
    }
    return scan;
  }

  @Override
  public void close() {
    if (scan != null) {
      scan.close();
    }
  }
}
