package io.kvorum.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.UsageCursor;
import io.kvorum.mvcc.rocks.KeyUsage;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Collects the children for one response of a listing, each with the number and size of its keys.
///
/// A page is full once it has enough children, takes too much heap, or has read too many keys. It
/// always ends between two children, so no child's keys are split across responses.
final class ChildPage {
  /// The approximate heap for a child, in addition to its name.
  static final int CHILD_OVERHEAD_BYTES = 112;

  /// A page ends once measuring its children has read this many keys. A much larger limit would let
  /// one step occupy its thread for too long, and a much smaller one would leave only a few
  /// children on each page.
  private static final int MAX_SCANNED_KEYS = 8192;

  private final Directory directory;
  private final KeyRange range;
  private final long maxChildren;
  private final NavigableMap<ByteString, KeyUsage> children = new TreeMap<>(KEY_ORDER);
  private long heapBytes;
  private long scannedKeys;

  /// The first child that did not fit.
  private Optional<ByteString> end = Optional.empty();

  /// @param range the keys that have not been listed yet
  ChildPage(Directory directory, KeyRange range, long maxChildren) {
    this.directory = directory;
    this.range = range;
    this.maxChildren = maxChildren;
  }

  NavigableMap<ByteString, KeyUsage> children() {
    return children;
  }

  /// Returns the keys that this page covers, which is all of its range until it is full.
  KeyRange covered() {
    return range.intersect(new KeyRange(ByteString.EMPTY, end));
  }

  long heapBytes() {
    return heapBytes + range.start().size() + end.map(ByteString::size).orElse(0);
  }

  boolean isFull() {
    return end.isPresent();
  }

  /// Returns the keys that are left for later pages.
  Optional<KeyRange> rest() {
    return end.map(child -> new KeyRange(child, range.end()));
  }

  /// Fills the page with the children at the current revision. The store keeps counts for blocks of
  /// keys, so measuring a child reads only the keys at its boundaries ([UsageCursor]).
  void addCurrentKeys(StoreScan.View view) {
    Iterator<KeyRange> parts = view.readable().iterator();
    while (!isFull() && parts.hasNext()) {
      KeyRange part = parts.next().intersect(range);
      if (!part.isEmpty()) {
        scannedKeys += view.txn().measure(part, this::addChildren);
      }
    }
  }

  /// Adds children until the page is full or the cursor ends, and returns how many keys it has
  /// read.
  private long addChildren(UsageCursor cursor) {
    for (Optional<ByteString> key = cursor.peek(); key.isPresent(); key = cursor.peek()) {
      ByteString child = directory.childOf(key.get());
      if (!admit(child, scannedKeys + cursor.scannedKeys() < MAX_SCANNED_KEYS)) {
        break;
      }
      add(child, cursor.advancePast(directory.keysOf(child)));
    }
    return cursor.scannedKeys();
  }

  /// Counts a key, unless it belongs to another page. Keys must be added in order.
  void addKey(ByteString key) {
    if (!isFull() && range.contains(key)) {
      ByteString child = directory.childOf(key);
      if (admit(child, true)) {
        add(child, new KeyUsage(1, 0));
      }
    }
  }

  /// Returns whether a child is on this page, and otherwise ends the page before it.
  private boolean admit(ByteString child, boolean isWithinScanLimit) {
    if (children.containsKey(child)) {
      return true;
    }
    if (isWithinScanLimit
        && children.size() < maxChildren
        && heapBytes < StoreScan.TARGET_RESPONSE_BYTES) {
      heapBytes += CHILD_OVERHEAD_BYTES + child.size();
      return true;
    }
    end = Optional.of(child);
    return false;
  }

  /// Adds to the usage of a child, and removes the child if that leaves it without keys.
  void add(ByteString child, KeyUsage usage) {
    if (children.merge(child, usage, KeyUsage::plus).keys() == 0) {
      children.remove(child);
    }
  }
}
