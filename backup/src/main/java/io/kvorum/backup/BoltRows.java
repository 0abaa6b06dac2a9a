package io.kvorum.backup;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;

/// Iterates over the rows of one bucket and checks that the keys are in ascending order. Not
/// thread-safe.
///
/// No page is visited twice, so iteration terminates even on a corrupt tree.
final class BoltRows {
  private static final byte[] NONE = {};

  /// Bounds the pages that a corrupt tree can pin in memory. No real B+tree comes close.
  private static final int MAX_DEPTH = 64;

  private final BoltFile file;
  private final int step;
  private final BitSet visited = new BitSet();
  private final Deque<Place> path = new ArrayDeque<>();
  private byte[] key = NONE;
  private byte[] value = NONE;
  private boolean isBucket;
  private boolean hasBegun;

  /// A page and the index of its next unread element.
  private static final class Place {
    private final BoltPage page;
    private int next;

    private Place(BoltPage page) {
      this.page = page;
    }
  }

  private BoltRows(BoltFile file, int step) {
    this.file = file;
    this.step = step;
  }

  /// Returns a cursor over the root bucket, which maps bucket names to bucket headers.
  static BoltRows ofRoot(BoltFile file) throws DamagedBackup {
    BoltRows rows = new BoltRows(file, 1);
    rows.enter(file.root());
    return rows;
  }

  /// Returns a cursor over a bucket. An inline bucket stores its single page in the value.
  ///
  /// @param step 1 to visit all rows, or `n` to visit only every `n`th page
  static BoltRows of(BoltFile file, byte[] bucket, int step) throws DamagedBackup {
    BoltRows rows = new BoltRows(file, step);
    if (bucket.length < BoltFormat.BUCKET_BYTES) {
      throw new DamagedBackup("a bucket header has only " + bucket.length + " bytes");
    }
    ByteBuffer header = ByteBuffer.wrap(bucket).order(ByteOrder.LITTLE_ENDIAN);
    long root = header.getLong();
    if (root == 0) {
      ByteBuffer inline = header.position(BoltFormat.BUCKET_BYTES).slice().order(header.order());
      BoltPage only = new BoltPage(file, file.root(), inline, inline.limit());
      if (!only.isLeaf()) {
        throw new DamagedBackup("an inline bucket is not a leaf page");
      }
      rows.path.addLast(new Place(only));
    } else {
      rows.enter(root);
    }
    return rows;
  }

  private void enter(long id) throws DamagedBackup {
    BoltPage page = file.page(id);
    if (visited.get(Math.toIntExact(id))) {
      throw new DamagedBackup("page " + id + " is referenced twice in a tree");
    }
    if (path.size() == MAX_DEPTH) {
      throw new DamagedBackup("a tree is deeper than " + MAX_DEPTH + " pages");
    }
    visited.set(Math.toIntExact(id));
    path.addLast(new Place(page));
  }

  /// Advances to the next row. Returns false at the end.
  boolean next() throws DamagedBackup {
    while (!path.isEmpty()) {
      Place place = path.getLast();
      if (place.next == place.page.count()) {
        path.removeLast();
        skipAfter(place.page);
      } else if (place.page.isLeaf()) {
        take(place.page, place.next++);
        return true;
      } else {
        enter(place.page.child(place.next++));
      }
    }
    return false;
  }

  private void skipAfter(BoltPage page) {
    if (page.isLeaf() && !path.isEmpty()) {
      Place parent = path.getLast();
      parent.next = Math.min(parent.next + step - 1, parent.page.count());
    }
  }

  /// Returns the bucket's last key, or an empty array if it has no rows. Must be called before
  /// [#next].
  byte[] lastKey() throws DamagedBackup {
    BoltPage page = path.getLast().page;
    while (!page.isLeaf() && page.count() > 0) {
      enter(page.child(page.count() - 1));
      page = path.getLast().page;
    }
    return page.count() == 0 ? NONE : page.key(page.count() - 1);
  }

  private void take(BoltPage page, int element) throws DamagedBackup {
    byte[] before = key;
    key = page.key(element);
    value = page.value(element);
    isBucket = page.isBucket(element);
    if (hasBegun && Arrays.compareUnsigned(before, key) >= 0) {
      throw new DamagedBackup("page " + page.id() + " is damaged: its keys are out of order");
    }
    hasBegun = true;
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
