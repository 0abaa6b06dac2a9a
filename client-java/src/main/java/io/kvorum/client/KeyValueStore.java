package io.kvorum.client;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Reads, writes, and watches keys. Reads are linearizable. Methods throw [ClientException], whose
/// [outcome][ClientException#outcome] tells whether a failed write took effect. Keys must not be
/// empty, and arguments must not be null. Thread-safe.
///
/// Every `put` sets how long the key lives: for a TTL, as long as a lease, or otherwise forever.
/// Every `update` changes only the value, and keeps the TTL or lease.
///
/// @param <K> the type of keys
/// @param <V> the type of values
public interface KeyValueStore<K, V> extends KeyValueReader<K, V> {
  /// Sets a key, detaches it from any lease, and returns the revision of the write.
  long put(K key, V value);

  /// Sets a key that is deleted when `lease` ends, and returns the revision of the write.
  long put(K key, V value, Lease lease);

  /// Sets a key that is deleted after `ttl`, and returns the revision of the write.
  ///
  /// Keys that expire at about the same time share a lease, so a key can outlive its TTL by 5%, but
  /// by at least one and at most 60 seconds. That sum is rounded up to whole seconds and to the
  /// server's minimum. To end one key early, delete it.
  long put(K key, V value, Duration ttl);

  /// Creates a key, and returns false if it already exists.
  boolean putIfAbsent(K key, V value);

  /// Creates a key that [expires][#put(Object, Object, Duration)] after `ttl`, and returns false if
  /// it already exists.
  boolean putIfAbsent(K key, V value, Duration ttl);

  /// Replaces a value if the key's [KeyValue#modRevision] is `modRevision`. That of a missing key
  /// is 0. The key keeps its lease.
  ///
  /// @return the revision of the write, or empty if the key has changed
  OptionalLong updateIfUnchanged(K key, V value, long modRevision);

  /// Deletes a key if its [KeyValue#modRevision] is `modRevision`, and returns false if it is not.
  boolean deleteIfUnchanged(K key, long modRevision);

  /// Deletes a key, and returns false if it did not exist.
  boolean delete(K key);

  /// Atomically deletes the keys that start with `prefix`, and returns how many there were.
  long deletePrefix(K prefix);

  /// Atomically replaces a value with the result of `function`, like [java.util.Map#compute]: null
  /// stands for a key that does not exist. The key keeps its lease. On a conflict, the function is
  /// called again until the timeout, so it must have no side effects.
  ///
  /// If the result encodes to the stored bytes, nothing is written, so there is no event and no
  /// [fence][#fencedBy] is checked.
  ///
  /// @return the new value
  @Nullable V update(K key, UnaryOperator<@Nullable V> function);

  /// Runs `function` as a serializable transaction, and returns its result. Its reads see one
  /// revision and its own writes. The writes commit atomically if no key that it read has changed.
  /// Otherwise, the function is called again until the timeout, so it must have no side effects.
  ///
  /// If the function throws, nothing is written and its exception propagates. By default, a server
  /// allows 128 reads and 128 writes per transaction, and two fewer for each permit of a
  /// [fenced][#fencedBy] view.
  <R extends @Nullable Object> R transaction(Function<Transaction<K, V>, R> function);

  /// Returns an empty batch, which has no effect until it is committed.
  Batch<K, V> newBatch();

  /// Sets a key that exists for as long as this client is running and can reach the cluster. If its
  /// lease expires or the key is deleted, the client creates it again as soon as it can. Requires
  /// permission to read the key.
  ///
  /// Change the value with [Registration#update]. The registration also adopts a value that it sees
  /// someone else write, and attaches the key to its lease again if that write detached it. If the
  /// key is attached to another lease, as by another registration, it is theirs until it is
  /// deleted.
  ///
  /// Returns once the key exists. If this method throws, the registration has been closed.
  ///
  /// @param ttl how long the key outlives an unresponsive client, rounded up to whole seconds
  Registration<V> register(K key, V value, Duration ttl);

  /// Watches one key. Every change made after this method returns is delivered exactly once and in
  /// order, across reconnects, and none made before it was called. If this method throws, the
  /// listener is never called.
  Subscription watchKey(K key, WatchListener<K, V> listener);

  /// Like [#watchKey(Object, WatchListener)], starting at `fromRevision`, inclusive.
  Subscription watchKey(K key, long fromRevision, WatchListener<K, V> listener);

  /// Like [#watchKey(Object, WatchListener)], for the keys that start with `prefix`.
  Subscription watchPrefix(K prefix, WatchListener<K, V> listener);

  /// Like [#watchPrefix(Object, WatchListener)], starting at `fromRevision`, inclusive.
  Subscription watchPrefix(K prefix, long fromRevision, WatchListener<K, V> listener);

  /// Starts to maintain a local copy of one key. Does not block; see [Cache#awaitSynced].
  Cache<K, V> cacheKey(K key);

  /// Like [#cacheKey], for the keys that start with `prefix`.
  Cache<K, V> cachePrefix(K prefix);

  /// Returns a view in which all keys have `prefix` prepended.
  KeyValueStore<K, V> withNamespace(String prefix);

  /// Returns a view whose values are converted by `values`.
  <W> KeyValueStore<K, W> withCodec(Codec<W> values);

  /// Returns a view whose keys and values are converted by the given codecs.
  <L, W> KeyValueStore<L, W> withCodec(Codec<L> keys, Codec<W> values);

  /// Returns a view of the keys as of a past revision. Its reads fail with the reason `COMPACTED`
  /// if that revision has been compacted.
  KeyValueReader<K, V> atRevision(long revision);

  /// Returns a view that reads a member's local state, which is available without a quorum but can
  /// be out of date. etcd calls these reads serializable.
  KeyValueReader<K, V> withStaleReads();

  /// Returns a view whose writes take effect only while `permit` is held, as decided by the cluster
  /// atomically with each write. Otherwise, they fail with the reason `PERMIT_LOST`.
  KeyValueStore<K, V> fencedBy(Permit permit);

  /// Returns a view with a different timeout for each call, including its retries.
  ///
  /// A scan, an update, a transaction, and a put with a TTL consist of several calls, and each of
  /// those gets the whole timeout. An update or transaction starts no new attempt after it.
  KeyValueStore<K, V> withTimeout(Duration timeout);

  /// Returns a view whose calls do not block.
  AsyncKeyValueStore<K, V> async();
}
