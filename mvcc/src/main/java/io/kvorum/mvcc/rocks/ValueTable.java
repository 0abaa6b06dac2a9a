package io.kvorum.mvcc.rocks;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Accessors for the `value` column family, which stores each large value once (spec/mvcc.md §10).
/// RocksDB keeps these values in compressed blob files; see [BlobGarbageCollector].
///
/// | row | key | value |
/// |---|---|---|
/// | value | `00`, ID 8 B | the value |
/// | release marker | `01`, main revision 8 B, ID 8 B | empty |
///
/// A release marker records the revision that overwrote or deleted a value, so that compaction can
/// find unreachable values without reading history. Markers sort last, which keeps newly flushed
/// files from overlapping the older values.
public final class ValueTable {
  /// The size from which a value is stored here rather than in its record. Part of the format.
  public static final int MIN_VALUE_BYTES = 2 << 10;

  private static final byte VALUE = 0;
  private static final byte RELEASE_MARKER = 1;
  private static final int MARKER_ID_OFFSET = 1 + Long.BYTES;
  private static final int MAX_BATCH_BYTES = 32 << 10;
  private static final byte[] EMPTY = {};

  private ValueTable() {}

  /// Stores a value under an unused ID and returns the reference to it. The array must not be
  /// modified afterward.
  public static ValueRef put(StateBatch rows, long id, byte[] bytes) {
    rows.put(ColumnFamily.VALUE, valueKey(id), bytes);
    return ValueRef.of(id, bytes);
  }

  /// Returns the value of a record, whether it is inline or stored here; empty for a tombstone.
  /// `record` must be readable in `view`. Throws [StorageException] if the value is missing or
  /// corrupt.
  public static ByteString get(StateView view, StoredRecord record) {
    ValueRef ref = record.valueRef();
    return ref == null
        ? record.inlineValue()
        : verify(ref, view.get(ColumnFamily.VALUE, valueKey(ref.id())));
  }

  /// Like [#get] for each record, but with one lookup for all of them.
  public static List<ByteString> getAll(StateView view, List<StoredRecord> records) {
    List<byte[]> keys = new ArrayList<>();
    for (StoredRecord record : records) {
      ValueRef ref = record.valueRef();
      if (ref != null) {
        keys.add(valueKey(ref.id()));
      }
    }
    List<byte @Nullable []> stored =
        keys.isEmpty() ? List.of() : view.getAll(ColumnFamily.VALUE, keys);
    List<ByteString> values = new ArrayList<>(records.size());
    int next = 0;
    for (StoredRecord record : records) {
      ValueRef ref = record.valueRef();
      values.add(ref == null ? record.inlineValue() : verify(ref, stored.get(next++)));
    }
    return values;
  }

  private static ByteString verify(ValueRef ref, byte @Nullable [] value) {
    if (value == null) {
      throw StorageException.corruption("value %d is missing", ref.id());
    }
    if (!ValueRef.of(ref.id(), value).equals(ref)) {
      throw StorageException.corruption(
          "checksum mismatch in value %d of the blob files", ref.id());
    }
    return UnsafeByteOperations.unsafeWrap(value);
  }

  /// Records that main revision `revision` overwrote or deleted a value.
  public static void release(StateBatch rows, ValueRef ref, long revision) {
    rows.put(ColumnFamily.VALUE, markerKey(revision, ref.id()), EMPTY);
  }

  /// Deletes a value that no record refers to anymore.
  public static void remove(StateBatch rows, ValueRef ref) {
    rows.remove(ColumnFamily.VALUE, valueKey(ref.id()));
  }

  /// Deletes the values released below `compactedRevision`, which must have been written to `db`,
  /// and returns whether there were any. Can run concurrently with the applier, which never touches
  /// these rows again, and with readers, whose snapshots retain them (mvcc-V2).
  public static boolean purge(StateDb db, long compactedRevision) {
    byte[] end = markerKey(Math.max(0, compactedRevision), 0);
    try (RowCursor markers = db.engine().scan(ColumnFamily.VALUE, markerKey(0, 0), end);
        StorageEngine.Batch batch = db.engine().newBatch()) {
      boolean found = markers.isValid();
      while (markers.isValid()) {
        for (; markers.isValid() && batch.sizeBytes() < MAX_BATCH_BYTES; markers.next()) {
          byte[] marker = markers.key();
          long id = KeyLayout.getFixed64(marker, MARKER_ID_OFFSET);
          batch.delete(ColumnFamily.VALUE, valueKey(id));
          batch.delete(ColumnFamily.VALUE, marker);
        }
        db.write(batch);
        batch.clear();
      }
      return found;
    }
  }

  /// Deletes the markers above `currentRevision`, which were spilled by a batch that never
  /// committed. If that batch were not replayed, they would release values that are still live.
  public static void removeUncommittedMarkers(StateDb db, long currentRevision) {
    byte[] from = markerKey(currentRevision + 1, 0);
    byte[] end = {RELEASE_MARKER + 1};
    try (RowCursor markers = db.engine().scan(ColumnFamily.VALUE, from, end)) {
      if (markers.isValid()) {
        db.removeRange(ColumnFamily.VALUE, from, end);
      }
    }
  }

  private static byte[] valueKey(long id) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(VALUE).putLong(id).array();
  }

  private static byte[] markerKey(long revision, long id) {
    ByteBuffer key = ByteBuffer.allocate(MARKER_ID_OFFSET + Long.BYTES);
    return key.put(RELEASE_MARKER).putLong(revision).putLong(id).array();
  }
}
