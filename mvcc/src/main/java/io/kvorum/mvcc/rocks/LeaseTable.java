package io.kvorum.mvcc.rocks;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Accessors for the `lease` column family, which holds one row per lease and one per attached key.
///
/// ```
/// L | id 8 B             1 (format, 1 B) | TTL in s 8 B | remaining TTL in ms 8 B | generation 8 B
/// A | id 8 B | user key  1 (1 B)
/// ```
///
/// Invariant: `A`‖id‖k exists if and only if the live record of k references that lease.
public final class LeaseTable {
  private static final int FORMAT_VERSION = 1;
  private static final int FIELD_COUNT = 3;
  static final byte[] ATTACHMENT_VALUE = {1};
  private static final byte[] ATTACHMENTS_END = {'A' + 1};
  private static final byte[] LEASES_START = {'L'};
  private static final byte[] LEASES_END = {'L' + 1};

  private LeaseTable() {}

  /// A stored lease.
  public record Row(long id, long ttlSeconds, long remainingMillis, long generation) {}

  public static @Nullable Row get(StateView view, long id) {
    byte[] value = view.get(ColumnFamily.LEASE, KeyLayout.leaseKey(id));
    return value == null ? null : parse(id, value);
  }

  public static void put(StateBatch batch, Row lease) {
    ByteWriter out = new ByteWriter(1 + FIELD_COUNT * Long.BYTES);
    out.writeByte(FORMAT_VERSION);
    out.writeFixed64(lease.ttlSeconds());
    out.writeFixed64(lease.remainingMillis());
    out.writeFixed64(lease.generation());
    batch.put(ColumnFamily.LEASE, KeyLayout.leaseKey(lease.id()), out.finish());
  }

  public static void remove(StateBatch batch, long id) {
    batch.remove(ColumnFamily.LEASE, KeyLayout.leaseKey(id));
  }

  /// Returns all leases, ordered by unsigned ID.
  public static List<Row> all(StateView view) {
    List<Row> leases = new ArrayList<>();
    try (RowCursor rows = rows(view)) {
      for (; rows.isValid(); rows.next()) {
        leases.add(decodeRow(rows));
      }
    }
    return leases;
  }

  /// Returns a cursor over all lease rows, ordered by unsigned ID. The caller must close it.
  public static RowCursor rows(StateView view) {
    return view.scan(ColumnFamily.LEASE, LEASES_START, LEASES_END);
  }

  /// Like [#rows], but starts at `firstId`.
  public static RowCursor rowsFrom(StateView view, long firstId) {
    return view.scan(ColumnFamily.LEASE, KeyLayout.leaseKey(firstId), LEASES_END);
  }

  /// Returns a cursor over the attachments of all leases, starting at the given one. The caller
  /// must close it.
  public static RowCursor attachmentsFrom(StateView view, long leaseId, byte[] userKey) {
    return view.scan(
        ColumnFamily.LEASE, KeyLayout.attachmentKey(leaseId, userKey), ATTACHMENTS_END);
  }

  /// Returns the lease ID in the current row of a cursor from [#attachmentsFrom].
  public static long attachedLease(RowCursor attachments) {
    return KeyLayout.leaseId(attachments.key());
  }

  /// Returns the user key in the current row of a cursor from [#attachmentsFrom].
  public static byte[] attachedKey(RowCursor attachments) {
    return KeyLayout.attachedUserKey(attachments.key());
  }

  /// Decodes the current row of a cursor from [#rows].
  public static Row decodeRow(RowCursor rows) {
    return parse(KeyLayout.leaseId(rows.key()), rows.value());
  }

  static boolean isAttachment(byte[] rowKey) {
    return KeyLayout.isBefore(rowKey, ATTACHMENTS_END);
  }

  public static boolean isAttached(StateView view, long leaseId, byte[] userKey) {
    return view.get(ColumnFamily.LEASE, KeyLayout.attachmentKey(leaseId, userKey)) != null;
  }

  public static void attach(StateBatch batch, long leaseId, byte[] userKey) {
    batch.put(ColumnFamily.LEASE, KeyLayout.attachmentKey(leaseId, userKey), ATTACHMENT_VALUE);
  }

  public static void detach(StateBatch batch, long leaseId, byte[] userKey) {
    batch.remove(ColumnFamily.LEASE, KeyLayout.attachmentKey(leaseId, userKey));
  }

  /// Returns the range of attachment rows for the keys in (`after`, `last`]. A `null` lower bound
  /// starts at the first key.
  public static RowRange attachmentRange(long leaseId, byte @Nullable [] after, byte[] last) {
    return new RowRange(ColumnFamily.LEASE, startAfter(leaseId, after), startAfter(leaseId, last));
  }

  private static byte[] startAfter(long leaseId, byte @Nullable [] userKey) {
    return userKey == null
        ? KeyLayout.attachmentPrefix(leaseId)
        : KeyLayout.successor(KeyLayout.attachmentKey(leaseId, userKey));
  }

  /// Returns up to `limit` of a lease's attached keys following `after`, in ascending order. A
  /// `null` lower bound starts at the first key.
  public static List<byte[]> attachedKeys(
      StateView view, long leaseId, byte @Nullable [] after, int limit) {
    return attachedKeys(view, leaseId, after, limit, Long.MAX_VALUE);
  }

  /// Like the overload without `maxBytes`, but also stops once the total key length reaches
  /// `maxBytes`.
  public static List<byte[]> attachedKeys(
      StateView view, long leaseId, byte @Nullable [] after, int limit, long maxBytes) {
    List<byte[]> keys = new ArrayList<>();
    long bytes = 0;
    byte[] end = KeyLayout.prefixEnd(KeyLayout.attachmentPrefix(leaseId));
    try (RowCursor rows = view.scan(ColumnFamily.LEASE, startAfter(leaseId, after), end)) {
      while (keys.size() < limit && bytes < maxBytes && rows.isValid()) {
        keys.add(KeyLayout.attachedUserKey(rows.key()));
        bytes += keys.getLast().length;
        rows.next();
      }
    }
    return keys;
  }

  /// Returns whether all keys attached to the lease match `condition`, stopping at the first
  /// mismatch.
  public static boolean allAttachedKeysMatch(
      StateView view, long leaseId, Predicate<byte[]> condition) {
    return allAttachedKeysMatch(view, leaseId, null, condition);
  }

  /// Returns whether all attached keys following `after` match `condition`. A `null` lower bound
  /// starts at the first key.
  public static boolean allAttachedKeysMatch(
      StateView view, long leaseId, byte @Nullable [] after, Predicate<byte[]> condition) {
    byte[] end = KeyLayout.prefixEnd(KeyLayout.attachmentPrefix(leaseId));
    try (RowCursor rows = view.scan(ColumnFamily.LEASE, startAfter(leaseId, after), end)) {
      while (rows.isValid()) {
        if (!condition.test(KeyLayout.attachedUserKey(rows.key()))) {
          return false;
        }
        rows.next();
      }
    }
    return true;
  }

  /// Returns whether at least `count` keys are attached to the lease.
  public static boolean hasAttachedKeys(StateView view, long leaseId, int count) {
    return countAttachedKeys(view, leaseId, count) == count;
  }

  /// Returns the number of keys attached to the lease, or `limit` if there are more.
  public static int countAttachedKeys(StateView view, long leaseId, int limit) {
    byte[] prefix = KeyLayout.attachmentPrefix(leaseId);
    int found = 0;
    try (RowCursor rows = view.scan(ColumnFamily.LEASE, prefix, KeyLayout.prefixEnd(prefix))) {
      while (found < limit && rows.isValid()) {
        found++;
        rows.next();
      }
    }
    return found;
  }

  private static Row parse(long id, byte[] value) {
    ByteReader in = new ByteReader(value, 0, value.length);
    int format = in.readUnsignedByte();
    if (format != FORMAT_VERSION) {
      throw StorageException.corruption("unknown lease format %d", format);
    }
    Row lease = new Row(id, in.readFixed64(), in.readFixed64(), in.readFixed64());
    in.expectEnd();
    return lease;
  }
}
