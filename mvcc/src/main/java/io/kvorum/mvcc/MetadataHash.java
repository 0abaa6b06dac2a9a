package io.kvorum.mvcc;

import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The sum of the hashes of all leases, auth records and replicated metadata (mvcc-H5). It is not
/// stored: it is computed when the database is opened, and updated with every change. Not
/// thread-safe.
final class MetadataHash {
  private static final byte[] MIN_KEY = {};
  private static final int AUTH_KIND = 17;
  private static final int META_KIND = 18;

  private final RecordHasher hasher = new RecordHasher();
  private long sum;

  private MetadataHash() {}

  /// Computes the sum from the stored rows.
  static MetadataHash of(StateView view) {
    MetadataHash hash = new MetadataHash();
    try (RowCursor rows = LeaseTable.rows(view)) {
      for (; rows.isValid(); rows.next()) {
        hash.replaceLease(null, LeaseTable.decodeRow(rows));
      }
    }
    try (RowCursor rows = view.scan(ColumnFamily.AUTH, MIN_KEY, null)) {
      for (; rows.isValid(); rows.next()) {
        hash.replaceAuth(rows.key(), null, rows.value());
      }
    }
    try (RowCursor rows = view.scan(ColumnFamily.META, MIN_KEY, null)) {
      for (; rows.isValid(); rows.next()) {
        if (!Arrays.equals(rows.key(), KeyLayout.stateKey())) {
          hash.replaceMeta(rows.key(), null, rows.value());
        }
      }
    }
    return hash;
  }

  long sum() {
    return sum;
  }

  /// Accounts for a change. Here and below, `null` stands for an absent row.
  void replaceLease(LeaseTable.@Nullable Row before, LeaseTable.@Nullable Row after) {
    sum += hash(after) - hash(before);
  }

  void replaceAuth(byte[] key, byte @Nullable [] before, byte @Nullable [] after) {
    sum += hash(AUTH_KIND, key, after) - hash(AUTH_KIND, key, before);
  }

  void replaceMeta(byte[] key, byte @Nullable [] before, byte[] after) {
    sum += hash(META_KIND, key, after) - hash(META_KIND, key, before);
  }

  private long hash(int kind, byte[] key, byte @Nullable [] value) {
    return value == null ? 0 : hasher.hashRow(kind, key, value);
  }

  private static long hash(LeaseTable.@Nullable Row lease) {
    if (lease == null) {
      return 0;
    }
    long hash = RecordHasher.combine(0, lease.id());
    hash = RecordHasher.combine(hash, lease.ttlSeconds());
    hash = RecordHasher.combine(hash, lease.remainingMillis());
    return RecordHasher.combine(hash, lease.generation());
  }
}
