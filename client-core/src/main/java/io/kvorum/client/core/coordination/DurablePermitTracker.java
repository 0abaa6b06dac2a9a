package io.kvorum.client.core.coordination;

import io.kvorum.client.core.RpcClient;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// The durable permits that a client is watching. A permit takes one watch, however often its
/// holder looks it up. Thread-safe.
public final class DurablePermitTracker {
  private final CoordinationStore store;
  private final Map<QueuedKey, DurablePermit> tracked = new ConcurrentHashMap<>();

  public DurablePermitTracker(RpcClient client) {
    this.store = new RemoteCoordinationStore(client);
  }

  /// Returns the permit for a detached key, and watches the key until it is released or lost.
  public DurablePermit track(Contender holder, QueuedKey key) {
    DurablePermit permit = new DurablePermit(store, key, ended -> tracked.remove(key, ended));
    DurablePermit existing = tracked.putIfAbsent(key, permit);
    if (existing != null) {
      return existing;
    }
    store.serialExecutor().execute(() -> permit.track(holder));
    return permit;
  }
}
