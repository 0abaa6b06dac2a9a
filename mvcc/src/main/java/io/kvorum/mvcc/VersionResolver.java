package io.kvorum.mvcc;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.StoredRecord.SkipTarget;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Finds older versions of a key by walking its version chain from the latest record (spec/mvcc.md
/// §3, §5).
///
/// Only entries at or after the end of the requested revision are read (mvcc-K4). A read at R ≥ C
/// therefore never needs compacted data, and needs no history at all for a key unchanged since R.
/// Throws [io.kvorum.mvcc.rocks.HistoryGapException] if an entry is missing.
final class VersionResolver {
  private final HistoryTable history;
  private long hops;

  VersionResolver(HistoryTable history) {
    this.history = history;
  }

  /// Returns the live record of `key` just before `end`, or `null` if the key was not live.
  @Nullable StoredRecord resolve(byte[] key, StoredRecord latest, Revision end) {
    return ifLive(lastBefore(key, latest, end));
  }

  /// Detaches a live record from its history row, which also holds the next version. Readers do not
  /// account for that memory.
  static @Nullable StoredRecord ifLive(@Nullable StoredRecord record) {
    return record != null && record.isLive() ? record.trimToSize() : null;
  }

  /// Returns the number of entries that this instance has loaded.
  long hops() {
    return hops;
  }

  /// Returns the last record of `key` before `end`, which can be a tombstone, or `null` if there is
  /// none.
  @Nullable StoredRecord lastBefore(byte[] key, StoredRecord latest, Revision end) {
    StoredRecord record = latest;
    HopCounter hopCounter = new HopCounter(latest.ordinal());
    while (isModifiedSince(record, end)) {
      StoredRecord olderRecord =
          followPointer(key, record.farthestPointer(end.main(), end.sub()), end).oldRecord();
      if (olderRecord == null) {
        return null;
      }
      hopCounter.recordHop(record, olderRecord, end);
      record = olderRecord;
    }
    return record;
  }

  /// Returns whether `key` was live just before `end`. Skips entire generations.
  boolean isLiveAt(byte[] key, StoredRecord latest, Revision end) {
    StoredRecord record = latest;
    HopCounter hopCounter = new HopCounter(latest.ordinal());
    while (isModifiedSince(record, end)) {
      if (!end.isAtOrBefore(record.createRevision(), record.createSubRevision())) {
        return true;
      }
      StoredRecord olderRecord = skipToCreation(key, record, end).oldRecord();
      if (olderRecord == null) {
        return false;
      }
      hopCounter.recordHop(record, olderRecord, end);
      record = olderRecord;
    }
    return record.isLive();
  }

  private static boolean isModifiedSince(StoredRecord record, Revision end) {
    return end.isAtOrBefore(record.modRevision(), record.modSubRevision());
  }

  /// Returns the entry for the record's creation or for its farthest usable skip pointer, whichever
  /// is earlier. Neither precedes `end`.
  private HistoryEntry skipToCreation(byte[] key, StoredRecord record, Revision end) {
    SkipTarget skipTarget = record.farthestPointer(end.main(), end.sub());
    boolean isEarlier =
        record.createRevision() < skipTarget.mainRevision()
            || (record.createRevision() == skipTarget.mainRevision()
                && record.createSubRevision() < skipTarget.subRevision());
    return followPointer(
        key,
        isEarlier
            ? new SkipTarget(record.createRevision(), record.createSubRevision())
            : skipTarget,
        end);
  }

  private HistoryEntry followPointer(byte[] key, SkipTarget to, Revision end) {
    Invariant.check(
        end.isAtOrBefore(to.mainRevision(), to.subRevision()),
        "skip pointer %s precedes the read bound %s",
        to,
        end);
    hops++;
    HistoryEntry entry = history.entry(to.mainRevision(), to.subRevision());
    Invariant.check(Arrays.equals(entry.key(), key), "key mismatch in history entry %s", to);
    return entry;
  }

  /// Asserts that a search terminates: ordinals must decrease with each hop, and the hop count must
  /// stay within the bound given in mvcc-K5.
  private static final class HopCounter {
    private final int maxHops;
    private int hopCount;

    HopCounter(long latestOrdinal) {
      int levels = (Long.SIZE - 1 - Long.numberOfLeadingZeros(latestOrdinal)) / 3;
      this.maxHops = 8 * (1 + levels) + levels;
    }

    void recordHop(StoredRecord from, StoredRecord to, Revision end) {
      hopCount++;
      Invariant.check(hopCount <= maxHops, "version search exceeded %d hops", maxHops);
      Invariant.check(
          !isModifiedSince(to, end) || to.ordinal() < from.ordinal(),
          "ordinal did not decrease: got %d after %d",
          to.ordinal(),
          from.ordinal());
    }
  }
}
