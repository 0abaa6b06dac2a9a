package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The live keys and bytes of each block of the key space, for one published state (spec/mvcc.md
/// §9).
///
/// An immutable two-level index of chunks and blocks. Counting a range sums whole chunks and blocks
/// and scans at most two partial blocks.
public final class BlockCounts {
  private final BlockChunk[] chunks;

  BlockCounts(List<BlockChunk> chunks) {
    this.chunks = chunks.toArray(BlockChunk[]::new);
  }

  BlockChunk[] chunks() {
    return chunks.clone();
  }

  /// Returns the number of live keys in `[from, end)`. `view` must reflect the same state as these
  /// counts (mvcc-N2).
  public long count(StateView view, byte[] from, byte @Nullable [] end) {
    if (!KeyLayout.isBefore(from, end)) {
      return 0;
    }
    int chunk = findChunk(from);
    int block = chunks[chunk].findBlock(from);
    long count = 0;
    if (!Arrays.equals(chunks[chunk].fenceKey(block), from)) {
      byte[] next = nextFenceKey(chunk, block);
      if (next == null || !KeyLayout.isBefore(next, end)) {
        return countByScan(view, from, end);
      }
      count += countByScan(view, from, next);
      block++;
    }
    return count + countFromBlock(view, chunk, block, end);
  }

  /// A block, which covers `[start, end)`.
  ///
  /// @param end `null` for the last block
  /// @param preceding the usage of all earlier blocks
  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  public record Block(byte[] start, byte @Nullable [] end, KeyUsage preceding, KeyUsage usage) {}

  /// Returns the block that contains `key`. The caller must not modify its bounds.
  public Block blockAt(byte[] key) {
    int chunk = findChunk(key);
    BlockChunk blocks = chunks[chunk];
    int block = blocks.findBlock(key);
    KeyUsage preceding = sumChunks(chunk);
    for (int i = 0; i < block; i++) {
      preceding = preceding.plus(blocks.usage(i));
    }
    return new Block(
        blocks.fenceKey(block), nextFenceKey(chunk, block), preceding, blocks.usage(block));
  }

  /// Returns the usage of all blocks.
  public KeyUsage total() {
    return sumChunks(chunks.length);
  }

  private KeyUsage sumChunks(int endChunk) {
    long keys = 0;
    long bytes = 0;
    for (int chunk = 0; chunk < endChunk; chunk++) {
      keys += chunks[chunk].sum();
      bytes += chunks[chunk].totalBytes();
    }
    return new KeyUsage(keys, bytes);
  }

  /// Returns the live keys in the blocks between those of `from` and `end`. Does not scan.
  public long minCount(byte[] from, byte[] end) {
    Block first = blockAt(from);
    return Math.max(
        0, blockAt(end).preceding().keys() - first.preceding().keys() - first.usage().keys());
  }

  /// Returns whether the blocks overlapping `[from, end)` contain at least `keys` live keys. Does
  /// not scan.
  public boolean mightContainAtLeast(byte[] from, byte @Nullable [] end, long keys) {
    int chunk = findChunk(from);
    int block = chunks[chunk].findBlock(from);
    long count = 0;
    while (count < keys && chunk < chunks.length) {
      BlockChunk blocks = chunks[chunk];
      if (block == blocks.size()) {
        chunk++;
        block = 0;
      } else if (KeyLayout.isBefore(blocks.fenceKey(block), end)) {
        count += blocks.count(block);
        block++;
      } else {
        return false;
      }
    }
    return count >= keys;
  }

  /// Returns the latest start of a block from which at least `keys` live keys precede `end`, or the
  /// empty key. Does not scan.
  public byte[] startOfLast(long keys, byte @Nullable [] end) {
    int chunk = end == null ? chunks.length - 1 : findChunk(end);
    int block = end == null ? chunks[chunk].size() : chunks[chunk].findBlock(end);
    for (long count = 0; count < keys && (chunk > 0 || block > 0); ) {
      if (block == 0) {
        block = chunks[--chunk].size();
      }
      count += chunks[chunk].count(--block);
    }
    return chunks[chunk].fenceKey(block).clone();
  }

  /// Returns the exclusive end of the block that contains `key`, or `null` for the last block.
  public byte @Nullable [] blockEnd(byte[] key) {
    int chunk = findChunk(key);
    byte[] end = nextFenceKey(chunk, chunks[chunk].findBlock(key));
    return end == null ? null : end.clone();
  }

  /// Counts from the start of a block to `end`. `startBlock` can be one past the last block of its
  /// chunk.
  private long countFromBlock(
      StateView view, int startChunk, int startBlock, byte @Nullable [] end) {
    long count = 0;
    int block = startBlock;
    for (int chunk = startChunk; chunk < chunks.length; chunk++) {
      BlockChunk blocks = chunks[chunk];
      if (block == 0 && endsWithin(nextFenceKey(chunk, blocks.size() - 1), end)) {
        count += blocks.sum();
        continue;
      }
      for (; block < blocks.size(); block++) {
        if (!KeyLayout.isBefore(blocks.fenceKey(block), end)) {
          return count;
        }
        if (!endsWithin(nextFenceKey(chunk, block), end)) {
          return count + countByScan(view, blocks.fenceKey(block), end);
        }
        count += blocks.count(block);
      }
      block = 0;
    }
    return count;
  }

  /// Returns whether the blocks before `fenceKey` lie entirely below `end`; `null` means unbounded.
  private static boolean endsWithin(byte @Nullable [] fenceKey, byte @Nullable [] end) {
    return end == null || (fenceKey != null && Arrays.compareUnsigned(fenceKey, end) <= 0);
  }

  private byte @Nullable [] nextFenceKey(int chunk, int block) {
    if (block + 1 < chunks[chunk].size()) {
      return chunks[chunk].fenceKey(block + 1);
    }
    return chunk + 1 < chunks.length ? chunks[chunk + 1].fenceKey(0) : null;
  }

  private int findChunk(byte[] key) {
    int low = 0;
    int high = chunks.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(chunks[middle].fenceKey(0), key) <= 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  private static long countByScan(StateView view, byte[] from, byte @Nullable [] end) {
    long count = 0;
    try (RowCursor rows = view.scan(ColumnFamily.LATEST, from, end)) {
      while (rows.isValid()) {
        count++;
        rows.next();
      }
    }
    return count;
  }

  /// Returns what the current row of the `latest` column family adds to its block's bytes.
  static long liveBytes(RowCursor latest) {
    return (long) latest.key().length + StoredRecord.parse(latest.value()).valueSize();
  }
}
