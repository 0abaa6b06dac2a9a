package io.kvorum.spring;

import io.kvorum.client.DistributedLock;
import io.kvorum.client.KvorumClient;
import java.util.Objects;
import org.springframework.integration.support.locks.LockRegistry;

/// Spring Integration's [LockRegistry]. Its locks are fair and reentrant, and last as long as the
/// client's session, so they need neither renewal nor expiry. It keeps no state for a lock that is
/// not held. Thread-safe.
public final class KvorumLockRegistry implements LockRegistry<DistributedLock> {
  private final KvorumClient client;
  private final String prefix;

  /// Creates a registry.
  ///
  /// @param prefix prepended to each key to form the name of its lock, such as `locks/`
  public KvorumLockRegistry(KvorumClient client, String prefix) {
    this.client = Objects.requireNonNull(client, "client");
    this.prefix = Objects.requireNonNull(prefix, "prefix");
  }

  /// Returns the lock for a key, without contacting the cluster.
  ///
  /// @throws IllegalArgumentException if `key` is not a string. Other objects may print differently
  ///   in each JVM, and would then not exclude each other
  @Override
  public DistributedLock obtain(Object key) {
    if (!(key instanceof String name)) {
      throw new IllegalArgumentException("the key of a lock must be a string: " + key);
    }
    return client.getLock(prefix + name);
  }
}
