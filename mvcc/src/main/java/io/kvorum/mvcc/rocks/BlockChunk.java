package io.kvorum.mvcc.rocks;

import java.util.Arrays;

/// A sequence of adjacent blocks and their key counts and live bytes. Copy-on-write: a chunk is
/// immutable once published (mvcc-N3).
final class BlockChunk {
  /// A chunk is split in two when it exceeds this many blocks.
  static final int MAX_BLOCKS = 128;

  private byte[][] fenceKeys;
  private int[] counts;
  private long[] bytes;
  private int size;
  private long sum;
  private long totalBytes;
  private boolean shared;

  private BlockChunk(byte[][] fenceKeys, int[] counts, long[] bytes, int size) {
    this.fenceKeys = fenceKeys;
    this.counts = counts;
    this.bytes = bytes;
    this.size = size;
    for (int block = 0; block < size; block++) {
      sum += counts[block];
      totalBytes += bytes[block];
    }
  }

  static BlockChunk empty() {
    return new BlockChunk(new byte[4][], new int[4], new long[4], 0);
  }

  BlockChunk copy() {
    return copyOfRange(0, size);
  }

  BlockChunk copyOfRange(int from, int to) {
    return new BlockChunk(
        Arrays.copyOfRange(fenceKeys, from, to),
        Arrays.copyOfRange(counts, from, to),
        Arrays.copyOfRange(bytes, from, to),
        to - from);
  }

  int size() {
    return size;
  }

  long sum() {
    return sum;
  }

  long totalBytes() {
    return totalBytes;
  }

  byte[] fenceKey(int block) {
    return fenceKeys[block];
  }

  void setFenceKey(int block, byte[] fenceKey) {
    fenceKeys[block] = fenceKey;
  }

  int count(int block) {
    return counts[block];
  }

  long bytes(int block) {
    return bytes[block];
  }

  KeyUsage usage(int block) {
    return new KeyUsage(counts[block], bytes[block]);
  }

  boolean isShared() {
    return shared;
  }

  void markShared() {
    shared = true;
  }

  /// Returns the last block whose fence key is at or before `key`, or −1 if there is none.
  int findBlock(byte[] key) {
    int low = 0;
    int high = size - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(fenceKeys[middle], key) <= 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  void add(int block, int keys, long deltaBytes) {
    counts[block] += keys;
    sum += keys;
    bytes[block] += deltaBytes;
    totalBytes += deltaBytes;
  }

  void insert(int block, byte[] fenceKey, int count, long blockBytes) {
    if (size == fenceKeys.length) {
      int capacity = 2 * size;
      fenceKeys = Arrays.copyOf(fenceKeys, capacity);
      counts = Arrays.copyOf(counts, capacity);
      bytes = Arrays.copyOf(bytes, capacity);
    }
    System.arraycopy(fenceKeys, block, fenceKeys, block + 1, size - block);
    System.arraycopy(counts, block, counts, block + 1, size - block);
    System.arraycopy(bytes, block, bytes, block + 1, size - block);
    fenceKeys[block] = fenceKey;
    counts[block] = count;
    sum += count;
    bytes[block] = blockBytes;
    totalBytes += blockBytes;
    size++;
  }

  void remove(int block) {
    sum -= counts[block];
    totalBytes -= bytes[block];
    size--;
    System.arraycopy(fenceKeys, block + 1, fenceKeys, block, size - block);
    System.arraycopy(counts, block + 1, counts, block, size - block);
    System.arraycopy(bytes, block + 1, bytes, block, size - block);
    fenceKeys[size] = new byte[0];
  }
}
