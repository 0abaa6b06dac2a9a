package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Counts keys during a bulk load, using fixed block boundaries. [BlockCountTracker] has to scan a
/// block to split it, which would dominate the cost of loading new keys.
public final class FixedBlockCounter implements KeyCounter {
  private static final byte[] FIRST_FENCE_KEY = {};

  private final byte[][] fenceKeys;
  private final int[] counts;
  private final long[] bytes;

  /// @param startKeys the start key of every block but the first
  public FixedBlockCounter(NavigableSet<byte[]> startKeys) {
    NavigableSet<byte[]> sortedKeys = new TreeSet<>(Arrays::compareUnsigned);
    sortedKeys.add(FIRST_FENCE_KEY);
    sortedKeys.addAll(startKeys);
    this.fenceKeys = sortedKeys.toArray(byte[][]::new);
    this.counts = new int[fenceKeys.length];
    this.bytes = new long[fenceKeys.length];
  }

  @Override
  public void onKeyCreated(byte[] key, int valueSize) {
    int block = findBlock(key);
    counts[block]++;
    bytes[block] += key.length + valueSize;
  }

  @Override
  public void onValueResized(byte[] key, int deltaBytes) {
    bytes[findBlock(key)] += deltaBytes;
  }

  @Override
  public void onKeyRemoved(byte[] key, int valueSize) {
    int block = findBlock(key);
    counts[block]--;
    bytes[block] -= key.length + valueSize;
  }

  private int findBlock(byte[] key) {
    int index = Arrays.binarySearch(fenceKeys, key, Arrays::compareUnsigned);
    return index >= 0 ? index : -index - 2;
  }

  /// Writes the count rows, which [BlockCountTracker] maintains from then on.
  public void writeTo(WritableView rows) {
    for (int block = 0; block < fenceKeys.length; block++) {
      rows.put(
          ColumnFamily.COUNT,
          fenceKeys[block],
          BlockCountTracker.encode(counts[block], bytes[block]));
    }
  }
}
