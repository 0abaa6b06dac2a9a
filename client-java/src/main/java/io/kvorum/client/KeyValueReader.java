package io.kvorum.client;

import java.util.Optional;

/// Reads keys. A prefix matches every key whose encoding starts with the prefix's encoding, and
/// keys are ordered by their encodings as unsigned bytes. Thread-safe.
///
/// @param <K> the type of keys
/// @param <V> the type of values
public interface KeyValueReader<K, V> {
  /// Returns the key's value and metadata, or empty if it does not exist.
  Optional<KeyValue<K, V>> get(K key);

  /// Returns the number of keys that start with `prefix`.
  long countPrefix(K prefix);

  /// Returns the keys that start with `prefix`.
  Scan<K, V> scanPrefix(K prefix);

  /// Returns the keys in `[from, to)`.
  Scan<K, V> scanRange(K from, K to);
}
