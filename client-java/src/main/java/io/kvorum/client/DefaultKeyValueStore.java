package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Put;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The implementation of [KeyValueStore]. It is immutable, and each view is a modified copy.
class DefaultKeyValueStore<K, V> implements KeyValueStore<K, V> {
  final ClientRuntime runtime;
  final Keyspace<K, V> keyspace;
  final Duration timeout;
  private final Fence fence;

  DefaultKeyValueStore(
      ClientRuntime runtime, Keyspace<K, V> keyspace, Duration timeout, Fence fence) {
    this.runtime = runtime;
    this.keyspace = keyspace;
    this.timeout = Durations.requirePositive(timeout, "timeout");
    this.fence = fence;
  }

  @Override
  public Optional<KeyValue<K, V>> get(K key) {
    Get get = Get.of(KeyRange.key(keyspace.encodeKey(key)));
    return runtime.await(runtime.rpc().kv().get(get), Outcome.NOT_APPLIED).getKvsList().stream()
        .findFirst()
        .map(keyspace::decode);
  }

  @Override
  public long count(K prefix) {
    Get get = Get.of(keyspace.prefixRange(prefix)).countOnly();
    return runtime.await(runtime.rpc().kv().get(get), Outcome.NOT_APPLIED).getCount();
  }

  @Override
  public Scan<K, V> scan(K prefix) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Scan<K, V> scan(K from, K to) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long put(K key, V value) {
    Put put = Put.of(keyspace.encodeKey(key), keyspace.encodeValue(value));
    return runtime.await(runtime.rpc().kv().put(put), Outcome.UNKNOWN).getHeader().getRevision();
  }

  @Override
  public long put(K key, V value, Lease lease) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long put(K key, V value, Duration ttl) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean putIfAbsent(K key, V value) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean delete(K key) {
    Delete delete = Delete.of(KeyRange.key(keyspace.encodeKey(key)));
    return runtime.await(runtime.rpc().kv().delete(delete), Outcome.UNKNOWN).getDeleted() > 0;
  }

  @Override
  public long deletePrefix(K prefix) {
    throw new UnsupportedOperationException();
  }

  @Override
  public @Nullable V update(K key, UnaryOperator<@Nullable V> function) {
    throw new UnsupportedOperationException();
  }

  @Override
  public <R extends @Nullable Object> R transaction(Function<Transaction<K, V>, R> function) {
    throw new UnsupportedOperationException();
  }

  @Override
  public KeyValueReader<K, V> atRevision(long revision) {
    throw new UnsupportedOperationException();
  }

  @Override
  public KeyValueReader<K, V> allowStale() {
    throw new UnsupportedOperationException();
  }

  @Override
  public AsyncKeyValueStore<K, V> async() {
    throw new UnsupportedOperationException();
  }

  @Override
  public KeyValueStore<K, V> fencedBy(Permit permit) {
    return new DefaultKeyValueStore<>(runtime, keyspace, timeout, fence.and(permit));
  }

  @Override
  public KeyValueStore<K, V> withTimeout(Duration timeout) {
    return new DefaultKeyValueStore<>(runtime, keyspace, timeout, fence);
  }

  @Override
  public Subscription register(K key, V value, Duration ttl) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Subscription watch(K prefix, WatchListener<K, V> listener) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Subscription watch(K prefix, long fromRevision, WatchListener<K, V> listener) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Cache<K, V> cache(K prefix) {
    throw new UnsupportedOperationException();
  }
}
