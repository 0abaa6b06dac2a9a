package io.kvorum.mvcc.rocks;

import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// An immutable sorted map of rows, as a treap in which `null` is the empty tree. A change copies
/// only its path, so a snapshot costs nothing.
final class RowTree {
  final byte[] key;
  final byte[] value;
  private final long priority;
  private final long rowHash;
  private final long treeHash;
  private final @Nullable RowTree left;
  private final @Nullable RowTree right;

  private RowTree(byte[] key, byte[] value) {
    this.key = key;
    this.value = value;
    this.priority = mix(Arrays.hashCode(key));
    this.rowHash = mix(priority + Arrays.hashCode(value));
    this.treeHash = rowHash;
    this.left = null;
    this.right = null;
  }

  private RowTree(RowTree row, @Nullable RowTree left, @Nullable RowTree right) {
    this.key = row.key;
    this.value = row.value;
    this.priority = row.priority;
    this.rowHash = row.rowHash;
    this.treeHash = rowHash + hash(left) + hash(right);
    this.left = left;
    this.right = right;
  }

  private static long mix(long bits) {
    long mixed = (bits ^ bits >>> 31) * 0x9e3779b97f4a7c15L;
    mixed = (mixed ^ mixed >>> 29) * 0xbf58476d1ce4e5b9L;
    return mixed ^ mixed >>> 32;
  }

  /// Returns a hash of all rows.
  static long hash(@Nullable RowTree tree) {
    return tree == null ? 0 : tree.treeHash;
  }

  static RowTree put(@Nullable RowTree tree, byte[] key, byte[] value) {
    if (tree == null) {
      return new RowTree(key, value);
    }
    int order = Arrays.compareUnsigned(key, tree.key);
    if (order == 0) {
      return new RowTree(new RowTree(key, value), tree.left, tree.right);
    }
    if (order < 0) {
      RowTree child = put(tree.left, key, value);
      return child.priority > tree.priority
          ? new RowTree(child, child.left, new RowTree(tree, child.right, tree.right))
          : new RowTree(tree, child, tree.right);
    }
    RowTree child = put(tree.right, key, value);
    return child.priority > tree.priority
        ? new RowTree(child, new RowTree(tree, tree.left, child.left), child.right)
        : new RowTree(tree, tree.left, child);
  }

  /// Removes `[from, end)`.
  static @Nullable RowTree remove(@Nullable RowTree tree, byte[] from, byte[] end) {
    if (tree == null) {
      return null;
    }
    if (Arrays.compareUnsigned(tree.key, from) < 0) {
      return new RowTree(tree, tree.left, remove(tree.right, from, end));
    }
    if (Arrays.compareUnsigned(tree.key, end) >= 0) {
      return new RowTree(tree, remove(tree.left, from, end), tree.right);
    }
    return join(remove(tree.left, from, end), remove(tree.right, from, end));
  }

  private static @Nullable RowTree join(@Nullable RowTree low, @Nullable RowTree high) {
    if (low == null || high == null) {
      return low == null ? high : low;
    }
    return low.priority > high.priority
        ? new RowTree(low, low.left, join(low.right, high))
        : new RowTree(high, join(low, high.left), high.right);
  }

  /// Returns the first row at or after `key`.
  static @Nullable RowTree ceiling(@Nullable RowTree tree, byte[] key) {
    RowTree found = null;
    for (RowTree node = tree; node != null; ) {
      int order = Arrays.compareUnsigned(node.key, key);
      if (order == 0) {
        return node;
      }
      found = order > 0 ? node : found;
      node = order > 0 ? node.left : node.right;
    }
    return found;
  }

  /// Returns the last row before `end`, or the very last if that is `null`.
  static @Nullable RowTree lower(@Nullable RowTree tree, byte @Nullable [] end) {
    RowTree found = null;
    for (RowTree node = tree; node != null; ) {
      boolean isBefore = KeyLayout.isBefore(node.key, end);
      found = isBefore ? node : found;
      node = isBefore ? node.right : node.left;
    }
    return found;
  }

  static void forEach(@Nullable RowTree tree, BiConsumer<byte[], byte[]> action) {
    if (tree != null) {
      forEach(tree.left, action);
      action.accept(tree.key, tree.value);
      forEach(tree.right, action);
    }
  }
}
