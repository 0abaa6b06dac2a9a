package io.kvorum.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Writes a bbolt database from sorted rows, in one pass (spec/snapshot-file.md §2).
///
/// Each tree is written from its leaves up, with one page per level in memory: a page that is full
/// goes to the file, and its first key to the level above. The last page of a tree is its root. The
/// two meta pages are at the beginning of the file, but have the root and the number of pages, so
/// they are only known at the end. Used by one thread.
final class BoltWriter {
  private static final int META_PAGES = 2;

  private final OutputStream out;
  private final PageDraft buckets = new PageDraft(BoltFormat.LEAF);
  private final List<PageDraft> levels = new ArrayList<>(); // of the current bucket, leaves first
  private long pages = META_PAGES;

  /// The beginning of a file, and the size of the whole file.
  record Head(ByteString metaPages, long fileBytes) {}

  /// @param out gets everything that follows the meta pages, in small pieces
  BoltWriter(OutputStream out) {
    this.out = out;
  }

  /// Adds a row to the current bucket. Keys must ascend.
  void put(ByteString key, ByteString value) throws IOException {
    draft(0, key.size() + value.size()).addRow(0, key, value);
  }

  /// Ends a bucket, which contains all rows that were added since the last one. Buckets must come
  /// in the order of their names.
  void end(Bucket bucket) throws IOException {
    if (levels.isEmpty()) {
      levels.add(new PageDraft(BoltFormat.LEAF));
    }
    for (int level = 0; level < levels.size() - 1; level++) { // there may be a new one meanwhile
      endPage(level);
    }
    long root = write(levels.getLast());
    levels.clear();
    ByteBuffer value = PageDraft.littleEndian(BoltFormat.BUCKET_BYTES).putLong(root);
    buckets.addRow(
        BoltFormat.BUCKET,
        UnsafeByteOperations.unsafeWrap(bucket.key()),
        UnsafeByteOperations.unsafeWrap(value.clear()));
  }

  /// The draft of a level, which has room for an element with this much data.
  private PageDraft draft(int level, int bytes) throws IOException {
    if (level == levels.size()) {
      levels.add(new PageDraft(level == 0 ? BoltFormat.LEAF : BoltFormat.BRANCH));
    }
    if (!levels.get(level).hasRoomFor(bytes)) {
      endPage(level);
    }
    return levels.get(level);
  }

  private void endPage(int level) throws IOException {
    PageDraft draft = levels.get(level);
    ByteString firstKey = draft.firstKey();
    draft(level + 1, firstKey.size()).addPage(firstKey, write(draft));
  }

  /// Writes a page, and returns its id.
  private long write(PageDraft draft) throws IOException {
    long id = pages;
    pages += draft.writeTo(out, id);
    return id;
  }

  /// Ends the file, and returns what has to stand before the written pages. All buckets must have
  /// ended.
  Head end() throws IOException {
    long root = write(buckets);
    out.flush();
    ByteBuffer metas = PageDraft.littleEndian(META_PAGES * BoltFormat.PAGE_BYTES);
    for (int page = 0; page < META_PAGES; page++) {
      putMeta(metas.position(page * BoltFormat.PAGE_BYTES), page, root);
    }
    return new Head(ByteString.copyFrom(metas.clear()), pages * BoltFormat.PAGE_BYTES);
  }

  @SuppressWarnings("ByteBufferBackingArray") // `target` has an array from its beginning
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
        .putLong(pages)
        .putLong(page); // the transaction: the second page counts
    target.putLong(BoltFormat.fnv1a(target.array(), start, BoltFormat.CHECKED_META_BYTES));
  }
}
