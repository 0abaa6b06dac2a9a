package io.kvorum.backup;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/// Builds one branch or leaf page (spec/snapshot-file.md §2). It is reused for the next page on the
/// same level. Not thread-safe.
final class PageBuilder {
  private static final byte[] PADDING = new byte[BoltFormat.PAGE_BYTES];

  private final int kind;
  private final ByteBuffer header = littleEndian(BoltFormat.PAGE_HEADER_BYTES);
  private final ByteBuffer elements = littleEndian(BoltFormat.PAGE_BYTES);

  /// Keys and values, in element order.
  private byte[] data = new byte[BoltFormat.PAGE_BYTES];

  private int dataBytes;
  private int firstKeyBytes;

  /// @param kind [BoltFormat#LEAF] or [BoltFormat#BRANCH]
  PageBuilder(int kind) {
    this.kind = kind;
  }

  static ByteBuffer littleEndian(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  private int count() {
    return elements.position() / BoltFormat.ELEMENT_BYTES;
  }

  /// Returns whether an element with this much data fits. The first two always do, overflowing the
  /// page if necessary.
  boolean hasRoomFor(int bytes) {
    int size =
        BoltFormat.PAGE_HEADER_BYTES
            + elements.position()
            + BoltFormat.ELEMENT_BYTES
            + dataBytes
            + bytes;
    return count() < 2 || size <= BoltFormat.PAGE_BYTES;
  }

  /// Adds a leaf element.
  ///
  /// @param flags [BoltFormat#BUCKET] or 0
  void addRow(int flags, ByteString key, ByteString value) {
    elements.putInt(flags).putInt(dataBytes).putInt(key.size()).putInt(value.size());
    addKey(key);
    add(value);
  }

  /// Adds a branch element.
  ///
  /// @param key the first key in the subtree of `page`
  void addChild(ByteString key, long page) {
    elements.putInt(dataBytes).putInt(key.size()).putLong(page);
    addKey(key);
  }

  private void addKey(ByteString key) {
    if (dataBytes == 0) {
      firstKeyBytes = key.size();
    }
    add(key);
  }

  private void add(ByteString bytes) {
    if (bytes.size() > data.length - dataBytes) {
      data = Arrays.copyOf(data, 2 * (dataBytes + bytes.size()));
    }
    bytes.copyTo(data, dataBytes);
    dataBytes += bytes.size();
  }

  ByteString firstKey() {
    return ByteString.copyFrom(data, 0, firstKeyBytes);
  }

  /// Writes the page and resets the builder. Returns the number of file pages written.
  ///
  /// @param id the page ID
  @SuppressWarnings("ByteBufferBackingArray") // both are array-backed with offset 0
  int writeTo(OutputStream out, long id) throws IOException {
    int bytes = BoltFormat.PAGE_HEADER_BYTES + elements.position() + dataBytes;
    int pages = Math.ceilDiv(bytes, BoltFormat.PAGE_BYTES);
    header.clear().putLong(id).putShort((short) kind).putShort((short) count()).putInt(pages - 1);
    relocateOffsets();
    out.write(header.array());
    out.write(elements.array(), 0, elements.position());
    out.write(data, 0, dataBytes);
    out.write(PADDING, 0, pages * BoltFormat.PAGE_BYTES - bytes);
    elements.clear();
    dataBytes = 0;
    return pages;
  }

  /// Rebases each data offset so that it is relative to its element rather than to the data area,
  /// as the file format requires.
  private void relocateOffsets() {
    int field = kind == BoltFormat.LEAF ? Integer.BYTES : 0;
    for (int start = 0; start < elements.position(); start += BoltFormat.ELEMENT_BYTES) {
      int position = elements.getInt(start + field) + elements.position() - start;
      elements.putInt(start + field, position);
    }
  }
}
