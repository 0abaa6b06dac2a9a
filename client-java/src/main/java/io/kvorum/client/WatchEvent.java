package io.kvorum.client;

/// A change to a key.
public sealed interface WatchEvent<K, V> {
  K key();

  /// The revision of the change. For a deletion that a [Cache] has inferred, it is the revision at
  /// which the key was found to be missing.
  long revision();

  /// A key was created or updated.
  record Updated<K, V>(KeyValue<K, V> keyValue) implements WatchEvent<K, V> {
    @Override
    public K key() {
      return keyValue.key();
    }

    @Override
    public long revision() {
      return keyValue.modRevision();
    }
  }

  /// A key was deleted, or its lease ended.
  record Deleted<K, V>(K key, long revision) implements WatchEvent<K, V> {}
}
