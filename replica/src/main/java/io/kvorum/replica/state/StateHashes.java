package io.kvorum.replica.state;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The state hashes of the entries that this member has applied to its current database, summarized
/// so that members can compare them without agreeing on an index first (decision 19).
///
/// The log is divided into aligned ranges of 1, 2, 4, 8... entries, and the hashes of the latest
/// two complete ranges of each length are kept. After entry 13:
///
/// ```
/// length 1                          [12] [13]
/// length 2                 [10  11] [12   13]
/// length 4   [4  ..  7] [8   ..  11]
/// ```
///
/// Two members that are d entries apart therefore share a range that ends within 2d entries of the
/// slower one. And since the hash of a range covers the state after each of its entries, a
/// difference remains visible even if a later entry overwrites it.
///
/// Only the `apply` thread calls [#record]. Any thread can read.
public final class StateHashes {
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  private final AtomicReferenceArray<@Nullable Sample> slots =
      new AtomicReferenceArray<>(2 * Long.SIZE);
  private final long startIndex;

  /// The hash of the states after the `length` entries that end with `lastIndex`.
  public record Sample(long lastIndex, long length, long hash) {}

  /// Starts with the state at `appliedIndex`. At index 0, a member has no replicated state yet.
  public StateHashes(long appliedIndex, long stateHash) {
    this.startIndex = appliedIndex;
    if (appliedIndex > 0) {
      record(appliedIndex, stateHash);
    }
  }

  /// Returns the applied index at which the database was opened or installed.
  public long startIndex() {
    return startIndex;
  }

  /// Records the hash of the state after the entry `index`. Takes amortized constant time.
  public void record(long index, long stateHash) {
    Sample sample = new Sample(index, 1, stateHash);
    for (int level = 0; ; level++) {
      boolean isSecondHalf = (index >>> level & 1) == 1;
      slots.setRelease(2 * level + (isSecondHalf ? 1 : 0), sample);
      Sample firstHalf = isSecondHalf ? slots.getPlain(2 * level) : null;
      if (firstHalf == null || firstHalf.lastIndex() != index - sample.length()) {
        return;
      }
      long hash = Long.rotateLeft(firstHalf.hash() * MULTIPLIER, Integer.SIZE) + sample.hash();
      sample = new Sample(index, 2 * sample.length(), hash);
    }
  }

  /// Returns the retained samples, of which there are at most 128.
  public List<Sample> samples() {
    return IntStream.range(0, slots.length())
        .mapToObj(slots::getAcquire)
        .filter(Objects::nonNull)
        .toList();
  }
}
