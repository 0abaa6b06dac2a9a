package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// Counts the keys of a range at a past revision, in at most twice the rows that the cheaper of two
/// methods takes (mvcc-N5). An instance counts once.
///
/// One method scans keys, and checks whether each was live. The other scans the later history, and
/// subtracts the keys that it has created from the current count. Only lower bounds of their costs
/// are known: a revision can have one change or a million, and a range can hold any number of
/// deleted keys. So they race. Each row is read by the method that might still be the cheaper one.
///
/// For example, a page that is 500 keys into a list is counted by scanning those keys. After 450
/// transactions of 100 puts, the keys get a head start of 450 rows, and the history has read only
/// 50 of its 45,000 when they finish. After three single puts, the history finishes at once.
final class PastKeyCounter implements AutoCloseable {
  private final HistoricalKeySpace keys;
  private final KeyRange range;
  private final byte[] from;
  private final byte @Nullable [] to;
  private OptionalLong currentCount = OptionalLong.empty();
  private @Nullable HistoryIterator history;
  private long netCreations;

  PastKeyCounter(HistoricalKeySpace keys, KeyRange range) {
    this.keys = keys;
    this.range = range;
    this.from = range.startBytes();
    this.to = range.endBytes();
  }

  /// Counts with a scan of the range itself as the first method.
  long count() {
    currentCount = OptionalLong.of(keys.current().count(range));
    return race(range, currentCount.getAsLong(), liveKeys -> liveKeys);
  }

  /// Counts with a scan of the keys between the two starts as the first method, unless the blocks
  /// show that the range itself has fewer.
  long countFrom(PastCounts.Count enclosing) {
    KeyRange before = new KeyRange(enclosing.start(), Optional.of(range.start()));
    if (before.isEmpty()) {
      return enclosing.keys();
    }
    long minKeysBefore = keys.counts().minCount(before.startBytes(), from);
    return keys.counts().mightContainAtLeast(from, to, minKeysBefore)
        ? race(before, minKeysBefore, liveKeys -> enclosing.keys() - liveKeys)
        : count();
  }

  /// @param toCount converts the number of live keys in `scanned` to the result
  private long race(KeyRange scanned, long minKeyRows, LongUnaryOperator toCount) {
    long minHistoryRows = keys.historyEnd().main() - keys.end().main();
    long keyRows = 0;
    long historyRows = 0;
    long liveKeys = 0;
    try (HistoricalKeyIterator rows = keys.iterator(scanned)) {
      while (true) {
        if (Math.max(keyRows, minKeyRows) <= Math.max(historyRows, minHistoryRows)) {
          if (!rows.nextCandidate()) {
            return toCount.applyAsLong(liveKeys);
          }
          keyRows++;
          liveKeys += rows.wasLive() ? 1 : 0;
        } else {
          if (!scanChange()) {
            return currentCount.orElseGet(() -> keys.current().count(range)) - netCreations;
          }
          historyRows++;
        }
      }
    }
  }

  /// Accounts for the next change, or returns false if there is none.
  private boolean scanChange() {
    if (history == null) {
      history = keys.scanLaterRevisions();
    }
    HistoryEntry entry = history.next();
    if (entry == null) {
      return false;
    }
    if (keys.end().isAtOrBefore(entry.mainRevision(), entry.subRevision())
        && KeyRange.contains(from, to, entry.key())) {
      StoredRecord oldRecord = entry.oldRecord();
      netCreations += entry.newRecord().isLive() ? 1 : 0;
      netCreations -= oldRecord != null && oldRecord.isLive() ? 1 : 0;
    }
    return true;
  }

  @Override
  public void close() {
    if (history != null) {
      history.close();
    }
  }
}
