package io.kvorum.raft.log;

import io.kvorum.common.Invariant;
import java.util.Arrays;

/// A sparse index from entry index to the location of a frame on disk.
///
/// Only the `log` thread writes to it. Readers use a lock-free [View] that shares its arrays with
/// the writer. This is safe because the writer only appends slots past the end of any published
/// view, and copies the arrays before modifying existing slots.
///
/// Slot k covers the entries from its first index up to the first index of slot k+1. A forward scan
/// from its frame yields each of them exactly once and in order, because a truncation always starts
/// a new slot.
final class EntryIndex {
  /// The minimum distance on disk between slots. Each slot takes 20 bytes of memory.
  private static final int STRIDE_BYTES = 16 << 10;

  private static final int INITIAL_SLOTS = 64;

  private long[] firstIndexes = new long[INITIAL_SLOTS];
  private long[] segments = new long[INITIAL_SLOTS];
  private int[] offsets = new int[INITIAL_SLOTS];
  private int from;
  private int to;
  private long lastIndex;
  private volatile View publishedView = new View(firstIndexes, segments, offsets, 0, 0, 1, 0);

  /// Adds a frame containing entries `first` through `last`, invalidating any existing entries at
  /// or after `first`.
  void add(FrameLocation frame, long first, long last) {
    boolean truncates = to > from && first <= lastIndex;
    if (truncates) {
      truncateFrom(first);
    }
    boolean isWithinStride =
        !truncates
            && to > from
            && segments[to - 1] == frame.segment()
            && frame.offset() - offsets[to - 1] < STRIDE_BYTES;
    if (!isWithinStride) {
      push(frame, first);
    }
    lastIndex = last;
  }

  /// Removes all entries. The next entry can have any index.
  void clear() {
    reallocate(0, 0, INITIAL_SLOTS);
  }

  /// Removes the slots for segments below `segment`.
  void dropSegmentsBelow(long segment) {
    int keep = from;
    while (keep < to && segments[keep] < segment) {
      keep++;
    }
    if (keep > from) {
      reallocate(keep, to - keep, Math.max(INITIAL_SLOTS, to - keep));
    }
  }

  /// Makes the entries `[firstIndex, upToIndex]` visible to readers.
  void publish(long firstIndex, long upToIndex) {
    publishedView = new View(firstIndexes, segments, offsets, from, to, firstIndex, upToIndex);
  }

  /// The entries currently visible to readers. Thread-safe.
  View view() {
    return publishedView;
  }

  private void truncateFrom(long index) {
    int keep = to;
    while (keep > from && firstIndexes[keep - 1] >= index) {
      keep--;
    }
    reallocate(from, keep - from, firstIndexes.length);
  }

  private void push(FrameLocation frame, long first) {
    if (to == firstIndexes.length) {
      reallocate(from, to - from, 2 * firstIndexes.length);
    }
    firstIndexes[to] = first;
    segments[to] = frame.segment();
    offsets[to] = frame.offset();
    to++;
  }

  private void reallocate(int start, int count, int capacity) {
    firstIndexes = Arrays.copyOf(Arrays.copyOfRange(firstIndexes, start, start + count), capacity);
    segments = Arrays.copyOf(Arrays.copyOfRange(segments, start, start + count), capacity);
    offsets = Arrays.copyOf(Arrays.copyOfRange(offsets, start, start + count), capacity);
    from = 0;
    to = count;
  }

  /// The location of a frame on disk.
  record FrameLocation(long segment, int offset) {}

  /// A read-only view of the index. Effectively immutable, although it shares arrays with the
  /// writer.
  static final class View {
    private final long[] firstIndexes;
    private final long[] segments;
    private final int[] offsets;
    private final int from;
    private final int to;
    private final long firstIndex;
    private final long lastIndex;

    private View(
        long[] firstIndexes,
        long[] segments,
        int[] offsets,
        int from,
        int to,
        long firstIndex,
        long lastIndex) {
      this.firstIndexes = firstIndexes;
      this.segments = segments;
      this.offsets = offsets;
      this.from = from;
      this.to = to;
      this.firstIndex = firstIndex;
      this.lastIndex = lastIndex;
    }

    long firstIndex() {
      return firstIndex;
    }

    long lastIndex() {
      return lastIndex;
    }

    /// The slot that covers the entry `index`.
    int findSlot(long index) {
      int found = Arrays.binarySearch(firstIndexes, from, to, index);
      int slot = found >= 0 ? found : -found - 2;
      Invariant.check(slot >= from, "no slot covers entry %d", index);
      return slot;
    }

    /// See [SegmentedLog#bytesAfter].
    long bytesAfter(long index, long segmentBytes) {
      if (index >= lastIndex) {
        return 0;
      }
      if (index + 1 < firstIndex) {
        return Long.MAX_VALUE;
      }
      int slot = findSlot(index + 1);
      return (segments[to - 1] - segments[slot]) * segmentBytes + offsets[to - 1] - offsets[slot];
    }

    FrameLocation frame(int slot) {
      return new FrameLocation(segments[slot], offsets[slot]);
    }

    /// The exclusive end of the index range that the slot covers.
    long endIndex(int slot) {
      return slot + 1 < to ? firstIndexes[slot + 1] : lastIndex + 1;
    }
  }
}
