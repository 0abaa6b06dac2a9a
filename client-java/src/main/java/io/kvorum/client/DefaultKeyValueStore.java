package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.core.Get;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.WatchSpec;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The implementation of [KeyValueStore]. It is immutable, and each view is a modified copy.
class DefaultKeyValueStore<K, V> implements KeyValueStore<K, V> {
  final ClientRuntime runtime;
  final Keyspace<K, V> keyspace;
  final Duration timeout;
  private final Fence fence;
  private final StoreReader<K, V> reader;
  private final StoreWriter<K, V> writer;

  DefaultKeyValueStore(
      ClientRuntime runtime, Keyspace<K, V> keyspace, Duration timeout, Fence fence) {
    this.runtime = runtime;
    this.keyspace = keyspace;
    this.timeout = Durations.requirePositive(timeout, "timeout");
    this.fence = fence;
    KvClient kv = runtime.rpc().kv().withTimeout(this.timeout);
    this.reader = new StoreReader<>(runtime, kv, keyspace, UnaryOperator.identity());
    this.writer = new StoreWriter<>(runtime, kv, keyspace, fence, this.timeout);
  }

  @Override
  public Optional<KeyValue<K, V>> get(K key) {
    return reader.get(key);
  }

  @Override
  public long countPrefix(K prefix) {
    return reader.countPrefix(prefix);
  }

  @Override
  public Scan<K, V> scanPrefix(K prefix) {
    return reader.scanPrefix(prefix);
  }

  @Override
  public Scan<K, V> scanRange(K from, K to) {
    return reader.scanRange(from, to);
  }

  @Override
  public long put(K key, V value) {
    return writer.put(writer.encode(key, value)).execute();
  }

  @Override
  public long put(K key, V value, Lease lease) {
    return writer.put(writer.encode(key, value).lease(lease.id())).execute();
  }

  @Override
  public long put(K key, V value, Duration ttl) {
    return writer.put(key, value, ttl).execute();
  }

  @Override
  public boolean putIfAbsent(K key, V value) {
    return writer.putIfAbsent(key, value).execute();
  }

  @Override
  public boolean putIfAbsent(K key, V value, Duration ttl) {
    return writer.putIfAbsent(key, value, ttl).execute();
  }

  @Override
  public OptionalLong updateIfUnchanged(K key, V value, long modRevision) {
    return writer.updateIfUnchanged(key, value, modRevision).execute();
  }

  @Override
  public boolean deleteIfUnchanged(K key, long modRevision) {
    return writer.deleteIfUnchanged(key, modRevision).execute();
  }

  @Override
  public boolean delete(K key) {
    return writer.delete(key).execute();
  }

  @Override
  public long deletePrefix(K prefix) {
    return writer.deletePrefix(prefix).execute();
  }

  @Override
  public @Nullable V update(K key, UnaryOperator<@Nullable V> function) {
    requireNonNull(function, "function");
    return OptimisticTransaction.<K, V, @Nullable V>run(
        reader, writer, timeout, attempt -> attempt.update(key, function));
  }

  @Override
  public <R extends @Nullable Object> R transaction(Function<Transaction<K, V>, R> function) {
    return OptimisticTransaction.run(reader, writer, timeout, function);
  }

  @Override
  public KeyValueStore<K, V> withNamespace(String prefix) {
    return new DefaultKeyValueStore<>(runtime, keyspace.nested(prefix), timeout, fence);
  }

  @Override
  public <W> KeyValueStore<K, W> withCodec(Codec<W> values) {
    return withCodec(keyspace.keys(), values);
  }

  @Override
  public <L, W> KeyValueStore<L, W> withCodec(Codec<L> keys, Codec<W> values) {
    return new DefaultKeyValueStore<>(
        runtime, new Keyspace<>(keyspace.namespace(), keys, values), timeout, fence);
  }

  @Override
  public KeyValueReader<K, V> atRevision(long revision) {
    if (revision <= 0) {
      throw new IllegalArgumentException("revision must be positive: " + revision);
    }
    return reader.with(get -> get.revision(revision));
  }

  @Override
  public KeyValueReader<K, V> withStaleReads() {
    return reader.with(Get::serializable);
  }

  @Override
  public AsyncKeyValueStore<K, V> async() {
    return new DefaultAsyncKeyValueStore<>(reader, writer);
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
  public Batch<K, V> newBatch() {
    return new DefaultBatch<>(writer);
  }

  @Override
  public Registration<V> register(K key, V value, Duration ttl) {
    return new DefaultRegistration<>(writer, keyspace.encodeKey(key), ttl, timeout).start(value);
  }

  @Override
  public Subscription watchKey(K key, WatchListener<K, V> listener) {
    return startWatch(WatchSpec.of(keyspace.keyRange(key)), listener);
  }

  @Override
  public Subscription watchKey(K key, long fromRevision, WatchListener<K, V> listener) {
    return startWatch(WatchSpec.of(keyspace.keyRange(key)).from(fromRevision), listener);
  }

  @Override
  public Subscription watchPrefix(K prefix, WatchListener<K, V> listener) {
    return startWatch(WatchSpec.of(keyspace.prefixRange(prefix)), listener);
  }

  @Override
  public Subscription watchPrefix(K prefix, long fromRevision, WatchListener<K, V> listener) {
    return startWatch(WatchSpec.of(keyspace.prefixRange(prefix)).from(fromRevision), listener);
  }

  private Subscription startWatch(WatchSpec spec, WatchListener<K, V> listener) {
    return new WatchSubscription<>(runtime, keyspace, spec, timeout, listener).start();
  }

  @Override
  public Cache<K, V> cacheKey(K key) {
    return new DefaultCache<>(runtime, keyspace, keyspace.keyRange(key), timeout).start();
  }

  @Override
  public Cache<K, V> cachePrefix(K prefix) {
    return new DefaultCache<>(runtime, keyspace, keyspace.prefixRange(prefix), timeout).start();
  }
}
