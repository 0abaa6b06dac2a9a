package io.kvorum.raft;

import io.kvorum.common.Invariant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A ring buffer holding the most recent log entries and their payloads. Entries are appended and
/// truncated at the tail and evicted from the head.
final class EntryWindow {
  private static final int MIN_CAPACITY = 64;

  /// The length is a power of two; an entry is stored in slot `index & (length - 1)`.
  private @Nullable Entry[] ring = new @Nullable Entry[MIN_CAPACITY];

  private long firstIndex;
  private long endIndex;
  private long payloadBytes;

  /// Creates an empty window starting at `firstIndex`.
  EntryWindow(long firstIndex) {
    this.firstIndex = firstIndex;
    this.endIndex = firstIndex;
  }

  long firstIndex() {
    return firstIndex;
  }

  /// The index of the next entry to append.
  long endIndex() {
    return endIndex;
  }

  int size() {
    return (int) (endIndex - firstIndex);
  }

  long payloadBytes() {
    return payloadBytes;
  }

  Entry get(long index) {
    Invariant.check(
        index >= firstIndex && index < endIndex,
        "index %d is outside the window [%d, %d)",
        index,
        firstIndex,
        endIndex);
    return Objects.requireNonNull(ring[slot(index)]);
  }

  void append(Entry entry) {
    Invariant.check(
        entry.index() == endIndex,
        "cannot append entry %s: expected index %d",
        entry.id(),
        endIndex);
    if (size() == ring.length) {
      resize(ring.length * 2);
    }
    ring[slot(endIndex)] = entry;
    endIndex++;
    payloadBytes += entry.payloadBytes();
  }

  void truncateFrom(long index) {
    while (endIndex > Math.max(index, firstIndex)) {
      endIndex--;
      clearSlot(endIndex);
    }
    if (index < firstIndex) {
      firstIndex = index;
      endIndex = index;
    }
  }

  /// Evicts the oldest entry.
  void evictFirst() {
    Invariant.check(firstIndex < endIndex, "the window is empty");
    clearSlot(firstIndex);
    firstIndex++;
    if (ring.length > MIN_CAPACITY && size() < ring.length / 8) {
      resize(ring.length / 2);
    }
  }

  private void clearSlot(long index) {
    int slot = slot(index);
    payloadBytes -= Objects.requireNonNull(ring[slot]).payloadBytes();
    ring[slot] = null;
  }

  private void resize(int length) {
    @Nullable Entry[] old = ring;
    ring = new @Nullable Entry[length];
    for (long index = firstIndex; index < endIndex; index++) {
      ring[slot(index)] = old[(int) (index & (old.length - 1))];
    }
  }

  private int slot(long index) {
    return (int) (index & (ring.length - 1));
  }
}
