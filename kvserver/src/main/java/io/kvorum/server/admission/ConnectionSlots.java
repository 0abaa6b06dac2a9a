package io.kvorum.server.admission;

import static java.util.stream.Collectors.groupingBy;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/// Decides who keeps a connection once a member has as many as it can hold (decision 13).
///
/// **The problem.** Refusing every new connection would let one client lock out all others,
/// including operators. Closing an old one to make room is no better if its client reconnects and
/// displaces the next, because then no connection lasts.
///
/// **The idea.** A connection that has a regular slot is *established*, and is displaced in only
/// two cases, neither of which can be reversed by reconnecting:
///
/// * It is anonymous, and the newcomer is authenticated.
/// * Its tenant has more than twice as many connections as the newcomer's would have, and both are
///   anonymous or both authenticated.
///
/// Whether a newcomer is a probe, an operator, or an authenticated client shows only in its first
/// requests. A newcomer without a regular slot is therefore kept in a small *reserve*, where it can
/// check the member's health and authenticate, but not use keys. The reserve admits every newcomer,
/// and drops another of its connections if necessary.
///
/// **An example.** A limit of 100 gives 94 regular slots and a reserve of 6. Address A has taken
/// all 94 when B starts to connect. Each of B's connections displaces one of A's, until B has 31
/// and A has 63. From then on, neither can displace the other.
///
/// Not thread-safe.
final class ConnectionSlots {
  /// How long the gRPC connections from an address that was turned away get no response. A gRPC
  /// client reconnects at once after losing a connection, and backs off only if it cannot make one.
  /// A much longer time would keep the client out after slots have become free.
  static final Duration BACKOFF = Duration.ofSeconds(10);

  /// 1/n of the connection limit is the reserve, within the following bounds. In a much smaller
  /// reserve, newcomers would displace each other before they could authenticate. A much larger one
  /// would waste regular slots.
  private static final int RESERVE_DIVISOR = 16;

  private static final int MIN_RESERVE = 2;
  private static final int MAX_RESERVE = 256;

  private final int capacity;
  private final int reserveCapacity;
  private final Map<Tenant, Set<ConnectionAccount>> established = new HashMap<>();
  private final Map<String, Integer> establishedByAddress = new HashMap<>();
  private final Set<ConnectionAccount> reserve = new LinkedHashSet<>();
  private final SequencedMap<String, Long> refusedNanos = new LinkedHashMap<>(); // by address
  private int establishedCount;

  /// @param maxConnections includes the reserve
  ConnectionSlots(int maxConnections) {
    this.reserveCapacity =
        Math.min(
            maxConnections - 1,
            Math.clamp(maxConnections / RESERVE_DIVISOR, MIN_RESERVE, MAX_RESERVE));
    this.capacity = maxConnections - reserveCapacity;
  }

  int count() {
    return establishedCount + reserve.size();
  }

  /// Establishes a connection if possible, and otherwise keeps it in the reserve. Returns the
  /// connection that must be closed to make room for it.
  Optional<ConnectionAccount> admit(ConnectionAccount connection) {
    boolean isFull = establishedCount >= capacity;
    Optional<ConnectionAccount> victim =
        isFull ? findVictim(connection.client().tenant()) : Optional.empty();
    if (!isFull || victim.isPresent()) {
      reserve.remove(connection);
      establish(connection);
      return victim;
    }
    reserve.add(connection);
    return reserve.size() > reserveCapacity
        ? Optional.of(findReserveVictim(connection))
        : Optional.empty();
  }

  /// Gives a connection a slot, regardless of the limit.
  void establish(ConnectionAccount connection) {
    established
        .computeIfAbsent(connection.client().tenant(), tenant -> new LinkedHashSet<>())
        .add(connection);
    establishedByAddress.merge(connection.activity().host(), 1, Integer::sum);
    establishedCount++;
    connection.setEstablished();
  }

  /// Frees the slot of a connection, before it closes or changes its tenant.
  void remove(ConnectionAccount connection) {
    if (!reserve.remove(connection)) {
      established.computeIfPresent(
          connection.client().tenant(),
          (tenant, all) -> all.remove(connection) && all.isEmpty() ? null : all);
      establishedByAddress.computeIfPresent(
          connection.activity().host(), (address, count) -> count == 1 ? null : count - 1);
      establishedCount--;
    }
  }

  /// Returns the established connection that a new connection of `newcomer` may displace, if any.
  private Optional<ConnectionAccount> findVictim(Tenant newcomer) {
    boolean isAnonymous = newcomer instanceof Tenant.Anonymous;
    int projectedCount = established.getOrDefault(newcomer, Set.of()).size() + 1;
    return (isAnonymous ? Optional.<Set<ConnectionAccount>>empty() : findLargest(true))
        .or(() -> findLargest(isAnonymous).filter(all -> all.size() > 2 * projectedCount))
        .map(ConnectionSlots::leastActive);
  }

  /// Returns the connections of the anonymous or the authenticated tenant that has the most.
  private Optional<Set<ConnectionAccount>> findLargest(boolean isAnonymous) {
    return established.entrySet().stream()
        .filter(entry -> entry.getKey() instanceof Tenant.Anonymous == isAnonymous)
        .map(Map.Entry::getValue)
        .max(Comparator.comparingInt(Set::size));
  }

  /// Returns the connection to drop from an overfull reserve. It comes from one of the addresses
  /// with the most connections there, so that a flood from one address displaces only itself. The
  /// newcomer is spared, because it has had no time to make a call.
  private ConnectionAccount findReserveVictim(ConnectionAccount newcomer) {
    if (reserveCapacity == 0) {
      return newcomer;
    }
    var byAddress =
        reserve.stream()
            .filter(it -> !it.equals(newcomer))
            .collect(groupingBy(it -> it.activity().host()))
            .values();
    int most = byAddress.stream().mapToInt(Collection::size).max().orElseThrow();
    return leastActive(
        byAddress.stream().filter(all -> all.size() == most).flatMap(Collection::stream).toList());
  }

  private static ConnectionAccount leastActive(Collection<ConnectionAccount> connections) {
    return Collections.min(
        connections, Comparator.comparingLong(ConnectionAccount::retentionPriority));
  }

  /// Starts the [#BACKOFF] of a connection's address.
  void onRefused(ConnectionAccount connection, long nowNanos) {
    refusedNanos.putLast(connection.activity().host(), nowNanos);
    if (refusedNanos.size() > capacity) {
      refusedNanos.pollFirstEntry();
    }
  }

  /// Returns whether a connection in the reserve should be left unanswered. An address that also
  /// has established connections is exempt, because other clients and operators can share it.
  boolean mustBackOff(ConnectionAccount connection, long nowNanos) {
    String address = connection.activity().host();
    Long lastNanos = refusedNanos.get(address);
    return lastNanos != null
        && nowNanos - lastNanos < BACKOFF.toNanos()
        && !establishedByAddress.containsKey(address);
  }
}
