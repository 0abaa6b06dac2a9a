package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// One attempt of a [KeyValueStore#transaction]. Writes are buffered until the function returns.
/// Valid only during that call, and not thread-safe.
public interface Transaction<K, V> {
  /// Returns the key's value. The transaction commits only if the key is still unchanged, or still
  /// absent.
  Optional<V> get(K key);

  /// Sets a key, and detaches it from any lease.
  void put(K key, V value);

  /// Sets a key that is deleted when `lease` ends.
  void put(K key, V value, Lease lease);

  /// Sets a key that is deleted after `ttl`, which starts with the commit.
  void put(K key, V value, Duration ttl);

  /// Like [KeyValueStore#update]: reads the key, replaces its value, and keeps its TTL or lease.
  @Nullable V update(K key, UnaryOperator<@Nullable V> function);

  void delete(K key);
}
