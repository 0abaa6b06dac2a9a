package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Counts keys during a bulk load, using fixed block boundaries. [BlockCountTracker] has to scan a
/// block to split it, which would dominate the cost of loading new keys.
public final class FixedBlockCounter implements KeyCounter {
  private static final byte[] FIRST_FENCE = {};

  private final byte[][] fences;
  private final int[] counts;

  /// @param startKeys the start key of every block but the first
  public FixedBlockCounter(NavigableSet<byte[]> startKeys) {
    NavigableSet<byte[]> all = new TreeSet<>(Arrays::compareUnsigned);
    all.add(FIRST_FENCE);
    all.addAll(startKeys);
    this.fences = all.toArray(byte[][]::new);
    this.counts = new int[fences.length];
  }

  @Override
  public void onKeyCreated(byte[] key) {
    counts[blockOf(key)]++;
  }

  @Override
  public void onKeyRemoved(byte[] key) {
    counts[blockOf(key)]--;
  }

  private int blockOf(byte[] key) {
    int index = Arrays.binarySearch(fences, key, Arrays::compareUnsigned);
    return index >= 0 ? index : -index - 2;
  }

  /// Writes the count rows, which [BlockCountTracker] maintains from then on.
  public void writeTo(WritableView rows) {
    for (int block = 0; block < fences.length; block++) {
      rows.put(ColumnFamily.COUNT, fences[block], BlockCountTracker.encode(counts[block]));
    }
  }
}
