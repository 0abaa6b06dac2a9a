package io.kvorum.client;

import java.lang.System.Logger.Level;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A cached version of a key. It is decoded by its first reader, so that updating a cache never
/// runs a codec. Thread-safe: concurrent first readers each decode it.
final class CacheEntry<K, V> {
  private static final System.Logger log = System.getLogger(Cache.class.getName());

  private final Keyspace<K, V> keyspace;
  private final io.kvorum.proto.mvcc.KeyValue stored;
  private volatile @Nullable KeyValue<K, V> decoded;
  private volatile boolean undecodable;

  CacheEntry(Keyspace<K, V> keyspace, io.kvorum.proto.mvcc.KeyValue stored) {
    this.keyspace = keyspace;
    this.stored = stored;
  }

  io.kvorum.proto.mvcc.KeyValue stored() {
    return stored;
  }

  long modRevision() {
    return stored.getModRevision();
  }

  /// Returns the key-value, or empty if the key cannot be decoded.
  Optional<KeyValue<K, V>> decode() {
    if (decoded == null && !undecodable) {
      try {
        decoded = keyspace.decode(stored);
      } catch (ClientException e) {
        undecodable = true;
        log.log(Level.WARNING, "ignoring a cached key that cannot be decoded", e);
      }
    }
    return Optional.ofNullable(decoded);
  }
}
