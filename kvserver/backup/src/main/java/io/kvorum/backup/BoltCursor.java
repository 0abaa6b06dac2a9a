package io.kvorum.backup;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Iterates over the rows of one bucket and checks that the keys are in ascending order. Not
/// thread-safe.
///
/// No page is visited twice, so iteration terminates even on a corrupt tree.
final class BoltCursor {
  private static final byte[] EMPTY = {};

  /// Bounds the pages that a corrupt tree can pin in memory. No real B+tree comes close.
  private static final int MAX_DEPTH = 64;

  private final BoltFile file;
  private final BitSet visited = new BitSet();
  private final Deque<Frame> stack = new ArrayDeque<>();
  private byte[] key = EMPTY;
  private byte[] value = EMPTY;
  private boolean isBucket;
  private boolean hasPrevious;
  private @Nullable RepeatedRevisions repeatedRevisions; // only for the `key` bucket

  /// A page and the index of its next unread element.
  private static final class Frame {
    private final BoltPage page;
    private int next;

    private Frame(BoltPage page) {
      this.page = page;
    }
  }

  private BoltCursor(BoltFile file) {
    this.file = file;
  }

  /// Returns a cursor over the root bucket, which maps bucket names to bucket headers.
  static BoltCursor forRoot(BoltFile file) throws CorruptBackupException {
    BoltCursor rows = new BoltCursor(file);
    rows.descend(file.root());
    return rows;
  }

  /// Returns a cursor over a bucket. An inline bucket stores its single page in the value.
  static BoltCursor forBucket(BoltFile file, byte[] bucket) throws CorruptBackupException {
    BoltCursor rows = new BoltCursor(file);
    if (bucket.length < BoltFormat.BUCKET_HEADER_BYTES) {
      throw new CorruptBackupException("truncated bucket header: " + bucket.length + " bytes");
    }
    ByteBuffer header = ByteBuffer.wrap(bucket).order(ByteOrder.LITTLE_ENDIAN);
    long root = header.getLong();
    if (root == 0) {
      ByteBuffer inline =
          header.position(BoltFormat.BUCKET_HEADER_BYTES).slice().order(header.order());
      BoltPage inlinePage = new BoltPage(file, file.root(), inline, inline.limit());
      if (!inlinePage.isLeaf()) {
        throw new CorruptBackupException("inline bucket is not a leaf page");
      }
      rows.stack.addLast(new Frame(inlinePage));
    } else {
      rows.descend(root);
    }
    return rows;
  }

  /// Makes this cursor, which must be over the `key` bucket, renumber [RepeatedRevisions].
  void renumberRepeatedRevisions(long compactedRevision) {
    repeatedRevisions = new RepeatedRevisions(compactedRevision);
  }

  /// Returns whether a row has had another key in the file than [#key] has returned for it.
  boolean hasRenumberedRows() {
    return repeatedRevisions != null && repeatedRevisions.isFound();
  }

  private void descend(long id) throws CorruptBackupException {
    BoltPage page = file.page(id);
    if (visited.get(Math.toIntExact(id))) {
      throw new CorruptBackupException("page " + id + " is referenced twice in a tree");
    }
    if (stack.size() == MAX_DEPTH) {
      throw new CorruptBackupException("tree depth exceeds " + MAX_DEPTH + " pages");
    }
    visited.set(Math.toIntExact(id));
    stack.addLast(new Frame(page));
  }

  /// Advances to the next row. Returns false at the end.
  boolean next() throws CorruptBackupException {
    while (!stack.isEmpty()) {
      Frame frame = stack.getLast();
      if (frame.next == frame.page.count()) {
        stack.removeLast();
      } else if (frame.page.isLeaf()) {
        loadRow(frame.page, frame.next++);
        return true;
      } else {
        descend(frame.page.child(frame.next++));
      }
    }
    return false;
  }

  /// Returns the bucket's last key, or an empty array if it has no rows. Must be called before
  /// [#next].
  byte[] lastKey() throws CorruptBackupException {
    BoltPage page = stack.getLast().page;
    while (!page.isLeaf() && page.count() > 0) {
      descend(page.child(page.count() - 1));
      page = stack.getLast().page;
    }
    return page.count() == 0 ? EMPTY : page.key(page.count() - 1);
  }

  private void loadRow(BoltPage page, int element) throws CorruptBackupException {
    byte[] previousKey = key;
    key = page.key(element);
    if (repeatedRevisions != null) {
      key = repeatedRevisions.renumber(key);
    }
    value = page.value(element);
    isBucket = page.isBucket(element);
    if (hasPrevious && Arrays.compareUnsigned(previousKey, key) >= 0) {
      throw new CorruptBackupException("page " + page.id() + " is corrupt: keys are out of order");
    }
    hasPrevious = true;
  }

  /// Returns the current key. Callers must not modify it.
  byte[] key() {
    return key;
  }

  /// Returns the current value. Callers must not modify it.
  byte[] value() {
    return value;
  }

  /// Returns whether the current value is a bucket.
  boolean isBucket() {
    return isBucket;
  }
}
