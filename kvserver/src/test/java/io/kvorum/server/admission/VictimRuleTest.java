package io.kvorum.server.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.admission.ConnectionAccount.ClientId;
import io.kvorum.server.admission.VictimRule.Claim;
import io.kvorum.server.admission.VictimRule.Holding;
import io.kvorum.server.admission.VictimRule.Need;
import io.kvorum.server.admission.VictimRule.Verdict;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Compares the rule with a model that groups nothing, and adds up all holdings for each question.
class VictimRuleTest {
  private static final long LIMIT = 100;
  private static final Function<ClientId, Object> TENANT = ClientId::tenant;
  private static final Function<ClientId, Object> CONNECTION = ClientId::connectionId;

  private final List<Holding<Integer>> holdings = new ArrayList<>();

  @Test
  void generatedHoldingsAndClaims_selected_matchTheModel() {
    int verdicts = 0;
    for (int seed = 0; seed < 5_000; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int maxBytes = random.nextInt(2, 40);
      holdings.clear();
      for (int i = random.nextInt(12); i > 0; i--) {
        holdings.add(
            new Holding<>(i, client(random), random.nextInt(1, maxBytes), random.nextInt(5) == 0));
      }
      List<Claim<Integer>> claims =
          IntStream.range(0, random.nextInt(1, 5))
              .mapToObj(i ->
                  new Claim<>(
                      i,
                      client(random),
                      random.nextInt(1, maxBytes),
                      random.nextInt(3) > 0
                          ? Need.STARVED
                          : List.of(Need.values()).get(random.nextInt(3)),
                      random.nextInt(3) > 0))
              .toList();

      Optional<Verdict<Integer>> verdict = new VictimRule(LIMIT).select(holdings, claims);

      assertThat(verdict).as("seed %d", seed).isEqualTo(expected(claims));
      verdicts += verdict.isPresent() ? 1 : 0;
    }
    assertThat(verdicts).isBetween(1_000, 4_000);
  }

  private static ClientId client(SplittableRandom random) {
    int connection = random.nextInt(10);
    String name = "tenant" + connection / 2;
    return new ClientId(
        connection < 4 ? new Tenant.Anonymous(name) : new Tenant.Authenticated(name), connection);
  }

  private Optional<Verdict<Integer>> expected(List<Claim<Integer>> claims) {
    return claims.stream()
        .sorted(
            Comparator.comparing((Claim<Integer> it) -> it.client().isAnonymous())
                .thenComparing(Claim::need)
                .thenComparingLong(it -> held(TENANT, it.client()) + it.bytes())
                .thenComparingLong(it -> held(CONNECTION, it.client()) + it.bytes()))
        .map(it -> new Verdict<>(it.item(), victims(it).stream().map(Holding::item).toList()))
        .filter(verdict -> !verdict.victims().isEmpty())
        .findFirst();
  }

  private List<Holding<Integer>> victims(Claim<Integer> claim) {
    ClientId claimant = claim.client();
    List<Holding<Integer>> anonymous = heaviestFirst(ClientId::isAnonymous);
    if (!claimant.isAnonymous() && claim.isWithinShare() && sum(anonymous) > LIMIT / 8) {
      return anonymous;
    }
    List<Holding<Integer>> kind = heaviestFirst(it -> it.isAnonymous() == claimant.isAnonymous());
    if (claim.need() != Need.STARVED) {
      return claim.need() == Need.ALLOCATED ? kind : List.of();
    }
    List<Holding<Integer>> own = heaviestFirst(it -> it.tenant().equals(claimant.tenant()));
    List<Holding<Integer>> heaviest = firstWorthEnding(claim.isWithinShare() ? kind : own, TENANT);
    boolean isOwn = heaviest.equals(own);
    List<Holding<Integer>> kept =
        new ArrayList<>(isOwn ? firstWorthEnding(own, CONNECTION) : heaviest);
    List<Holding<Integer>> taken = new ArrayList<>();
    while (sum(kept) > 2 * (held(isOwn ? CONNECTION : TENANT, claimant) + claim.bytes())) {
      taken.add(kept.removeFirst());
    }
    return taken.isEmpty() && claim.isWithinShare()
        ? holdings.stream().filter(it -> hasHadItsTurn(it, claimant)).toList().reversed()
        : taken;
  }

  private boolean hasHadItsTurn(Holding<Integer> holding, ClientId claimant) {
    if (holding.client().isAnonymous() != claimant.isAnonymous()) {
      return holding.isOverdue() && holding.client().isAnonymous();
    }
    List<Holding<Integer>> upToIt =
        holdings.subList(0, holdings.indexOf(holding) + 1).stream()
            .filter(it -> it.client().isAnonymous() == claimant.isAnonymous())
            .toList();
    return holding.isOverdue() && sum(upToIt) > LIMIT / 2;
  }

  private static List<Holding<Integer>> firstWorthEnding(
      List<Holding<Integer>> candidates, Function<ClientId, Object> owner) {
    return candidates.stream()
        .map(it -> ownedBy(candidates, owner, it.client()))
        .filter(owned -> owned.size() > 1 || sum(owned) > LIMIT / 4)
        .findFirst()
        .orElse(List.of());
  }

  /// Of two that hold the same, the one with the oldest holding is first.
  private List<Holding<Integer>> heaviestFirst(Predicate<ClientId> filter) {
    return holdings.stream()
        .filter(it -> filter.test(it.client()))
        .sorted(heavierOwner(TENANT).thenComparing(heavierOwner(CONNECTION)))
        .toList();
  }

  private Comparator<Holding<Integer>> heavierOwner(Function<ClientId, Object> owner) {
    return Comparator.comparingLong((Holding<Integer> it) -> -held(owner, it.client()))
        .thenComparingInt(it -> holdings.indexOf(ownedBy(holdings, owner, it.client()).getFirst()));
  }

  private long held(Function<ClientId, Object> owner, ClientId client) {
    return sum(ownedBy(holdings, owner, client));
  }

  private static List<Holding<Integer>> ownedBy(
      List<Holding<Integer>> all, Function<ClientId, Object> owner, ClientId client) {
    return all.stream().filter(it -> owner.apply(it.client()).equals(owner.apply(client))).toList();
  }

  private static long sum(List<Holding<Integer>> some) {
    return some.stream().mapToLong(Holding::bytes).sum();
  }
}
