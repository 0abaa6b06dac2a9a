package io.kvorum.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.KeyOrder;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes a bbolt database from sorted rows in a single pass (spec/snapshot-file.md §2).
///
/// Each tree is built bottom-up with one page per level in memory: a full page is written out and
/// its first key is added to the parent level. The last page of a tree is its root. The two meta
/// pages come first in the file but hold the root and the page count, so they are only available at
/// the end. Not thread-safe.
final class BoltWriter {
  private static final int META_PAGES = 2;

  private final OutputStream out;
  private final PageBuilder buckets = new PageBuilder(BoltFormat.LEAF);
  private final List<PageBuilder> levels =
      new ArrayList<>(); // for the current bucket, leaves first
  private long pageCount = META_PAGES;
  private @Nullable ByteString previousKey; // null at the start of a bucket

  /// The meta pages that start the file, and the total file size.
  record Header(ByteString metaPages, long fileBytes) {}

  /// @param out receives everything after the meta pages, in small writes
  BoltWriter(OutputStream out) {
    this.out = out;
  }

  /// Adds a row to the current bucket.
  ///
  /// @throws IOException if the key is not greater than the previous one, because no reader would
  ///   accept the file
  void put(ByteString key, ByteString value) throws IOException {
    if (previousKey != null && KeyOrder.KEY_ORDER.compare(previousKey, key) >= 0) {
      throw new IOException(
          "cannot write a valid backup: the key %s is out of order"
              .formatted(HexFormat.of().formatHex(key.toByteArray())));
    }
    previousKey = key;
    builderFor(0, key.size() + value.size()).addRow(0, key, value);
  }

  /// Finishes the current bucket, which contains all rows added since the previous call. Buckets
  /// must be written in name order.
  void finish(Bucket bucket) throws IOException {
    if (levels.isEmpty()) {
      levels.add(new PageBuilder(BoltFormat.LEAF));
    }
    for (int level = 0; level < levels.size() - 1; level++) { // the loop can add a level
      flushPage(level);
    }
    long root = write(levels.getLast());
    levels.clear();
    previousKey = null;
    ByteBuffer value = PageBuilder.littleEndian(BoltFormat.BUCKET_HEADER_BYTES).putLong(root);
    buckets.addRow(
        BoltFormat.BUCKET,
        UnsafeByteOperations.unsafeWrap(bucket.key()),
        UnsafeByteOperations.unsafeWrap(value.clear()));
  }

  /// Returns the page builder for a level, flushing it first if an element of this size does not
  /// fit.
  private PageBuilder builderFor(int level, int bytes) throws IOException {
    if (level == levels.size()) {
      levels.add(new PageBuilder(level == 0 ? BoltFormat.LEAF : BoltFormat.BRANCH));
    }
    if (!levels.get(level).hasRoomFor(bytes)) {
      flushPage(level);
    }
    return levels.get(level);
  }

  private void flushPage(int level) throws IOException {
    PageBuilder builder = levels.get(level);
    ByteString firstKey = builder.firstKey();
    builderFor(level + 1, firstKey.size()).addChild(firstKey, write(builder));
  }

  /// Writes a page and returns its ID.
  private long write(PageBuilder builder) throws IOException {
    long id = pageCount;
    pageCount += builder.writeTo(out, id);
    return id;
  }

  /// Finishes the file and returns the header that must precede the written pages. All buckets must
  /// be finished.
  Header finish() throws IOException {
    long root = write(buckets);
    out.flush();
    ByteBuffer metas = PageBuilder.littleEndian(META_PAGES * BoltFormat.PAGE_BYTES);
    for (int page = 0; page < META_PAGES; page++) {
      putMeta(metas.position(page * BoltFormat.PAGE_BYTES), page, root);
    }
    return new Header(ByteString.copyFrom(metas.clear()), pageCount * BoltFormat.PAGE_BYTES);
  }

  @SuppressWarnings("ByteBufferBackingArray") // `target` is array-backed with offset 0
  private void putMeta(ByteBuffer target, int page, long root) {
    target.putLong(page).putShort((short) BoltFormat.META).putShort((short) 0).putInt(0);
    int start = target.position();
    target
        .putInt(BoltFormat.MAGIC)
        .putInt(BoltFormat.VERSION)
        .putInt(BoltFormat.PAGE_BYTES)
        .putInt(0)
        .putLong(root)
        .putLong(0)
        .putLong(BoltFormat.NO_FREE_LIST)
        .putLong(pageCount)
        .putLong(page); // txid: the second meta page wins
    target.putLong(BoltFormat.fnv1a(target.array(), start, BoltFormat.CHECKSUMMED_META_BYTES));
  }
}
