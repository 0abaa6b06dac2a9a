package io.kvorum.mvcc.rocks;

import static java.util.Objects.requireNonNull;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// An immutable version of all rows of a [MemoryEngine].
public final class MemoryRows implements CheckpointView {
  static final MemoryRows EMPTY = new MemoryRows(new RowTree[ColumnFamily.values().length]);

  private final @Nullable RowTree[] trees;

  private MemoryRows(@Nullable RowTree[] trees) {
    this.trees = trees;
  }

  /// Either puts `operand` at `key`, or deletes `[key, operand)`.
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Change(ColumnFamily columnFamily, boolean isPut, byte[] key, byte[] operand) {}

  MemoryRows with(List<Change> changes) {
    @Nullable RowTree[] next = trees.clone();
    for (Change change : changes) {
      int family = indexOf(change.columnFamily());
      next[family] =
          change.isPut()
              ? RowTree.put(next[family], change.key(), change.operand())
              : RowTree.remove(next[family], change.key(), change.operand());
    }
    return new MemoryRows(next);
  }

  @SuppressWarnings("EnumOrdinal") // the files do not outlive a test
  private static int indexOf(ColumnFamily columnFamily) {
    return columnFamily.ordinal();
  }

  /// Returns the changes that create these rows.
  List<Change> toChanges() {
    List<Change> changes = new ArrayList<>();
    for (ColumnFamily family : ColumnFamily.values()) {
      RowTree.forEach(
          trees[indexOf(family)],
          (key, value) -> changes.add(new Change(family, true, key, value)));
    }
    return changes;
  }

  /// Returns the contents of a file: the changes, followed by their checksum.
  static byte[] encode(List<Change> changes) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Change change : changes) {
      out.write(indexOf(change.columnFamily()));
      out.write(change.isPut() ? 1 : 0);
      for (byte[] field : List.of(change.key(), change.operand())) {
        out.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt(field.length).array());
        out.writeBytes(field);
      }
    }
    byte[] file = Arrays.copyOf(out.toByteArray(), out.size() + Integer.BYTES);
    ByteBuffer.wrap(file).putInt(out.size(), checksum(file));
    return file;
  }

  static boolean isIntact(byte[] file) {
    return file.length >= Integer.BYTES
        && ByteBuffer.wrap(file).getInt(file.length - Integer.BYTES) == checksum(file);
  }

  private static int checksum(byte[] file) {
    CRC32C checksum = new CRC32C();
    checksum.update(file, 0, file.length - Integer.BYTES);
    return (int) checksum.getValue();
  }

  static List<Change> decode(byte[] file) {
    List<Change> changes = new ArrayList<>();
    ByteBuffer in = ByteBuffer.wrap(file, 0, file.length - Integer.BYTES);
    ColumnFamily[] families = ColumnFamily.values();
    while (in.hasRemaining()) {
      changes.add(new Change(families[in.get()], in.get() == 1, readField(in), readField(in)));
    }
    return changes;
  }

  private static byte[] readField(ByteBuffer in) {
    byte[] field = new byte[in.getInt()];
    in.get(field);
    return field;
  }

  /// Returns a hash of a column family's rows, in constant time.
  public long hash(ColumnFamily columnFamily) {
    return RowTree.hash(trees[indexOf(columnFamily)]);
  }

  @Override
  public byte @Nullable [] get(ColumnFamily columnFamily, byte[] key) {
    RowTree row = RowTree.ceiling(trees[indexOf(columnFamily)], key);
    return row != null && Arrays.equals(row.key, key) ? row.value.clone() : null;
  }

  @Override
  public DbCursor scan(ColumnFamily columnFamily, byte[] from, byte @Nullable [] end) {
    DbCursor cursor = new Cursor(trees[indexOf(columnFamily)], end);
    cursor.seek(from);
    return cursor;
  }

  /// The files were verified when they were read.
  @Override
  public void verifyChecksums() {}

  @Override
  public void verifyChecksumsOnDisk(Runnable throttle) {
    throttle.run();
  }

  @Override
  public void close() {}

  private static final class Cursor implements DbCursor {
    private final @Nullable RowTree tree;
    private final byte @Nullable [] end;
    private @Nullable RowTree row;

    Cursor(@Nullable RowTree tree, byte @Nullable [] end) {
      this.tree = tree;
      this.end = end;
    }

    @Override
    public boolean isValid() {
      return row != null;
    }

    @Override
    public void next() {
      seek(KeyLayout.successor(requireNonNull(row).key));
    }

    @Override
    public void previous() {
      row = RowTree.lower(tree, requireNonNull(row).key);
    }

    @Override
    public void seekToLast() {
      row = RowTree.lower(tree, end);
    }

    @Override
    public void seek(byte[] key) {
      RowTree found = RowTree.ceiling(tree, key);
      row = found != null && KeyLayout.isBefore(found.key, end) ? found : null;
    }

    @Override
    public byte[] key() {
      return requireNonNull(row).key.clone();
    }

    @Override
    public byte[] value() {
      return requireNonNull(row).value.clone();
    }

    @Override
    public void close() {}
  }
}
