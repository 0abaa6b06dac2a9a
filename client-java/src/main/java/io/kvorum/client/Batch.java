package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// An atomic if-then-else, which the cluster executes in one request. If all conditions hold, or
/// there are none, it runs the `then` branch, and otherwise the other one. Not thread-safe.
///
/// A branch must not write a key twice. By default, a server allows 128 conditions, and 128
/// operations per branch.
///
/// @param <K> the type of keys
/// @param <V> the type of values
public interface Batch<K, V> {
  Batch<K, V> ifAbsent(K key);

  Batch<K, V> ifPresent(K key);

  /// Requires that the key exists, and that its stored bytes equal the encoding of `value`.
  Batch<K, V> ifValue(K key, V value);

  /// Requires that the key's [KeyValue#modRevision] is `modRevision`. That of a missing key is 0.
  Batch<K, V> ifUnchanged(K key, long modRevision);

  /// Adds operations that run if the conditions hold. Calls `operations` once, before it returns.
  Batch<K, V> then(Consumer<Branch<K, V>> operations);

  /// Like [#then], for operations that run if a condition does not hold.
  Batch<K, V> otherwise(Consumer<Branch<K, V>> operations);

  /// Executes the batch. A condition that does not hold is not an error.
  ///
  /// @throws ClientException like any other write
  Result<K, V> commit();

  /// Like [#commit], with a future that behaves as in [AsyncKeyValueStore].
  CompletableFuture<Result<K, V>> commitAsync();

  /// The operations of a branch, which run in order and behave as in [KeyValueStore].
  interface Branch<K, V> {
    /// Reads a key for [Result#get]. It sees the writes that precede it.
    Branch<K, V> get(K key);

    Branch<K, V> put(K key, V value);

    Branch<K, V> put(K key, V value, Lease lease);

    Branch<K, V> put(K key, V value, Duration ttl);

    /// Replaces a value, and keeps the lease. If the key does not exist, the whole batch fails with
    /// the reason `INVALID_ARGUMENT`.
    Branch<K, V> update(K key, V value);

    Branch<K, V> delete(K key);

    Branch<K, V> deletePrefix(K prefix);
  }

  /// What a batch did.
  interface Result<K, V> {
    /// Whether the conditions held.
    boolean succeeded();

    /// The revision of the writes, or the store's current revision if there were none.
    long revision();

    /// Returns what the executed branch last read for a key, or empty if the key did not exist.
    ///
    /// @throws IllegalArgumentException if that branch did not read the key
    Optional<KeyValue<K, V>> get(K key);
  }
}
