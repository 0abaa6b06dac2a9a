package io.kvorum.client.core;

import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/// Gives each address of a configured host name a connection of its own, and therefore its own
/// health. A single channel would keep returning to a frozen member, which still accepts TCP
/// connections. The client's timer calls [#run] once per [#INTERVAL].
final class AddressDiscovery implements Runnable {
  static final Duration INTERVAL = Duration.ofSeconds(5);

  private final EndpointPool pool;
  private final List<Endpoint> configured;
  private final Executor lookups;
  private final Set<Endpoint> resolving = ConcurrentHashMap.newKeySet();

  /// @param lookups runs tasks that block
  AddressDiscovery(EndpointPool pool, List<Endpoint> configured, Executor lookups) {
    this.pool = pool;
    this.configured = configured;
    this.lookups = lookups;
  }

  @Override
  public void run() {
    for (Endpoint endpoint : configured) {
      if (resolving.add(endpoint)) {
        lookups.execute(() -> resolve(endpoint));
      }
    }
  }

  private void resolve(Endpoint endpoint) {
    try {
      pool.setAddresses(endpoint, endpoint.perAddress());
    } catch (UnknownHostException e) {
      // The last addresses stay in use. If there are none, calls report the unknown host.
    } finally {
      resolving.remove(endpoint);
    }
  }
}
