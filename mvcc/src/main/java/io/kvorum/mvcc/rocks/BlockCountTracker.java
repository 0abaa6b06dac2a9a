package io.kvorum.mvcc.rocks;

import io.kvorum.common.Invariant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Maintains the per-block key counts and live bytes, in memory and in the `count` column family.
/// They are written in the same batch as the keys (mvcc-N1). Confined to the `apply` thread.
///
/// Splits and merges depend only on the sequence of creates and deletes, so all members have the
/// same fence keys until they [erase][#eraseFenceKey] some. No result or hash depends on them.
public final class BlockCountTracker {
  /// The target number of keys per block. Part of the format: all members must use the same value.
  public static final int TARGET_BLOCK_KEYS = 512;

  /// Longer keys are shortened before they become fence keys, which all stay on the heap. That
  /// saves nothing where adjacent keys share a long prefix. Part of the format.
  private static final int LONG_KEY_BYTES = 512;

  private static final byte[] FIRST_FENCE_KEY = {};
  private static final int INITIAL_BLOCKS_PER_CHUNK = 64;

  private final StateBatch batch;
  private final int targetBlockKeys;
  private List<BlockChunk> chunks;
  private BlockCounts publishedCounts;
  private boolean changed;

  // The most recently changed count, buffered because a large command updates the same block
  // hundreds of times in a row and only the final value needs to be written.
  private byte @Nullable [] dirtyFenceKey;
  private int dirtyCount;
  private long dirtyBytes;

  /// Loads the counts visible to `batch`.
  public BlockCountTracker(StateBatch batch, int targetBlockKeys) {
    this.batch = batch;
    this.targetBlockKeys = targetBlockKeys;
    this.chunks = load(batch);
    this.publishedCounts = freeze(chunks);
  }

  private static List<BlockChunk> load(StateView view) {
    List<BlockChunk> chunks = new ArrayList<>();
    BlockChunk current = BlockChunk.empty();
    try (RowCursor rows = view.scan(ColumnFamily.COUNT, FIRST_FENCE_KEY, null)) {
      while (rows.isValid()) {
        if (current.size() == INITIAL_BLOCKS_PER_CHUNK) {
          chunks.add(current);
          current = BlockChunk.empty();
        }
        byte[] value = rows.value();
        ByteReader in = new ByteReader(value, 0, value.length);
        current.insert(current.size(), rows.key(), in.readVarint31(), in.readVarint());
        in.expectEnd();
        rows.next();
      }
    }
    if (current.size() == 0 && chunks.isEmpty()) {
      current.insert(0, FIRST_FENCE_KEY, 0, 0);
    }
    if (current.size() > 0) {
      chunks.add(current);
    }
    return chunks;
  }

  public void onKeyCreated(byte[] key, int valueSize) {
    int chunk = findChunk(key);
    BlockChunk blocks = mutableChunk(chunk);
    int block = blocks.findBlock(key);
    blocks.add(block, 1, key.length + valueSize);
    if (blocks.count(block) > 2 * targetBlockKeys) {
      split(chunk, block);
    } else {
      markDirty(blocks, block);
    }
  }

  public void onValueResized(byte[] key, int deltaBytes) {
    BlockChunk blocks = mutableChunk(findChunk(key));
    int block = blocks.findBlock(key);
    blocks.add(block, 0, deltaBytes);
    markDirty(blocks, block);
  }

  public void onKeyRemoved(byte[] key, int valueSize) {
    int chunk = findChunk(key);
    BlockChunk blocks = mutableChunk(chunk);
    int block = blocks.findBlock(key);
    blocks.add(block, -1, -(key.length + valueSize));
    int left = blocks.count(block);
    Invariant.check(left >= 0, "negative block count: %d", left);
    if (left > targetBlockKeys / 2 || !mergeLeft(chunk, block)) {
      markDirty(blocks, block);
    }
  }

  /// Moves a fence forward to the first live key of its block, so that it no longer reveals a
  /// deleted key. Does nothing if there is no such fence, or if it is a prefix of that live key.
  public void eraseFenceKey(byte[] fenceKey) {
    int chunk = findChunk(fenceKey);
    int block = chunks.get(chunk).findBlock(fenceKey);
    if (fenceKey.length == 0 || !Arrays.equals(chunks.get(chunk).fenceKey(block), fenceKey)) {
      return;
    }
    byte[] firstKey;
    try (RowCursor rows = batch.scan(ColumnFamily.LATEST, fenceKey, nextFenceKey(chunk, block))) {
      if (!rows.isValid()) {
        Invariant.check(mergeLeft(chunk, block), "an empty block could not be merged");
        return;
      }
      firstKey = rows.key();
    }
    int mismatch = Arrays.mismatch(fenceKey, firstKey);
    if (mismatch < 0 || mismatch == fenceKey.length) {
      return;
    }
    BlockChunk blocks = mutableChunk(chunk);
    blocks.setFenceKey(block, fenceKeyBetween(fenceKey, firstKey));
    markDirty(blocks, block);
    batch.remove(ColumnFamily.COUNT, fenceKey);
  }

  /// The right half of a block that is being split.
  @SuppressWarnings("ArrayRecordComponent") // short-lived and never compared
  private record Split(byte[] fenceKey, int count, long bytes) {}

  /// Returns the split at the block's median key. Fence keys stay on the heap even after their key
  /// is deleted, so if that key is long, returns the split in the block's third quarter that has
  /// the shortest fence key instead.
  private Split findSplit(int chunk, int block) {
    BlockChunk blocks = chunks.get(chunk);
    int total = blocks.count(block);
    int count = total;
    long bytes = blocks.bytes(block);
    byte[] previous = FIRST_FENCE_KEY;
    Split best = null;
    try (RowCursor rows =
        batch.scan(ColumnFamily.LATEST, blocks.fenceKey(block), nextFenceKey(chunk, block))) {
      while (best == null || (best.fenceKey().length > LONG_KEY_BYTES && count > total / 4)) {
        Invariant.check(rows.isValid(), "block has fewer keys than its count");
        byte[] key = rows.key();
        if (total - count >= total / 2) {
          byte[] fenceKey = fenceKeyBetween(previous, key);
          if (best == null || fenceKey.length < best.fenceKey().length) {
            best = new Split(fenceKey, count, bytes);
          }
        }
        previous = key;
        count--;
        bytes -= BlockCounts.liveBytes(rows);
        rows.next();
      }
    }
    return best;
  }

  /// Returns `key` or, if it is long, its shortest prefix that follows `previous`.
  private static byte[] fenceKeyBetween(byte[] previous, byte[] key) {
    return key.length <= LONG_KEY_BYTES
        ? key
        : Arrays.copyOf(key, Arrays.mismatch(previous, key) + 1);
  }

  private void split(int chunk, int block) {
    Split right = findSplit(chunk, block);
    BlockChunk blocks = mutableChunk(chunk);
    blocks.add(block, -right.count(), -right.bytes());
    blocks.insert(block + 1, right.fenceKey(), right.count(), right.bytes());
    markDirty(blocks, block);
    markDirty(blocks, block + 1);
    if (blocks.size() > BlockChunk.MAX_BLOCKS) {
      int half = blocks.size() / 2;
      chunks.set(chunk, blocks.copyOfRange(0, half));
      chunks.add(chunk + 1, blocks.copyOfRange(half, blocks.size()));
    }
  }

  /// Merges a small block into its left neighbor, if there is one with enough capacity.
  private boolean mergeLeft(int chunk, int block) {
    int leftChunk = block > 0 ? chunk : chunk - 1;
    if (leftChunk < 0) {
      return false;
    }
    BlockChunk blocks = mutableChunk(chunk);
    int leftBlock = block > 0 ? block - 1 : chunks.get(leftChunk).size() - 1;
    int count = blocks.count(block);
    if (count > 0 && chunks.get(leftChunk).count(leftBlock) + count > targetBlockKeys) {
      return false;
    }
    BlockChunk left = mutableChunk(leftChunk);
    left.add(leftBlock, count, blocks.bytes(block));
    markDirty(left, leftBlock);
    batch.remove(ColumnFamily.COUNT, blocks.fenceKey(block));
    blocks.remove(block);
    if (blocks.size() == 0) {
      chunks.remove(chunk);
    }
    return true;
  }

  private void markDirty(BlockChunk blocks, int block) {
    byte[] fenceKey = blocks.fenceKey(block);
    if (!Arrays.equals(fenceKey, dirtyFenceKey)) {
      flush();
      dirtyFenceKey = fenceKey;
    }
    dirtyCount = blocks.count(block);
    dirtyBytes = blocks.bytes(block);
  }

  /// Adds the buffered count to the batch. Must be called before the batch is written.
  public void flush() {
    if (dirtyFenceKey != null) {
      batch.put(ColumnFamily.COUNT, dirtyFenceKey, encode(dirtyCount, dirtyBytes));
      dirtyFenceKey = null;
    }
  }

  private static byte[] encode(int count, long bytes) {
    ByteWriter out = new ByteWriter(ByteWriter.varintSize(count) + ByteWriter.varintSize(bytes));
    out.writeVarint(count);
    out.writeVarint(bytes);
    return out.finish();
  }

  private byte @Nullable [] nextFenceKey(int chunk, int block) {
    BlockChunk blocks = chunks.get(chunk);
    if (block + 1 < blocks.size()) {
      return blocks.fenceKey(block + 1);
    }
    return chunk + 1 < chunks.size() ? chunks.get(chunk + 1).fenceKey(0) : null;
  }

  private int findChunk(byte[] key) {
    int low = 0;
    int high = chunks.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(chunks.get(middle).fenceKey(0), key) <= 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  private BlockChunk mutableChunk(int chunk) {
    changed = true;
    BlockChunk blocks = chunks.get(chunk);
    if (!blocks.isShared()) {
      return blocks;
    }
    BlockChunk copy = blocks.copy();
    chunks.set(chunk, copy);
    return copy;
  }

  /// Returns the current counts for reads within the batch. The result must not be retained.
  public BlockCounts current() {
    return changed ? new BlockCounts(chunks) : publishedCounts;
  }

  /// Returns an immutable snapshot of the current counts.
  public BlockCounts publish() {
    if (changed) {
      publishedCounts = freeze(chunks);
      changed = false;
    }
    return publishedCounts;
  }

  private static BlockCounts freeze(List<BlockChunk> chunks) {
    for (BlockChunk chunk : chunks) {
      chunk.markShared();
    }
    return new BlockCounts(chunks);
  }

  /// Reverts to the last published counts.
  public void revert() {
    dirtyFenceKey = null;
    if (changed) {
      chunks = new ArrayList<>(List.of(publishedCounts.chunks()));
      changed = false;
    }
  }
}
