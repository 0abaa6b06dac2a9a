package io.kvorum.server.admission;

import io.kvorum.server.admission.ConnectionAccount.ClientId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Decides whose upload or connection is ended, when a *claimant* needs its memory (decision 13).
/// [#select] is a pure function, and the answer is **the heaviest holder:**
///
/// ```
/// anonymous clients before users ──▶ the heaviest tenant ──▶ its heaviest connection
/// ```
///
/// An anonymous claimant never takes from a user. A user takes from anonymous clients whenever they
/// hold more than their reserve. Among its own kind, what a claimant takes depends on its [Need]:
///
/// | Need | It takes |
/// |---|---|
/// | `ALLOCATED` | Anything, in that order. |
/// | `STARVED` | What the heaviest holder has beyond twice as much as the claimant would have, so that clients with equal demands never end each other. If there is none, the overdue holdings. |
/// | `WAITING` | Nothing. |
final class VictimRule {
  /// 1/n of a limit is the reserve of anonymous clients. A much smaller one would let busy users
  /// lock out health checks and `Authenticate`, and a much larger one would let clients without
  /// credentials crowd out the users.
  private static final int ANONYMOUS_RESERVE_DIVISOR = 8;

  /// Memory that can be taken back as a whole, by closing a connection or ending an upload.
  ///
  /// @param isOverdue whether it has been held for so long that others should have a turn
  record Holding<T>(T item, ClientId client, long bytes, boolean isOverdue) {}

  /// In the order of precedence.
  enum Need {
    /// The claimant already uses the memory.
    ALLOCATED,
    /// It has waited for a long time.
    STARVED,
    WAITING
  }

  /// @param isWithinShare false if only its own tenant can make room for it
  record Claim<T>(T item, ClientId client, long bytes, Need need, boolean isWithinShare) {}

  /// A claim, and what it can take. The caller ends these in order, until there is enough room.
  record Verdict<T>(T claimant, List<T> victims) {}

  private final long limitBytes;

  VictimRule(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  long anonymousReserveBytes() {
    return limitBytes / ANONYMOUS_RESERVE_DIVISOR;
  }

  /// Returns whether an upload is too large to wait among the others, or to be left to its holder.
  boolean isHuge(long bytes) {
    return bytes > limitBytes / 4;
  }

  /// Returns the first claim that can take anything. Users come first, then the greater need, and
  /// then the claims whose tenant and connection would hold the least.
  ///
  /// @param holdings oldest first
  <T> Optional<Verdict<T>> select(List<Holding<T>> holdings, List<Claim<T>> claims) {
    Holders<T> holders = new Holders<>(holdings);
    Comparator<Claim<T>> precedence =
        Comparator.comparing((Claim<T> claim) -> claim.client().isAnonymous())
            .thenComparing(Claim::need)
            .thenComparingLong(holders::tenantBytesWith)
            .thenComparingLong(holders::connectionBytesWith);
    for (Claim<T> claim : claims.stream().sorted(precedence).toList()) {
      List<Holding<T>> victims = holders.victimsOf(claim);
      if (!victims.isEmpty()) {
        return Optional.of(
            new Verdict<>(claim.item(), victims.stream().map(Holding::item).toList()));
      }
    }
    return Optional.empty();
  }

  /// A tenant or a connection.
  ///
  /// @param holdings in the order in which they are taken
  private record Holder<T>(List<Holding<T>> holdings, long bytes) {
    ClientId client() {
      return holdings.getFirst().client();
    }

    /// Returns what it must lose to have at most `allowedBytes`.
    List<Holding<T>> beyond(long allowedBytes) {
      int count = 0;
      for (long remaining = bytes; remaining > allowedBytes; count++) {
        remaining -= holdings.get(count).bytes();
      }
      return holdings.subList(0, count);
    }
  }

  /// The anonymous clients, or the users.
  ///
  /// @param holdings in the order in which they are taken
  /// @param heaviest the heaviest tenant that is worth ending
  /// @param overdue what a starved claimant of this kind can take from those that hold no more than
  ///   it would
  private record Rank<T>(
      List<Holding<T>> holdings,
      long bytes,
      Optional<Holder<T>> heaviest,
      List<Holding<T>> overdue) {}

  /// The holdings, grouped once, so that each of thousands of claims takes constant time unless it
  /// has victims.
  private final class Holders<T> {
    private final Map<String, Holder<T>> tenants = new HashMap<>();
    private final Map<String, Holder<T>> heaviestConnections = new HashMap<>(); // by tenant
    private final Map<Long, Long> connectionBytes = new HashMap<>();
    private final Rank<T> anonymous;
    private final Rank<T> users;

    Holders(List<Holding<T>> holdings) {
      anonymous = rank(holdings, true);
      users = rank(holdings, false);
    }

    private Rank<T> rank(List<Holding<T>> all, boolean isAnonymous) {
      List<Holding<T>> own =
          all.stream().filter(it -> it.client().isAnonymous() == isAnonymous).toList();
      List<Holder<T>> ranked = new ArrayList<>();
      for (Holder<T> tenant : heaviestFirst(own, ClientId::tenantName)) {
        String name = tenant.client().tenantName();
        List<Holder<T>> connections =
            heaviestFirst(tenant.holdings(), client -> Long.toString(client.connectionId()));
        connections.forEach(it -> connectionBytes.put(it.client().connectionId(), it.bytes()));
        heaviestWorthEnding(connections).ifPresent(it -> heaviestConnections.put(name, it));
        ranked.add(new Holder<>(holdingsOf(connections), tenant.bytes()));
        tenants.put(name, ranked.getLast());
      }
      return new Rank<>(
          holdingsOf(ranked), sum(own), heaviestWorthEnding(ranked), overdue(all, isAnonymous));
    }

    /// Leaves out the holders of one ordinary upload, whose clients would only send it again.
    private Optional<Holder<T>> heaviestWorthEnding(List<Holder<T>> holders) {
      return holders.stream()
          .filter(it -> it.holdings().size() > 1 || isHuge(it.bytes()))
          .findFirst();
    }

    /// Newest first. The oldest of the claimant's kind, up to half of the limit, are exempt, so
    /// that some uploads finish even on the slowest link.
    private List<Holding<T>> overdue(List<Holding<T>> all, boolean isAnonymous) {
      List<Holding<T>> overdue = new ArrayList<>();
      long olderBytes = 0;
      for (Holding<T> holding : all) {
        boolean isSameKind = holding.client().isAnonymous() == isAnonymous;
        olderBytes += isSameKind ? holding.bytes() : 0;
        if (holding.isOverdue() && (isSameKind ? olderBytes > limitBytes / 2 : !isAnonymous)) {
          overdue.add(holding);
        }
      }
      return overdue.reversed();
    }

    long tenantBytesWith(Claim<T> claim) {
      Holder<T> tenant = tenants.get(claim.client().tenantName());
      return claim.bytes() + (tenant == null ? 0 : tenant.bytes());
    }

    long connectionBytesWith(Claim<T> claim) {
      return claim.bytes() + connectionBytes.getOrDefault(claim.client().connectionId(), 0L);
    }

    List<Holding<T>> victimsOf(Claim<T> claim) {
      boolean isUser = !claim.client().isAnonymous();
      if (isUser && claim.isWithinShare() && anonymous.bytes() > anonymousReserveBytes()) {
        return anonymous.holdings();
      }
      Rank<T> own = isUser ? users : anonymous;
      return switch (claim.need()) {
        case ALLOCATED -> own.holdings();
        case STARVED -> {
          List<Holding<T>> excess = excess(claim, own);
          yield excess.isEmpty() && claim.isWithinShare() ? own.overdue() : excess;
        }
        case WAITING -> List.of();
      };
    }

    /// Compares tenants, or connections if the tenant to take from is the claimant's own.
    private List<Holding<T>> excess(Claim<T> claim, Rank<T> rank) {
      String tenant = claim.client().tenantName();
      Optional<Holder<T>> other =
          rank.heaviest()
              .filter(it -> claim.isWithinShare() && !it.client().tenantName().equals(tenant));
      if (other.isPresent()) {
        return other.get().beyond(2 * tenantBytesWith(claim));
      }
      Holder<T> connection = heaviestConnections.get(tenant);
      return connection == null ? List.of() : connection.beyond(2 * connectionBytesWith(claim));
    }
  }

  private static <T> List<Holder<T>> heaviestFirst(
      List<Holding<T>> holdings, Function<ClientId, String> owner) {
    Map<String, List<Holding<T>>> byOwner = new LinkedHashMap<>();
    for (Holding<T> holding : holdings) {
      byOwner.computeIfAbsent(owner.apply(holding.client()), key -> new ArrayList<>()).add(holding);
    }
    return byOwner.values().stream()
        .map(held -> new Holder<>(held, sum(held)))
        .sorted(Comparator.comparingLong(holder -> -holder.bytes()))
        .toList();
  }

  private static <T> List<Holding<T>> holdingsOf(List<Holder<T>> holders) {
    return holders.stream().flatMap(holder -> holder.holdings().stream()).toList();
  }

  private static <T> long sum(List<Holding<T>> holdings) {
    return holdings.stream().mapToLong(Holding::bytes).sum();
  }
}
