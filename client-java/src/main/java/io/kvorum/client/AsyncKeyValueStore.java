package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// The non-blocking view of a [KeyValueStore], whose documentation applies to each method. It lacks
/// the writes that call a function; for other conditions, use [Batch#commitAsync].
///
/// Futures complete on the client's [callback executor][ClientBuilder#executor], and fail with
/// [ClientException]. Calls that overlap can take effect in any order.
///
/// Completing a returned future, such as through `cancel` or `orTimeout`, cancels the call, and it
/// is never sent again, although a request that is already in flight can still take effect. As with
/// any future, that does not apply to a stage derived from it, or to a `get` that times out.
///
/// @param <K> the type of keys
/// @param <V> the type of values
public interface AsyncKeyValueStore<K, V> {
  CompletableFuture<Optional<KeyValue<K, V>>> get(K key);

  CompletableFuture<Long> countPrefix(K prefix);

  CompletableFuture<Long> put(K key, V value);

  CompletableFuture<Long> put(K key, V value, Lease lease);

  CompletableFuture<Long> put(K key, V value, Duration ttl);

  CompletableFuture<Boolean> putIfAbsent(K key, V value);

  CompletableFuture<Boolean> putIfAbsent(K key, V value, Duration ttl);

  CompletableFuture<OptionalLong> updateIfUnchanged(K key, V value, long modRevision);

  CompletableFuture<Boolean> deleteIfUnchanged(K key, long modRevision);

  CompletableFuture<Boolean> delete(K key);

  CompletableFuture<Long> deletePrefix(K prefix);
}
