package io.kvorum.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// A local copy of the keys under a prefix, like a Kubernetes informer. It lists the keys and then
/// watches them. If the watch's revision is compacted, it lists them again and reports the
/// differences, including the deletions that it missed. It retries until it is closed, unless the
/// cluster rejects it permanently.
///
/// The contents always equal the store at some revision, except that keys whose key or value cannot
/// be decoded are logged and treated as absent. Reads never contact the cluster, and return the
/// last contents after the cache has ended. Slow listeners never delay it. Thread-safe.
///
/// A cache does not notice that the cluster was restored to an earlier revision. It keeps its old
/// contents, reports that it is synced, and misses all changes until the cluster has passed the
/// cache's revision. Create a new cache after such a restore, or restore with `--bump-revision` and
/// `--mark-compacted`, which makes it list the keys again.
public interface Cache<K, V> extends Subscription {
  /// Whether the cache has been loaded and its watch is connected. While this is false, the
  /// contents can be arbitrarily stale. While it is true, they lag like any watch, in particular
  /// just after a reconnect.
  boolean isSynced();

  /// Waits until [#isSynced] is true.
  ///
  /// @throws ClientException with the reason `TIMEOUT`, or the one that ended the cache
  void awaitSynced(Duration timeout);

  /// Returns the cached version of a key, or empty if there is none.
  Optional<KeyValue<K, V>> get(K key);

  /// Returns an immutable copy of the contents.
  Contents<K, V> contents();

  /// Calls `listener` with an update for every cached key, and then with every change after the
  /// cache has applied it. If the listener falls behind, it receives only the latest change of each
  /// key, and none for a key that came and went in the meantime. Callbacks run one at a time on the
  /// client's [callback executor][ClientBuilder#executor]. If one throws, the subscription ends and
  /// the failure is logged.
  Subscription subscribe(Consumer<WatchEvent<K, V>> listener);

  /// The keys of a cache.
  ///
  /// @param revision the revision at which the store had exactly these keys, or 0 before the first
  ///   load
  /// @param keyValues the keys, in order
  record Contents<K, V>(long revision, List<KeyValue<K, V>> keyValues) {
    public Contents {
      keyValues = List.copyOf(keyValues);
    }
  }
}
