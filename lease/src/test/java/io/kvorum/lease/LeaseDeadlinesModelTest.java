package io.kvorum.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Compares random grants, renewals, revocations and expiries with a plain map of deadlines.
class LeaseDeadlinesModelTest {
  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final int IDS = 24;
  private static final LeaseLimits LIMITS =
      LeaseLimits.of(Duration.ofSeconds(1), Duration.ofSeconds(7));

  @Test
  void randomHistory_everyStep_matchesModel() {
    for (long seed = 1; seed <= 300; seed++) {
      new History(seed).run(400);
    }
  }

  private static final class History {
    private final long seed;
    private final Random random;
    private final LeaseRegistry leaseRegistry = new LeaseRegistry();
    private final NavigableMap<LeaseId, Long> model = new TreeMap<>();
    private LeaseDeadlines deadlines;
    private long nowNanos;
    private long nextGeneration = 17;

    History(long seed) {
      this.seed = seed;
      this.random = new Random(seed);
      this.deadlines = LeaseDeadlines.onPromotion(leaseRegistry, LIMITS, nowNanos);
    }

    void run(int steps) {
      for (int step = 0; step < steps; step++) {
        nowNanos += random.nextLong(NANOS_PER_SECOND);
        LeaseId id = new LeaseId(1 + random.nextInt(IDS));
        switch (random.nextInt(8)) {
          case 0, 1 -> grant(id);
          case 2, 3, 4 -> renew(id);
          case 5 -> revoke(id);
          case 6 -> expire();
          case 7 -> checkPromotion();
          default -> throw new AssertionError();
        }
        assertMatchesModel();
      }
    }

    private void grant(LeaseId id) {
      if (leaseRegistry.contains(id)) {
        return;
      }
      long ttlSeconds = random.nextLong(1, 21);
      GrantedLease lease =
          GrantedLease.create(id, ttlSeconds, new LeaseGeneration(nextGeneration++));
      leaseRegistry.grant(lease);
      deadlines.onGranted(lease, nowNanos);
      model.put(id, nowNanos + ttlSeconds * NANOS_PER_SECOND);
    }

    private void renew(LeaseId id) {
      RenewalResult renewalResult = deadlines.renew(id, nowNanos);
      Long deadline = model.get(id);
      if (deadline == null) {
        assertThat(renewalResult).as("seed %d", seed).isEqualTo(new RenewalResult.NotFound());
      } else if (deadline <= nowNanos) {
        assertThat(renewalResult).as("seed %d", seed).isEqualTo(new RenewalResult.Expired());
      } else {
        assertThat(renewalResult).as("seed %d", seed).isInstanceOf(RenewalResult.Renewed.class);
        long ttlSeconds = leaseRegistry.find(id).orElseThrow().ttlSeconds();
        model.put(id, nowNanos + ttlSeconds * NANOS_PER_SECOND);
      }
    }

    private void revoke(LeaseId id) {
      leaseRegistry.revoke(id);
      deadlines.onRevoked(id);
      model.remove(id);
    }

    private void expire() {
      List<LeaseId> expected = new ArrayList<>();
      model.forEach((id, deadline) -> {
        if (deadline <= nowNanos) {
          expected.add(id);
        }
      });
      List<LeaseId> expired =
          deadlines.pollExpired(nowNanos, IDS).stream().map(GrantedLease::id).toList();
      assertThat(expired).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(expected);
      expected.forEach(this::revoke);
    }

    private void checkPromotion() {
      if (random.nextInt(10) > 0) {
        return;
      }
      deadlines = LeaseDeadlines.onPromotion(leaseRegistry, LIMITS, nowNanos);
      for (GrantedLease lease : leaseRegistry.all()) {
        model.put(lease.id(), nowNanos + (lease.ttlSeconds() + 1) * NANOS_PER_SECOND);
      }
    }

    private void assertMatchesModel() {
      for (long id = 1; id <= IDS; id++) {
        LeaseId lease = new LeaseId(id);
        Long deadline = model.get(lease);
        if (deadline == null) {
          assertThat(deadlines.remainingSeconds(lease, nowNanos)).isEmpty();
        } else {
          assertThat(deadlines.remainingSeconds(lease, nowNanos))
              .as("seed %d", seed)
              .hasValue(Math.max(0, deadline - nowNanos) / NANOS_PER_SECOND);
        }
      }
    }
  }
}
