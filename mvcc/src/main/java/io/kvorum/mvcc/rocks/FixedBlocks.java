package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Counts keys during a bulk load, using fixed block boundaries. [BlockLedger] has to scan a block
/// to split it, which would dominate the cost of loading new keys.
public final class FixedBlocks implements KeyCounter {
  private static final byte[] FIRST_FENCE = {};

  private final byte[][] fences;
  private final int[] counts;

  /// @param starts the start key of every block but the first
  public FixedBlocks(NavigableSet<byte[]> starts) {
    NavigableSet<byte[]> all = new TreeSet<>(Arrays::compareUnsigned);
    all.add(FIRST_FENCE);
    all.addAll(starts);
    this.fences = all.toArray(byte[][]::new);
    this.counts = new int[fences.length];
  }

  @Override
  public void created(byte[] key) {
    counts[blockOf(key)]++;
  }

  @Override
  public void removed(byte[] key) {
    counts[blockOf(key)]--;
  }

  private int blockOf(byte[] key) {
    int found = Arrays.binarySearch(fences, key, Arrays::compareUnsigned);
    return found >= 0 ? found : -found - 2;
  }

  /// Writes the count rows, from which [BlockLedger] takes over.
  public void store(RowChanges rows) {
    for (int block = 0; block < fences.length; block++) {
      rows.put(Family.COUNT, fences[block], BlockLedger.encode(counts[block]));
    }
  }
}
