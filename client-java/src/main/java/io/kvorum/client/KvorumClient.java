package io.kvorum.client;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// A client for a Kvorum or etcd cluster. It is also the [KeyValueStore] for string keys and
/// values.
///
/// ```java
/// try (KvorumClient client = KvorumClient.connect("n1,n2,n3")) {
///   client.put("greeting", "hello");
///   client.update("visits", count -> count == null ? "1" : "" + (Long.parseLong(count) + 1));
/// }
/// ```
///
/// Calls block, which suits virtual threads; [#async()] does not. They fail over to another member
/// and retry until the timeout, but never repeat a write that might have taken effect. A call that
/// has timed out or was interrupted is never sent again. Every failure is a [ClientException].
///
/// If a member hangs and another is available, a read fails over after half of its timeout, whereas
/// a write times out. Later calls avoid that member until it responds again.
///
/// Instances are thread-safe. Create one for each cluster, and share it.
public interface KvorumClient extends KeyValueStore<String, String>, AutoCloseable {
  /// Creates a client with the default settings. See [#builder(String)].
  static KvorumClient connect(String endpoints) {
    return builder(endpoints).build();
  }

  /// Creates a client with the default settings. See [#builder(String)].
  static KvorumClient connect(List<URI> endpoints) {
    return builder(endpoints).build();
  }

  /// Returns a builder for a client.
  ///
  /// @param endpoints a comma-separated list of `host`, `host:port`, `http://host:port`,
  ///   `https://host:port`, or `unix://path`. The default port is 2379. An endpoint without a
  ///   scheme uses TLS if any TLS setting is present. Each address of a host counts as a member
  static ClientBuilder builder(String endpoints) {
    return new ClientBuilder(endpoints);
  }

  /// Like [#builder(String)], for a list of URLs.
  static ClientBuilder builder(List<URI> endpoints) {
    return builder(String.join(",", endpoints.stream().map(URI::toString).toList()));
  }

  /// Grants a lease, and keeps it alive until it is closed.
  ///
  /// @param ttl how long the cluster retains the lease's keys without hearing from this client,
  ///   rounded up to whole seconds
  Lease openLease(Duration ttl);

  /// Acquires a lock, waiting up to `wait` for its holder to release it. The lock is fair and not
  /// reentrant, and it excludes `etcdctl lock` and Go's `concurrency.Mutex` of the same name.
  ///
  /// Unless this method returns a permit, the caller has left the queue and never gets the lock.
  /// After an interrupt or a failure, the client removes the caller's key in the background. A
  /// waiter whose session expires joins the queue again. The cluster has at least the call timeout
  /// to respond, and to confirm that the caller has left, so this method can outlast `wait`.
  ///
  /// A request to join the queue that got no response might still arrive later. The client keeps a
  /// watch on that key until its session ends, and deletes the key if it appears.
  ///
  /// @param name the queue is kept under the name and a slash. Data there is ignored
  /// @param wait zero acquires the lock only if it is free
  /// @return empty if someone else holds the lock after `wait`, or is about to
  Optional<Permit> tryLock(String name, Duration wait);

  /// Returns a reentrant form of the lock that [#tryLock] acquires, without acquiring it.
  DistributedLock getLock(String name);

  /// Returns a fair semaphore. All of its users must specify the same number of permits.
  ///
  /// @throws IllegalArgumentException if `permits` is not positive
  DistributedSemaphore getSemaphore(String name, int permits);

  /// Campaigns in an election, and runs `task` on a daemon thread of its own during each term. Does
  /// not block.
  ///
  /// When a term ends, the task is interrupted. The candidate campaigns again only after the task
  /// has exited, and logs a warning if that takes more than three seconds. Another candidate can
  /// lead meanwhile, so the task must [fence][KeyValueStore#fencedBy] its writes.
  ///
  /// If the task returns during its term, the candidate resigns and is [done][Leadership#done]. If
  /// it throws, that is logged, and the candidate resigns and campaigns again after a backoff.
  ///
  /// @param name the name of the queue, as for [#tryLock]
  /// @param value what [#getLeader] returns while this candidate leads, such as its address
  Leadership lead(String name, String value, LeaderTask task);

  /// Like [#lead], but tells `listener` about each term instead of running a task.
  Leadership campaign(String name, String value, LeadershipListener listener);

  /// Like [#lead], without a task. Ask the handle whether it [leads][Leadership#isLeader].
  default Leadership campaign(String name, String value) {
    return campaign(name, value, new LeadershipListener() {});
  }

  /// Returns the value of an election's current leader, or empty if there is none.
  Optional<String> getLeader(String name);

  /// Returns the current state of the client's connections.
  ConnectionState connectionState();

  /// Calls `listener` with the current state, and then with every change. After `CLOSED`, the
  /// subscription ends with that reason. If the listener throws, that is only logged.
  Subscription onConnectionState(Consumer<ConnectionState> listener);

  /// Whether the client has a live session. It opens one for its first lock, permit, or campaign.
  default boolean hasSession() {
    return false;
  }

  /// Calls `listener` with every open cache of this client and its views, and then with each new
  /// one, for monitoring. The first argument is the cache's key or prefix, including any namespace.
  default void onCache(BiConsumer<String, Cache<?, ?>> listener) {}

  /// Releases this client's locks, leases, and registrations, ends its watches and caches, and
  /// fails its in-flight calls with the reason `CLOSED`. Waits briefly for the cluster to confirm
  /// the releases and for its threads to exit, except when it is called from a callback. Subsequent
  /// calls have no effect.
  ///
  /// A leader's task is interrupted, and has three seconds to exit before the leadership and the
  /// client's other permits are released. To wait longer, first close the [Leadership].
  @Override
  void close();
}
