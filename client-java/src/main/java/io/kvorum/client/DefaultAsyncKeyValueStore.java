package io.kvorum.client;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// The implementation of [AsyncKeyValueStore].
record DefaultAsyncKeyValueStore<K, V>(StoreReader<K, V> reader, StoreWriter<K, V> writer)
    implements AsyncKeyValueStore<K, V> {
  @Override
  public CompletableFuture<Optional<KeyValue<K, V>>> get(K key) {
    return submit(() -> reader.getCall(key));
  }

  @Override
  public CompletableFuture<Long> countPrefix(K prefix) {
    return submit(() -> reader.countCall(prefix));
  }

  @Override
  public CompletableFuture<Long> put(K key, V value) {
    return submit(() -> writer.put(writer.encode(key, value)));
  }

  @Override
  public CompletableFuture<Long> put(K key, V value, Lease lease) {
    return submit(() -> writer.put(writer.encode(key, value).lease(lease.id())));
  }

  @Override
  public CompletableFuture<Long> put(K key, V value, Duration ttl) {
    return submit(() -> writer.put(key, value, ttl));
  }

  @Override
  public CompletableFuture<Boolean> putIfAbsent(K key, V value) {
    return submit(() -> writer.putIfAbsent(key, value));
  }

  @Override
  public CompletableFuture<Boolean> putIfAbsent(K key, V value, Duration ttl) {
    return submit(() -> writer.putIfAbsent(key, value, ttl));
  }

  @Override
  public CompletableFuture<OptionalLong> updateIfUnchanged(K key, V value, long modRevision) {
    return submit(() -> writer.updateIfUnchanged(key, value, modRevision));
  }

  @Override
  public CompletableFuture<Boolean> deleteIfUnchanged(K key, long modRevision) {
    return submit(() -> writer.deleteIfUnchanged(key, modRevision));
  }

  @Override
  public CompletableFuture<Boolean> delete(K key) {
    return submit(() -> writer.delete(key));
  }

  @Override
  public CompletableFuture<Long> deletePrefix(K prefix) {
    return submit(() -> writer.deletePrefix(prefix));
  }

  /// Reports a failure to encode or to start the call through the future, like any other.
  static <T> CompletableFuture<T> submit(Supplier<StoreCall<?, T>> call) {
    try {
      return call.get().submit();
    } catch (ClientException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
