package io.kvorum.backup;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;

/// Reads the rows of one bucket, and checks that their keys ascend. Used by one thread at a time.
///
/// No page is read twice, so even a damaged tree comes to an end.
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

  /// A page, and its first element that was not read yet.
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

  /// The names of all buckets, each with the value that describes it.
  static BoltRows ofRoot(BoltFile file) throws DamagedBackup {
    BoltRows rows = new BoltRows(file, 1);
    rows.enter(file.root());
    return rows;
  }

  /// The rows of a bucket. A small one has its only page inside the value.
  ///
  /// @param step 1 for all rows, or `n` for those of every `n`th page
  static BoltRows of(BoltFile file, byte[] bucket, int step) throws DamagedBackup {
    BoltRows rows = new BoltRows(file, step);
    if (bucket.length < BoltFormat.BUCKET_BYTES) {
      throw new DamagedBackup("a bucket is described by only " + bucket.length + " bytes");
    }
    ByteBuffer header = ByteBuffer.wrap(bucket).order(ByteOrder.LITTLE_ENDIAN);
    long root = header.getLong();
    if (root == 0) {
      ByteBuffer inline = header.position(BoltFormat.BUCKET_BYTES).slice().order(header.order());
      BoltPage only = new BoltPage(file, file.root(), inline, inline.limit());
      if (!only.isLeaf()) {
        throw new DamagedBackup("a bucket inside a value has further pages");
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
      throw new DamagedBackup("page " + id + " is in two places of a tree");
    }
    if (path.size() == MAX_DEPTH) {
      throw new DamagedBackup("a tree is deeper than " + MAX_DEPTH + " pages");
    }
    visited.set(Math.toIntExact(id));
    path.addLast(new Place(page));
  }

  /// Moves to the next row. Returns whether there is one.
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

  /// The largest key of the bucket; empty if there are no rows. Must be called before [#next].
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

  /// The key of the current row. Must not be changed.
  byte[] key() {
    return key;
  }

  /// The value of the current row. Must not be changed.
  byte[] value() {
    return value;
  }

  /// Whether the value describes a bucket.
  boolean isBucket() {
    return isBucket;
  }
}
