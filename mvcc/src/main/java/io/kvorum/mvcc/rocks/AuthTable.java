package io.kvorum.mvcc.rocks;

import org.jspecify.annotations.Nullable;

/// Accessors for the `auth` column family, which holds users, roles and flags. The auth store
/// defines the key and value formats.
public final class AuthTable {
  private static final byte[] MIN_KEY = {};

  private AuthTable() {}

  public static byte @Nullable [] get(StateView view, byte[] key) {
    return view.get(ColumnFamily.AUTH, key);
  }

  public static void put(StateBatch batch, byte[] key, byte[] value) {
    batch.put(ColumnFamily.AUTH, key, value);
  }

  public static void remove(StateBatch batch, byte[] key) {
    batch.remove(ColumnFamily.AUTH, key);
  }

  /// Returns a cursor over all rows in key order. The caller must close it.
  public static RowCursor scan(StateView view) {
    return view.scan(ColumnFamily.AUTH, MIN_KEY, null);
  }
}
