package io.kvorum.mvcc.watch;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// An interval tree of watched key ranges.
///
/// Implemented as an AVL tree ordered by (start, end), with each node augmented by the maximum end
/// in its subtree so that searches can prune subtrees. For n ranges and k matches, insertion and
/// removal take O(log n) and a search takes O(min(n, k log n)). The recursion depth is at most 1.45
/// log n.
///
/// Maintaining the maxima compares the ends of ranges other than the one that is inserted. Those
/// can be megabytes long, and differ only in their last byte. The maxima therefore have only the
/// start of a long end, which makes a search visit a few more nodes for a key that is just as long.
final class IntervalTree {
  /// The default limit on the size of a key. A shorter cutoff would let a client write keys for
  /// which a search cannot skip any node.
  static final int MAX_BOUND_BYTES = 32 << 10;

  private @Nullable Node root;
  private int size;

  /// Returns the watcher list for exactly this range, creating it if absent.
  WatcherList getOrCreate(KeyRange range) {
    for (Node node = root; node != null; ) {
      int order = compare(range, node.watchers.range());
      if (order == 0) {
        return node.watchers;
      }
      node = order < 0 ? node.left : node.right;
    }
    WatcherList watchers = new WatcherList(range);
    root = insert(root, watchers);
    size++;
    return watchers;
  }

  /// Removes the entry for exactly this range, which must exist.
  void remove(KeyRange range) {
    root = remove(root, range);
    size--;
  }

  /// Passes the watcher list of every range containing `key` to `action`, in (start, end) order.
  /// Stops and returns false as soon as `action` does.
  boolean find(ByteString key, Predicate<WatcherList> action) {
    return find(root, key, action);
  }

  /// Appends watchers to `result`, in (start, end) order, until it has `limit` of them.
  void collect(List<Watcher> result, int limit) {
    collect(root, result, limit);
  }

  private static void collect(@Nullable Node node, List<Watcher> result, int limit) {
    if (node != null && result.size() < limit) {
      collect(node.left, result, limit);
      node.watchers.collect(result, limit);
      collect(node.right, result, limit);
    }
  }

  int size() {
    return size;
  }

  int height() {
    return height(root);
  }

  private static boolean find(@Nullable Node node, ByteString key, Predicate<WatcherList> action) {
    // A leaf's maximum is its own end, which is compared below.
    if (node == null || (node.height > 1 && !mayEndAfter(node.maxEnd, key))) {
      return true;
    }
    if (!find(node.left, key, action)) {
      return false;
    }
    KeyRange range = node.watchers.range();
    return KEY_ORDER.compare(range.start(), key) > 0
        || ((!endsAfter(range.end(), key) || action.test(node.watchers))
            && find(node.right, key, action));
  }

  private static boolean endsAfter(Optional<ByteString> end, ByteString key) {
    return end.isEmpty() || KEY_ORDER.compare(key, end.get()) < 0;
  }

  /// Like [#endsAfter], for an end that may have been cut off.
  private static boolean mayEndAfter(Optional<ByteString> bound, ByteString key) {
    return endsAfter(bound, key)
        || (bound.orElseThrow().size() == MAX_BOUND_BYTES && key.startsWith(bound.orElseThrow()));
  }

  private static Optional<ByteString> cutOff(Optional<ByteString> end) {
    return end.isPresent() && end.get().size() > MAX_BOUND_BYTES
        ? Optional.of(end.get().substring(0, MAX_BOUND_BYTES))
        : end;
  }

  private static Node insert(@Nullable Node node, WatcherList watchers) {
    if (node == null) {
      return new Node(watchers);
    }
    if (compare(watchers.range(), node.watchers.range()) < 0) {
      node.left = insert(node.left, watchers);
    } else {
      node.right = insert(node.right, watchers);
    }
    return rebalance(node);
  }

  private static @Nullable Node remove(@Nullable Node node, KeyRange range) {
    if (node == null) {
      throw new IllegalArgumentException("range not found in the interval tree");
    }
    int order = compare(range, node.watchers.range());
    if (order < 0) {
      node.left = remove(node.left, range);
    } else if (order > 0) {
      node.right = remove(node.right, range);
    } else if (node.left == null) {
      return node.right;
    } else if (node.right == null) {
      return node.left;
    } else {
      node.watchers = leftmost(node.right).watchers;
      node.right = remove(node.right, node.watchers.range());
    }
    return rebalance(node);
  }

  private static Node leftmost(Node node) {
    Node leftmost = node;
    while (leftmost.left != null) {
      leftmost = leftmost.left;
    }
    return leftmost;
  }

  private static Node rebalance(Node node) {
    int balance = height(node.left) - height(node.right);
    if (balance > 1 && node.left != null) {
      if (height(node.left.left) < height(node.left.right)) {
        node.left = rotateLeft(node.left);
      }
      return rotateRight(node);
    }
    if (balance < -1 && node.right != null) {
      if (height(node.right.right) < height(node.right.left)) {
        node.right = rotateRight(node.right);
      }
      return rotateLeft(node);
    }
    node.update();
    return node;
  }

  private static Node rotateLeft(Node node) {
    Node pivot = node.right;
    if (pivot == null) {
      throw new IllegalStateException("cannot rotate without a pivot node");
    }
    node.right = pivot.left;
    node.update();
    pivot.left = node;
    pivot.update();
    return pivot;
  }

  private static Node rotateRight(Node node) {
    Node pivot = node.left;
    if (pivot == null) {
      throw new IllegalStateException("cannot rotate without a pivot node");
    }
    node.left = pivot.right;
    node.update();
    pivot.right = node;
    pivot.update();
    return pivot;
  }

  private static int height(@Nullable Node node) {
    return node == null ? 0 : node.height;
  }

  private static int compare(KeyRange left, KeyRange right) {
    int byStart = KEY_ORDER.compare(left.start(), right.start());
    return byStart != 0 ? byStart : compareEnds(left.end(), right.end());
  }

  /// An absent end sorts after every key.
  private static int compareEnds(Optional<ByteString> left, Optional<ByteString> right) {
    if (left.isEmpty() || right.isEmpty()) {
      return Boolean.compare(left.isEmpty(), right.isEmpty());
    }
    return KEY_ORDER.compare(left.get(), right.get());
  }

  private static final class Node {
    private WatcherList watchers;
    private Optional<ByteString> maxEnd;
    private @Nullable Node left;
    private @Nullable Node right;
    private int height = 1;

    private Node(WatcherList watchers) {
      this.watchers = watchers;
      this.maxEnd = cutOff(watchers.range().end());
    }

    private void update() {
      height = 1 + Math.max(height(left), height(right));
      maxEnd = cutOff(watchers.range().end());
      updateMaxEnd(left);
      updateMaxEnd(right);
    }

    private void updateMaxEnd(@Nullable Node child) {
      if (child != null && compareEnds(child.maxEnd, maxEnd) > 0) {
        maxEnd = child.maxEnd;
      }
    }
  }
}
