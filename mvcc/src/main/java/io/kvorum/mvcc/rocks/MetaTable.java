package io.kvorum.mvcc.rocks;

import io.kvorum.common.Invariant;
import org.jspecify.annotations.Nullable;

/// Accessors for the `meta` column family, which holds the state record and small replicated
/// metadata values keyed by owner name.
public final class MetaTable {
  private MetaTable() {}

  /// Returns the store's state record, or [StateRecord#EMPTY] before the first batch.
  public static StateRecord state(StateView view) {
    byte[] bytes = view.get(ColumnFamily.META, KeyLayout.stateKey());
    return bytes == null ? StateRecord.EMPTY : StateRecord.parse(bytes);
  }

  public static void putState(StateBatch rows, StateRecord state) {
    rows.put(ColumnFamily.META, KeyLayout.stateKey(), state.encode());
  }

  public static byte @Nullable [] get(StateView view, String name) {
    return view.get(ColumnFamily.META, validatedKey(name));
  }

  public static void put(StateBatch batch, String name, byte[] value) {
    batch.put(ColumnFamily.META, validatedKey(name), value);
  }

  private static byte[] validatedKey(String name) {
    Invariant.check(
        !name.isEmpty() && !name.equals(KeyLayout.STATE_KEY) && !name.equals(KeyLayout.UNDO_KEY),
        "the name '%s' is reserved",
        name);
    return KeyLayout.metaKey(name);
  }
}
