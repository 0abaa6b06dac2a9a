package io.kvorum.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class LeaseDeadlinesTest {
  private static final LeaseId LEASE_7 = new LeaseId(7);
  private static final LeaseId LEASE_9 = new LeaseId(-9);
  private static final LeaseLimits LIMITS =
      new LeaseLimits(
          Duration.ofSeconds(1),
          3,
          Duration.ofSeconds(7),
          Duration.ofSeconds(2),
          Duration.ofMinutes(5));

  private final LeaseRegistry leaseRegistry = new LeaseRegistry();
  private final LeaseDeadlines deadlines =
      LeaseDeadlines.onPromotion(leaseRegistry, LIMITS, atSecond(0));

  @Test
  void renewedLease_oldDeadlinePasses_expiresAtTheNewOne() {
    GrantedLease lease = grant(LEASE_7, 10, atSecond(0));

    assertThat(deadlines.renew(LEASE_7, atSecond(9))).isEqualTo(new RenewalResult.Renewed(lease));

    assertThat(deadlines.pollExpired(atSecond(18), 500)).isEmpty();
    assertThat(deadlines.pollExpired(atSecond(19), 500)).containsExactly(lease);
  }

  @Test
  void grantedLease_expiresAtDeadlineAndNotBefore() {
    GrantedLease lease = grant(LEASE_7, 10, atSecond(3));

    List<GrantedLease> justBefore = deadlines.pollExpired(atSecond(13) - 1, 500);

    assertThat(justBefore).isEmpty();
    assertThat(deadlines.pollExpired(atSecond(13), 500)).containsExactly(lease);
  }

  @Test
  void expiredLease_renewed_isRejected() {
    grant(LEASE_7, 10, atSecond(0));

    assertThat(deadlines.renew(LEASE_7, atSecond(10))).isEqualTo(new RenewalResult.Expired());
    assertThat(deadlines.pollExpired(atSecond(10), 500)).hasSize(1);
    assertThat(deadlines.renew(LEASE_7, atSecond(11))).isEqualTo(new RenewalResult.Expired());
  }

  @Test
  void expiredLease_notRevokedWithinRetryInterval_isReturnedAgain() {
    GrantedLease lease = grant(LEASE_7, 10, atSecond(0));
    deadlines.pollExpired(atSecond(10), 500);

    assertThat(deadlines.pollExpired(atSecond(16), 500)).isEmpty();
    assertThat(deadlines.pollExpired(atSecond(17), 500)).containsExactly(lease);
  }

  @Test
  void revokedAndRegranted_oldDeadlinePasses_newLeaseSurvives() {
    grant(LEASE_7, 10, atSecond(0));
    leaseRegistry.revoke(LEASE_7);
    deadlines.onRevoked(LEASE_7);
    grant(LEASE_7, 20, atSecond(5));

    assertThat(deadlines.pollExpired(atSecond(24), 500)).isEmpty();
    assertThat(deadlines.pollExpired(atSecond(25), 500)).hasSize(1);
  }

  @Test
  void moreExpiredThanLimit_polled_earliestFirstAndRestLater() {
    grant(LEASE_7, 10, atSecond(0));
    grant(LEASE_9, 5, atSecond(0));

    List<GrantedLease> first = deadlines.pollExpired(atSecond(30), 1);

    assertThat(first).extracting(GrantedLease::id).containsExactly(LEASE_9);
    assertThat(deadlines.pollExpired(atSecond(30), 1))
        .extracting(GrantedLease::id)
        .containsExactly(LEASE_7);
  }

  @Test
  void remaining_betweenSeconds_isRoundedDown() {
    grant(LEASE_7, 10, atSecond(0));

    assertThat(deadlines.remainingSeconds(LEASE_7, 1)).isEqualTo(OptionalLong.of(9));
    assertThat(deadlines.remainingSeconds(LEASE_7, atSecond(99))).isEqualTo(OptionalLong.of(0));
    assertThat(deadlines.remainingSeconds(LEASE_9, 1)).isEmpty();
  }

  @Test
  void maxTtl_granted_doesNotOverflow() {
    grant(LEASE_7, GrantedLease.MAX_TTL_SECONDS, Long.MAX_VALUE / 2);

    assertThat(deadlines.pollExpired(Long.MAX_VALUE - 1, 500)).isEmpty();
    assertThat(deadlines.renew(LEASE_9, 1)).isEqualTo(new RenewalResult.NotFound());
  }

  @Test
  void leaseNeverRenewed_everyTenthOfItsTtl_remainingTtlIsProposed() {
    GrantedLease lease = grant(LEASE_7, 100, atSecond(0));

    assertThat(deadlines.pollCheckpoints(atSecond(9), 500)).isEmpty();
    assertThat(deadlines.pollCheckpoints(atSecond(10), 500))
        .containsExactly(new RemainingTtl(LEASE_7, lease.generation(), 90_000));
    assertThat(deadlines.pollCheckpoints(atSecond(19), 500)).isEmpty();
    assertThat(deadlines.pollCheckpoints(atSecond(20), 500))
        .containsExactly(new RemainingTtl(LEASE_7, lease.generation(), 80_000));
  }

  @Test
  void renewedLease_halfItsTtlWithoutRenewal_remainingTtlIsProposed() {
    grant(LEASE_7, 100, atSecond(0));
    deadlines.renew(LEASE_7, atSecond(5));

    assertThat(deadlines.pollCheckpoints(atSecond(54), 500)).isEmpty();
    assertThat(deadlines.pollCheckpoints(atSecond(55), 500))
        .extracting(RemainingTtl::remainingMillis)
        .containsExactly(50_000L);
  }

  @Test
  void remainingTtlProposed_renewal_mustClearItFirst() {
    GrantedLease lease = grant(LEASE_7, 100, atSecond(0));
    deadlines.pollCheckpoints(atSecond(10), 500);

    assertThat(deadlines.renew(LEASE_7, atSecond(11)))
        .isEqualTo(new RenewalResult.ClearRequired(lease));
    assertThat(deadlines.renew(LEASE_7, atSecond(12)))
        .isEqualTo(new RenewalResult.ClearPending(lease));
    deadlines.onCheckpointCleared(LEASE_7);
    assertThat(deadlines.renew(LEASE_7, atSecond(13))).isEqualTo(new RenewalResult.Renewed(lease));
  }

  @Test
  void indeterminateClear_appliedAfterNextRemainingTtl_isIgnored() {
    GrantedLease lease = grant(LEASE_7, 100, atSecond(0));
    deadlines.pollCheckpoints(atSecond(10), 500);
    deadlines.renew(LEASE_7, atSecond(11));
    deadlines.onClearFailed(LEASE_7);
    deadlines.pollCheckpoints(atSecond(61), 500);

    deadlines.onCheckpointCleared(LEASE_7);

    assertThat(deadlines.renew(LEASE_7, atSecond(62)))
        .isEqualTo(new RenewalResult.ClearRequired(lease));
  }

  @Test
  void renewalWaitsForItsClear_remainingTtlDue_isNotProposed() {
    grant(LEASE_7, 100, atSecond(0));
    deadlines.pollCheckpoints(atSecond(10), 500);
    deadlines.renew(LEASE_7, atSecond(11));

    assertThat(deadlines.pollCheckpoints(atSecond(80), 500)).isEmpty();
  }

  @Test
  void promotion_remainingTtlCheckpointed_resumesFromItWithGrace() {
    grant(LEASE_7, 100, atSecond(0));
    grant(LEASE_9, 100, atSecond(0));
    leaseRegistry.setRemainingTtl(LEASE_7, new LeaseGeneration(107), 40_000);

    LeaseDeadlines next = LeaseDeadlines.onPromotion(leaseRegistry, LIMITS, atSecond(1_000));

    assertThat(next.remainingSeconds(LEASE_7, atSecond(1_000))).isEqualTo(OptionalLong.of(41));
    assertThat(next.remainingSeconds(LEASE_9, atSecond(1_000))).isEqualTo(OptionalLong.of(101));
    assertThat(next.renew(LEASE_7, atSecond(1_001)))
        .isInstanceOf(RenewalResult.ClearRequired.class);
    assertThat(next.renew(LEASE_9, atSecond(1_001))).isInstanceOf(RenewalResult.Renewed.class);
  }

  @Test
  void manyLeases_promoted_expiryIsRateLimitedAndNeverEarly() {
    for (int i = 1; i <= 10; i++) {
      grant(new LeaseId(i), 10, atSecond(0));
    }

    LeaseDeadlines next = LeaseDeadlines.onPromotion(leaseRegistry, LIMITS, atSecond(0));

    List<Integer> expiredPerSecond = new ArrayList<>();
    for (int second = 10; second <= 14; second++) {
      expiredPerSecond.add(next.pollExpired(atSecond(second), 500).size());
    }
    assertThat(expiredPerSecond).containsExactly(0, 3, 3, 3, 1);
  }

  @Test
  void remainingTtlOfAnotherGeneration_isIgnored() {
    grant(LEASE_7, 100, atSecond(0));

    Optional<GrantedLease> changed =
        leaseRegistry.setRemainingTtl(LEASE_7, new LeaseGeneration(106), 40_000);

    assertThat(changed).isEmpty();
    assertThat(leaseRegistry.find(LEASE_7).orElseThrow().hasCheckpoint()).isFalse();
  }

  private GrantedLease grant(LeaseId id, long ttlSeconds, long nowNanos) {
    GrantedLease lease = GrantedLease.create(id, ttlSeconds, new LeaseGeneration(100 + id.value()));
    leaseRegistry.grant(lease);
    deadlines.onGranted(lease, nowNanos);
    return lease;
  }

  private static long atSecond(long second) {
    return second * 1_000_000_000L;
  }
}
