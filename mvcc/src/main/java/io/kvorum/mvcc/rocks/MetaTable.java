package io.kvorum.mvcc.rocks;

import io.kvorum.invariant.Invariant;
import org.jspecify.annotations.Nullable;

/// The family `meta`: `state`, and small replicated facts under their owners' names.
public final class MetaTable {
  private MetaTable() {}

  /// The state of a store; [StateRecord#EMPTY] before its first batch.
  public static StateRecord state(StateView view) {
    byte[] bytes = view.get(Family.META, KeyLayout.stateKey());
    return bytes == null ? StateRecord.EMPTY : StateRecord.parse(bytes);
  }

  public static void putState(RowChanges rows, StateRecord state) {
    rows.put(Family.META, KeyLayout.stateKey(), state.encode());
  }

  public static byte @Nullable [] get(StateView view, String name) {
    return view.get(Family.META, ownKey(name));
  }

  public static void put(StateBatch batch, String name, byte[] value) {
    batch.put(Family.META, ownKey(name), value);
  }

  private static byte[] ownKey(String name) {
    Invariant.check(
        !name.isEmpty() && !name.equals(KeyLayout.STATE), "the name '%s' is reserved", name);
    return KeyLayout.metaKey(name);
  }
}
