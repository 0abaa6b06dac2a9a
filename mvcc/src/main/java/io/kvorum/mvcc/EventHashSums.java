package io.kvorum.mvcc;

import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/// Sums the hashes of the events since the database was opened, so that the hash of the whole store
/// need not scan them (mvcc-H7). Confined to the `apply` thread, except for its snapshots.
///
/// That hash covers the events after the compacted revision, which can be any revision. So the sum
/// is also noted at the end of a revision every few thousand events. A reader scans from the
/// compacted revision to the next such mark, and takes the rest as the difference of two sums.
final class EventHashSums {
  /// Beyond this, the oldest marks are dropped, and their events are scanned again if they have not
  /// been compacted.
  private static final int MAX_MARKS = 4_096;

  private final NavigableMap<Long, Long> sumByRevision = new ConcurrentSkipListMap<>();
  private final int eventsPerMark;
  private long sum;
  private long publishedSum;
  private long unmarkedEvents;

  EventHashSums(long currentRevision, int eventsPerMark) {
    this.eventsPerMark = eventsPerMark;
    sumByRevision.put(currentRevision, 0L);
  }

  /// The sum over the events of the revisions after `startAfter`.
  record Suffix(long startAfter, long sum) {}

  /// The sums of a published state. Thread-safe.
  record Snapshot(NavigableMap<Long, Long> sumByRevision, long currentRevision, long sum) {
    /// Returns the longest known suffix of the events after `revision`, which can be empty.
    Suffix suffixAfter(long revision) {
      Map.Entry<Long, Long> mark = sumByRevision.ceilingEntry(revision);
      return mark == null || mark.getKey() >= currentRevision
          ? new Suffix(currentRevision, 0)
          : new Suffix(mark.getKey(), sum - mark.getValue());
    }
  }

  void add(Revision revision, long eventHash) {
    if (revision.sub() == 0 && unmarkedEvents >= eventsPerMark) {
      unmarkedEvents = 0;
      sumByRevision.put(revision.main() - 1, sum);
      if (sumByRevision.size() > MAX_MARKS) {
        sumByRevision.pollFirstEntry();
      }
    }
    sum += eventHash;
    unmarkedEvents++;
  }

  Snapshot publish(long currentRevision) {
    publishedSum = sum;
    return new Snapshot(sumByRevision, currentRevision, sum);
  }

  /// Forgets the events that have not been published.
  void revert(long publishedRevision) {
    sum = publishedSum;
    sumByRevision.tailMap(publishedRevision, false).clear();
  }
}
