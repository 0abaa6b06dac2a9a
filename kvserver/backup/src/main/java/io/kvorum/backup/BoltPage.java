package io.kvorum.backup;

import java.nio.ByteBuffer;

/// A bbolt page together with its overflow pages. An inline bucket has the same layout
/// (spec/snapshot-file.md §2).
///
/// Only the start of the page is buffered, because overflow pages can be arbitrarily large; the
/// rest is read on demand. The contents are untrusted, so every offset is bounds-checked.
final class BoltPage {
  /// A restore holds several copies of a value on the heap. Requests are limited to the same
  /// fraction of the heap.
  private static final long MAX_VALUE_BYTES =
      Math.min(Runtime.getRuntime().maxMemory() / 8, 1 << 30);

  private final BoltFile file;
  private final long id;
  private final ByteBuffer buffered;
  private final long size;
  private final boolean isLeaf;
  private final int count;

  /// @param id the page number; for an inline bucket, that of the containing page
  /// @param buffered the first bytes of the page, little-endian; all of them for an inline bucket
  /// @param size the size in bytes, including overflow pages
  BoltPage(BoltFile file, long id, ByteBuffer buffered, long size) throws CorruptBackupException {
    this.file = file;
    this.id = id;
    this.buffered = buffered;
    this.size = size;
    if (size < BoltFormat.PAGE_HEADER_BYTES) {
      throw corrupt("truncated header");
    }
    int flags = Short.toUnsignedInt(buffered.getShort(8));
    this.isLeaf = flags == BoltFormat.LEAF;
    this.count = Short.toUnsignedInt(buffered.getShort(10));
    if (!isLeaf && flags != BoltFormat.BRANCH) {
      throw corrupt("not a branch or leaf page");
    }
    if (elementOffset(count) > size) {
      throw corrupt("too short for " + count + " elements");
    }
  }

  private CorruptBackupException corrupt(String reason) {
    return new CorruptBackupException("page " + id + " is corrupt: " + reason);
  }

  private static long elementOffset(int element) {
    return BoltFormat.PAGE_HEADER_BYTES + (long) element * BoltFormat.ELEMENT_BYTES;
  }

  long id() {
    return id;
  }

  /// Returns whether the elements are rows rather than references to child pages.
  boolean isLeaf() {
    return isLeaf;
  }

  int count() {
    return count;
  }

  /// Returns the child page ID of a branch element.
  long child(int element) throws CorruptBackupException {
    return readUint32(elementOffset(element) + 8)
        | (readUint32(elementOffset(element) + 12) << Integer.SIZE);
  }

  boolean isBucket(int element) throws CorruptBackupException {
    return readUint32(elementOffset(element)) == BoltFormat.BUCKET;
  }

  /// Returns the key of a leaf element.
  byte[] key(int element) throws CorruptBackupException {
    long offset = elementOffset(element);
    return copy(offset + readUint32(offset + 4), readUint32(offset + 8));
  }

  /// Returns the value of a leaf element, which is stored after its key.
  byte[] value(int element) throws CorruptBackupException {
    long offset = elementOffset(element);
    return copy(offset + readUint32(offset + 4) + readUint32(offset + 8), readUint32(offset + 12));
  }

  private byte[] copy(long from, long length) throws CorruptBackupException {
    if (from + length > size) {
      throw corrupt("a row extends past the end of the page");
    }
    if (length > MAX_VALUE_BYTES) {
      throw corrupt("a value of " + length + " bytes is too large for the heap");
    }
    if (from + length > buffered.limit()) {
      return readOverflow(from, (int) length).array();
    }
    byte[] copy = new byte[(int) length];
    buffered.get((int) from, copy);
    return copy;
  }

  private long readUint32(long offset) throws CorruptBackupException {
    return Integer.toUnsignedLong(
        offset + Integer.BYTES <= buffered.limit()
            ? buffered.getInt((int) offset)
            : readOverflow(offset, Integer.BYTES).getInt());
  }

  private ByteBuffer readOverflow(long from, int length) throws CorruptBackupException {
    return file.read(id * file.pageBytes() + from, length);
  }
}
