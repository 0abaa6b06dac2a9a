package io.kvorum.mvcc;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.StoredRecord;
import io.kvorum.mvcc.rocks.StoredRecord.Target;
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

  VersionResolver(HistoryTable history) {
    this.history = history;
  }

  /// Returns the live record of `key` just before `end`, or `null` if the key was not live.
  @Nullable StoredRecord resolve(byte[] key, StoredRecord latest, Revision end) {
    StoredRecord record = latest;
    HopCounter hopCounter = new HopCounter(latest.ordinal());
    while (isModifiedSince(record, end)) {
      StoredRecord older = hop(key, record.farthestPointer(end.main(), end.sub()), end).oldRecord();
      if (older == null) {
        return null;
      }
      hopCounter.count(record, older, end);
      record = older;
    }
    // Detach from the history row, which also holds the next version; readers do not account for
    // that memory.
    return record.isLive() ? record.detached() : null;
  }

  /// Returns whether `key` was live just before `end`. Skips entire generations.
  boolean isLiveAt(byte[] key, StoredRecord latest, Revision end) {
    StoredRecord record = latest;
    HopCounter hopCounter = new HopCounter(latest.ordinal());
    while (isModifiedSince(record, end)) {
      if (!end.isAtOrBefore(record.createMain(), record.createSub())) {
        return true;
      }
      StoredRecord older = hopToCreation(key, record, end).oldRecord();
      if (older == null) {
        return false;
      }
      hopCounter.count(record, older, end);
      record = older;
    }
    return record.isLive();
  }

  private static boolean isModifiedSince(StoredRecord record, Revision end) {
    return end.isAtOrBefore(record.modMain(), record.modSub());
  }

  /// Returns the entry for the record's creation or for its farthest usable skip pointer, whichever
  /// is earlier. Neither precedes `end`.
  private HistoryEntry hopToCreation(byte[] key, StoredRecord record, Revision end) {
    Target target = record.farthestPointer(end.main(), end.sub());
    boolean isEarlier =
        record.createMain() < target.main()
            || (record.createMain() == target.main() && record.createSub() < target.sub());
    return hop(key, isEarlier ? new Target(record.createMain(), record.createSub()) : target, end);
  }

  private HistoryEntry hop(byte[] key, Target to, Revision end) {
    Invariant.check(
        end.isAtOrBefore(to.main(), to.sub()),
        "skip pointer %s precedes the read bound %s",
        to,
        end);
    HistoryEntry entry = history.entry(to.main(), to.sub());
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

    void count(StoredRecord from, StoredRecord to, Revision end) {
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
