package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// Remembers where recent scans of `latest` found their first key, so that the next scan with the
/// same start can seek there (mvcc-R5).
///
/// A consumer reads a queue's first key, and deletes it. RocksDB keeps a marker for each deleted
/// row until it has flushed and compacted them, and a seek to the queue's prefix steps over all of
/// them.
///
/// A scan therefore leaves a *gap*: the range from its start to its first key, which has no live
/// key in its state. The applier appends each key that it creates or deletes to a ring. The keys of
/// two states differ only by the ring's entries between their positions, so a reader of another
/// state, earlier or later, shortens the gap to the lowest of those that falls into it.
///
/// For example, a scan from `q/` finds `q/7`, and then `q/7` is deleted and `q/9` created. The next
/// scan seeks to `q/7`, and steps over one marker. Had `q/3` been created, it would seek there.
///
/// Only the `apply` thread writes the ring. Any thread can read it, and use the gaps.
final class ScanStarts {
  /// A gap is useless after this many creates and deletes, and the next scan steps over all markers
  /// again. With many more, checking the ring would take longer than a short scan.
  private static final int RING_KEYS = 2_048;

  private static final int GAPS = 1_024;

  /// Longer keys are cut, and scans with a longer start leave no gap. A cut key is still on the
  /// same side of any such start, and can only make a gap shorter.
  private static final int MAX_KEY_BYTES = 256;

  private final AtomicReferenceArray<byte[]> ring = new AtomicReferenceArray<>(RING_KEYS);
  private final AtomicReferenceArray<@Nullable Gap> gaps = new AtomicReferenceArray<>(GAPS);
  private final AtomicLong ringEnd = new AtomicLong(); // includes an entry that is being written

  /// The range `[from, end)`, which has no live key in the state at `position` of the ring.
  ///
  /// @param isReused whether it survives the next scan with another start in the same slot, so that
  ///   the pages of a list do not evict a queue
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Gap(byte[] from, byte[] end, long position, boolean isReused) {}

  /// Must be called for each key that is added to `latest` or removed from it. It does no harm if
  /// that is rolled back.
  void onCreatedOrDeleted(byte[] key) {
    ring.set(ringIndex(ringEnd.getAndIncrement()), cut(key));
  }

  /// Forgets all keys. Reads that are still running can leave gaps again.
  void clear() {
    for (int i = 0; i < RING_KEYS; i++) {
      onCreatedOrDeleted(new byte[0]);
    }
    for (int i = 0; i < GAPS; i++) {
      gaps.set(i, null);
    }
  }

  /// Returns the means to read the state that has all creates and deletes so far.
  Snapshot publish() {
    return new Snapshot(ringEnd.get());
  }

  private static int ringIndex(long position) {
    return (int) (position % RING_KEYS);
  }

  private static byte[] cut(byte[] key) {
    return key.length <= MAX_KEY_BYTES ? key : Arrays.copyOf(key, MAX_KEY_BYTES);
  }

  /// The gaps as they apply to one published state.
  final class Snapshot {
    private final long position;

    private Snapshot(long position) {
      this.position = position;
    }

    /// Returns a view of the same rows, whose scans use and leave gaps.
    StateView applyTo(StateView rows) {
      return new StateView() {
        @Override
        public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
          return rows.get(columnFamily, key);
        }

        @Override
        public List<byte @Nullable []> getAll(ColumnFamily columnFamily, List<byte[]> keys) {
          return rows.getAll(columnFamily, keys);
        }

        @Override
        public RowCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
          return columnFamily == ColumnFamily.LATEST && from.length <= MAX_KEY_BYTES
              ? scanLatest(rows, from, end)
              : rows.scan(columnFamily, from, end);
        }
      };
    }

    private RowCursor scanLatest(StateView rows, byte[] from, byte @Nullable [] end) {
      int slot = RecordCache.slot(from, GAPS);
      Gap previous = gaps.get(slot);
      Gap known = previous != null && Arrays.equals(previous.from(), from) ? previous : null;
      byte[] start = known == null ? from : endOf(known);
      RowCursor cursor = rows.scan(ColumnFamily.LATEST, start, end);
      try {
        byte[] scannedEnd = end != null && KeyLayout.isBefore(start, end) ? end : start;
        byte[] gapEnd = cursor.isValid() ? cursor.key() : scannedEnd;
        gaps.set(
            slot,
            known == null && previous != null && previous.isReused()
                ? new Gap(previous.from(), previous.end(), previous.position(), false)
                : new Gap(from, cut(gapEnd), position, known != null));
        return cursor;
      } catch (RuntimeException e) {
        cursor.close();
        throw e;
      }
    }

    /// Returns where a gap ends in this state, which is at its start if the ring cannot tell.
    private byte[] endOf(Gap gap) {
      long first = Math.min(position, gap.position());
      long last = Math.max(position, gap.position());
      byte[] end = gap.end();
      for (long i = first; i < last; i++) {
        byte[] key = ring.get(ringIndex(i));
        if (ringEnd.get() - i > RING_KEYS) { // checked afterward, because the applier does not wait
          return gap.from();
        }
        if (KeyRange.contains(gap.from(), end, key)) {
          end = key;
        }
      }
      return end;
    }
  }
}
