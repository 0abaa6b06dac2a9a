package io.kvorum.client.core;

import io.grpc.Status;
import io.kvorum.client.core.MemberConnection.Health;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;

/// Holds one connection per endpoint, and chooses the connection for each call. Thread-safe.
///
/// There is always a *current* connection, which changes only when it fails. Without load
/// balancing, it is initially the first, and all calls use it.
final class EndpointPool {
  private final Connector connector;
  private final boolean balancesLoad;
  private final AtomicReference<MemberConnection> current;
  private final Connectivity connectivity = new Connectivity(this::nextState);
  private volatile List<MemberConnection> connections; // written while holding this object's lock
  private volatile boolean hasSucceeded;
  private volatile boolean closed;

  // Guarded by this object's lock.
  private final Map<Endpoint, List<Endpoint>> addressesOfConfigured = new LinkedHashMap<>();
  private final List<MemberConnection> draining = new ArrayList<>(); // removed, but still in use
  private List<Endpoint> discovered = List.of();

  /// @param balancesLoad requires a [HealthChecker], which finds the members that have recovered
  EndpointPool(List<Endpoint> endpoints, Connector connector, boolean balancesLoad) {
    endpoints.forEach(endpoint -> addressesOfConfigured.put(endpoint, List.of(endpoint)));
    this.connector = connector;
    this.balancesLoad = balancesLoad;
    if (endpoints.stream().anyMatch(Endpoint::usesTls)) {
      connector.tls().validate(); // before there is any channel to leak
    }
    this.connections = endpoints.stream().map(connector::connect).toList();
    int first = balancesLoad ? ThreadLocalRandom.current().nextInt(connections.size()) : 0;
    this.current = new AtomicReference<>(connections.get(first));
  }

  List<MemberConnection> connections() {
    return connections;
  }

  Connectivity connectivity() {
    return connectivity;
  }

  /// Returns the current connection. Streams use it, and so do reads of a member's local state,
  /// which would go back in time if they alternated between members.
  MemberConnection current() {
    MemberConnection connection = current.get();
    if (balancesLoad && !connection.isAvailable()) {
      MemberConnection replacement = leastLoaded(connection);
      current.compareAndSet(connection, replacement);
      connection = replacement;
    }
    connection.resetBackoff();
    return connection;
  }

  /// Returns the connection for a call that has the same result on every member.
  MemberConnection any() {
    MemberConnection connection = current();
    return balancesLoad ? leastLoaded(connection) : connection;
  }

  /// Returns the available connection with the fewest outstanding calls, breaking ties at random.
  /// Unlike round robin, this avoids a member that hangs even before its calls time out.
  private MemberConnection leastLoaded(MemberConnection fallback) {
    List<MemberConnection> candidates = connections;
    int offset = ThreadLocalRandom.current().nextInt(candidates.size());
    MemberConnection best = fallback;
    int fewestCalls = Integer.MAX_VALUE;
    for (int i = 0; i < candidates.size(); i++) {
      MemberConnection candidate = candidates.get((offset + i) % candidates.size());
      int calls = candidate.outstandingCalls().get();
      if (calls < fewestCalls && candidate.isAvailable()) {
        best = candidate;
        fewestCalls = calls;
      }
    }
    return best;
  }

  /// Whether another member is known to be able to take over a call from `connection`.
  boolean hasAlternativeTo(MemberConnection connection) {
    return balancesLoad
        && connections.stream().anyMatch(other -> other != connection && other.isAvailable());
  }

  /// Avoids a member that has failed a call, until it passes a health check or no other is left.
  void failOver(MemberConnection failed) {
    if (failed.health() == Health.HEALTHY) {
      setHealth(failed, Health.UNHEALTHY);
    }
    List<MemberConnection> all = connections;
    current.compareAndSet(failed, all.get((all.indexOf(failed) + 1) % all.size()));
  }

  /// Records a response, which proves that the member is reachable and the configuration correct.
  void recordSuccess(MemberConnection connection) {
    if (!hasSucceeded) {
      hasSucceeded = true;
    }
    Health health = connection.health();
    if (health == Health.UNKNOWN || health == Health.UNREACHABLE) {
      setHealth(connection, Health.HEALTHY);
    }
  }

  boolean hasSucceeded() {
    return hasSucceeded;
  }

  void setHealth(MemberConnection connection, Health health) {
    connection.setHealth(health);
    connectivity.update();
  }

  private Connectivity.State nextState(Connectivity.State previous) {
    List<Health> members = connections.stream().map(MemberConnection::health).toList();
    if (closed) {
      return Connectivity.State.CLOSED;
    }
    if (members.contains(Health.HEALTHY) || members.contains(Health.UNHEALTHY)) {
      return Connectivity.State.CONNECTED;
    }
    return members.contains(Health.UNKNOWN) ? previous : Connectivity.State.DISCONNECTED;
  }

  /// Like [MemberConnection#statusOf], but does not blame the endpoint if the client has been
  /// closed.
  Status statusOf(MemberConnection connection, Throwable error) {
    Status status = connection.statusOf(error);
    return closed && status.getCode() == Status.Code.UNAVAILABLE
        ? Status.UNAVAILABLE.withDescription(RpcException.CLIENT_CLOSED)
        : status;
  }

  /// Whether to give up after the given number of consecutive TLS failures. If a call has ever
  /// succeeded, certificates are probably being rotated, so retrying is worthwhile. Otherwise each
  /// endpoint gets two attempts, because a member might accept the client's key type only on the
  /// second attempt (decision 14).
  boolean shouldFailFast(int tlsFailures) {
    return !hasSucceeded && tlsFailures >= 2 * connections.size();
  }

  /// Opens a connection that is not part of the pool. The caller must shut it down.
  MemberConnection connectUnpooled(Endpoint endpoint) {
    return connector.connect(endpoint);
  }

  /// Replaces the discovered endpoints. The configured ones always remain.
  void setDiscovered(Collection<Endpoint> endpoints) {
    update(() -> discovered = List.copyOf(endpoints));
  }

  /// Replaces the endpoints that stand for a configured one; see [Endpoint#perAddress].
  void setAddresses(Endpoint configured, List<Endpoint> addresses) {
    if (!addresses.equals(addressesOf(configured))) {
      update(() -> addressesOfConfigured.put(configured, addresses));
    }
  }

  private synchronized List<Endpoint> addressesOf(Endpoint configured) {
    return addressesOfConfigured.getOrDefault(configured, List.of());
  }

  /// Runs `change` under the lock, and adjusts the connections to it. Calls and streams on a
  /// connection that is removed continue until they end.
  private void update(Runnable change) {
    List<MemberConnection> removed = new ArrayList<>();
    synchronized (this) {
      if (closed) {
        return;
      }
      change.run();
      Set<Endpoint> wanted = new LinkedHashSet<>();
      addressesOfConfigured.values().forEach(wanted::addAll);
      wanted.addAll(discovered);
      List<MemberConnection> updated = new ArrayList<>();
      for (MemberConnection connection : connections) {
        (wanted.remove(connection.endpoint()) ? updated : removed).add(connection);
      }
      wanted.forEach(endpoint -> updated.add(connector.connect(endpoint)));
      connections = List.copyOf(updated);
      draining.removeIf(connection -> connection.channel().isTerminated());
      draining.addAll(removed);
    }
    for (MemberConnection connection : removed) {
      failOver(connection);
      connection.channel().shutdown();
    }
  }

  boolean isClosed() {
    return closed;
  }

  /// Starts to shut down the connections, and returns them.
  List<MemberConnection> close() {
    List<MemberConnection> open;
    synchronized (this) {
      closed = true;
      open = new ArrayList<>(draining);
      open.addAll(connections);
    }
    open.forEach(connection -> connection.channel().shutdownNow());
    connectivity.update();
    return open;
  }
}
