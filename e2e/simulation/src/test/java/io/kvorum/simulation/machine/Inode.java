package io.kvorum.simulation.machine;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A file or a directory of a [SimulatedDisk].
final class Inode {
  private static final int SECTOR_BYTES = 512;

  final boolean isDirectory;
  final TreeMap<String, Inode> entries = new TreeMap<>();
  long modifiedMillis;
  @Nullable DiskChannel lockHolder;

  private byte[] data = {};
  private int size;
  private int syncedSize;

  /// The synced contents of the sectors that have been written since.
  private final TreeMap<Integer, byte[]> dirtySectors = new TreeMap<>();

  Inode(boolean isDirectory, long modifiedMillis) {
    this.isDirectory = isDirectory;
    this.modifiedMillis = modifiedMillis;
  }

  int size() {
    return size;
  }

  int read(ByteBuffer target, int position) {
    int length = Math.min(target.remaining(), size - position);
    if (length <= 0) {
      return target.hasRemaining() ? -1 : 0;
    }
    target.put(data, position, length);
    return length;
  }

  void write(ByteBuffer source, int position) {
    int end = position + source.remaining();
    if (end > data.length) {
      int sectors = Math.ceilDiv(Math.max(end, 2 * data.length), SECTOR_BYTES);
      data = Arrays.copyOf(data, sectors * SECTOR_BYTES);
    }
    int firstSector = position / SECTOR_BYTES * SECTOR_BYTES;
    for (int start = firstSector; start < Math.min(end, syncedSize); start += SECTOR_BYTES) {
      dirtySectors.computeIfAbsent(
          start, from -> Arrays.copyOfRange(data, from, from + SECTOR_BYTES));
    }
    source.get(data, position, source.remaining());
    size = Math.max(size, end);
  }

  void truncate(int newSize) {
    if (newSize < size) {
      Arrays.fill(data, newSize, size, (byte) 0);
      size = newSize;
      syncedSize = Math.min(syncedSize, newSize);
    }
  }

  void sync() {
    dirtySectors.clear();
    syncedSize = size;
  }

  /// Loses each unsynced sector, here and below, with the given probability. A file that has grown
  /// can also be shorter.
  void loseUnsynced(Scheduler scheduler, double probability) {
    entries.values().forEach(child -> child.loseUnsynced(scheduler, probability));
    for (Map.Entry<Integer, byte[]> sector : dirtySectors.entrySet()) {
      if (scheduler.chance(probability)) {
        System.arraycopy(sector.getValue(), 0, data, sector.getKey(), SECTOR_BYTES);
      }
    }
    for (int start = syncedSize; start < size; start = (start / SECTOR_BYTES + 1) * SECTOR_BYTES) {
      if (scheduler.chance(probability)) {
        Arrays.fill(data, start, (start / SECTOR_BYTES + 1) * SECTOR_BYTES, (byte) 0);
      }
    }
    if (scheduler.chance(probability)) {
      truncate(syncedSize + scheduler.random().nextInt(size - syncedSize + 1));
    }
    sync();
  }

  /// Returns a deep copy, in which everything is synced.
  Inode copy() {
    Inode copy = new Inode(isDirectory, modifiedMillis);
    entries.forEach((name, child) -> copy.entries.put(name, child.copy()));
    copy.data = data.clone();
    copy.size = size;
    copy.sync();
    return copy;
  }

  /// Takes over the entries of another directory, recursively.
  void merge(Inode other) {
    other.entries.forEach((name, child) -> {
      Inode own = entries.get(name);
      if (own != null && own.isDirectory && child.isDirectory) {
        own.merge(child);
      } else {
        entries.put(name, child);
      }
    });
  }
}
