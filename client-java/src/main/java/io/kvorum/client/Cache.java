package io.kvorum.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// A local copy of a key or of the keys under a prefix, like a Kubernetes informer. It lists the
/// keys and then watches them. If the watch's revision is compacted, it lists them again and
/// reports the differences, including the deletions that it missed. It retries until it is closed,
/// even if its password or its permission is rejected.
///
/// The contents always equal the store at some revision. A key that cannot be decoded is logged and
/// left out, whereas a value that cannot be decoded fails only [KeyValue#value]. Reads never
/// contact the cluster, and return the last contents after the cache has ended. Slow listeners
/// never delay it. Thread-safe.
///
/// Until the first load, a read [waits][#awaitSynced] for up to the call timeout, and then throws.
///
/// After a reconnect, the cache checks that the cluster still has its revision, with the same
/// number of keys and the same newest key. If the cluster was restored or has come back empty, the
/// cache lists the keys again, and its revision can decrease.
public interface Cache<K, V> extends Subscription {
  /// Whether the cache has been loaded and its watch is connected. While this is false, the
  /// contents can be arbitrarily stale. While it is true, they lag like any watch, in particular
  /// just after a reconnect.
  boolean isSynced();

  /// Returns for how long the cache has been waiting to be synced, or zero if it is not waiting.
  default Duration staleness() {
    return Duration.ZERO;
  }

  /// Waits until [#isSynced] is true.
  ///
  /// @throws ClientException with the reason `TIMEOUT`, or the one that ended the cache. If the
  ///   cache has never been synced, a rejected password, permission, or certificate also ends the
  ///   wait, although the cache keeps trying
  void awaitSynced(Duration timeout);

  /// Returns the cached version of a key, or empty if there is none.
  ///
  /// @throws IllegalArgumentException if the cache does not cover the key
  Optional<KeyValue<K, V>> get(K key);

  /// Returns an immutable copy of the contents.
  Contents<K, V> contents();

  /// Calls `listener` with an update for every cached key, and then with every change after the
  /// cache has applied it. If the listener falls behind, it receives only the latest change of each
  /// key, and none for a key that came and went in the meantime. Callbacks run one at a time on the
  /// client's [callback executor][ClientBuilder#executor]. If one throws, that is logged, and the
  /// subscription continues with the next change.
  Subscription subscribe(Consumer<WatchEvent<K, V>> listener);

  /// The keys of a cache at one revision.
  interface Contents<K, V> {
    /// The revision at which the store had exactly these keys.
    long revision();

    /// The keys, in order.
    List<KeyValue<K, V>> keyValues();
  }
}
