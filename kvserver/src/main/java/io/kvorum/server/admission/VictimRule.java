package io.kvorum.server.admission;

import io.kvorum.server.admission.ConnectionAccount.ClientId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Decides who loses memory that a *claimant* needs (decision 13): **the heaviest holder.**
///
/// ```
/// anonymous clients before users ──▶ the heaviest tenant ──▶ its heaviest connection
/// ```
///
/// An anonymous claimant never takes from a user. A user takes from anonymous clients only while
/// they hold more than their reserve.
///
/// A claimant that has already allocated its memory takes from them [in that order][#inOrder]. One
/// that can wait takes only the [#excess] over twice its own usage, so that clients with equal
/// demands never end each other.
final class VictimRule {
  /// 1/n of a limit is the reserve of anonymous clients. A much smaller one would let busy users
  /// lock out health checks and `Authenticate`, and a much larger one would let clients without
  /// credentials crowd out the users.
  private static final int ANONYMOUS_RESERVE_DIVISOR = 8;

  /// Memory that can be taken back as a whole, by closing a connection or ending a call.
  interface Holding {
    ClientId client();

    long bytes();
  }

  /// A tenant or a connection.
  private record Holder<H extends Holding>(List<H> holdings, long bytes) {
    ClientId client() {
      return holdings.getFirst().client();
    }
  }

  private final long limitBytes;

  VictimRule(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  long anonymousReserveBytes() {
    return limitBytes / ANONYMOUS_RESERVE_DIVISOR;
  }

  /// Returns whether a message is too large to wait among the others, or to be left to its holder.
  boolean isHuge(long bytes) {
    return bytes > limitBytes / 4;
  }

  /// Returns the holdings that a claimant can take, in the order in which it takes them. Those of
  /// one connection keep their order.
  <H extends Holding> List<H> inOrder(Collection<H> holdings, ClientId claimant) {
    return tenants(holdings, claimant).stream()
        .flatMap(tenant -> heaviestConnectionFirst(tenant).stream())
        .toList();
  }

  /// Returns whether a claimant is a user that takes from anonymous clients.
  boolean outranks(Collection<? extends Holding> holdings, ClientId claimant) {
    return !claimant.isAnonymous()
        && holdings.stream().filter(it -> it.client().isAnonymous()).mapToLong(Holding::bytes).sum()
            > anonymousReserveBytes();
  }

  /// Returns what the heaviest holder must lose to have at most twice as much as the claimant.
  /// Tenants are compared, or their connections if the heaviest tenant is the claimant's own.
  ///
  /// @param tenantBytes what the claimant's tenant would hold with its claim
  /// @param connectionBytes the same for its connection
  <H extends Holding> List<H> excess(
      Collection<H> holdings, ClientId claimant, long tenantBytes, long connectionBytes) {
    List<Holder<H>> tenants = worthEnding(tenants(holdings, claimant));
    if (tenants.isEmpty()) {
      return List.of();
    }
    Holder<H> tenant = tenants.getFirst();
    if (!tenant.client().tenant().equals(claimant.tenant())) {
      return beyond(2 * tenantBytes, tenant);
    }
    List<Holder<H>> connections =
        worthEnding(heaviestFirst(tenant.holdings(), VictimRule::connectionName));
    return connections.isEmpty() ? List.of() : beyond(2 * connectionBytes, connections.getFirst());
  }

  /// Leaves out the holders of one ordinary message, whose clients would only ask for it again.
  private <H extends Holding> List<Holder<H>> worthEnding(List<Holder<H>> holders) {
    return holders.stream().filter(it -> it.holdings().size() > 1 || isHuge(it.bytes())).toList();
  }

  private static <H extends Holding> List<H> beyond(long allowedBytes, Holder<H> holder) {
    List<H> holdings = heaviestConnectionFirst(holder);
    int count = 0;
    for (long remaining = holder.bytes(); remaining > allowedBytes; count++) {
      remaining -= holdings.get(count).bytes();
    }
    return holdings.subList(0, count);
  }

  private <H extends Holding> List<Holder<H>> tenants(Collection<H> holdings, ClientId claimant) {
    boolean isAnonymous = claimant.isAnonymous() || outranks(holdings, claimant);
    return heaviestFirst(
        holdings.stream().filter(it -> it.client().isAnonymous() == isAnonymous).toList(),
        ClientId::tenantName);
  }

  private static <H extends Holding> List<H> heaviestConnectionFirst(Holder<H> holder) {
    return heaviestFirst(holder.holdings(), VictimRule::connectionName).stream()
        .flatMap(connection -> connection.holdings().stream())
        .toList();
  }

  private static String connectionName(ClientId client) {
    return Long.toString(client.connectionId());
  }

  private static <H extends Holding> List<Holder<H>> heaviestFirst(
      List<H> holdings, Function<ClientId, String> owner) {
    Map<String, List<H>> byOwner = new LinkedHashMap<>();
    for (H holding : holdings) {
      byOwner.computeIfAbsent(owner.apply(holding.client()), key -> new ArrayList<>()).add(holding);
    }
    return byOwner.values().stream()
        .map(held -> new Holder<>(held, held.stream().mapToLong(Holding::bytes).sum()))
        .sorted(Comparator.comparingLong(holder -> -holder.bytes()))
        .toList();
  }
}
