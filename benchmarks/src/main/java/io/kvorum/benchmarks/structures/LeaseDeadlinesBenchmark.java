package io.kvorum.benchmarks.structures;

import io.kvorum.lease.Lease;
import io.kvorum.lease.LeaseDeadlines;
import io.kvorum.lease.LeaseGeneration;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.LeaseLimits;
import io.kvorum.lease.LeaseRegistry;
import io.kvorum.lease.RenewalResult;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/// Measures the leader's deadline tracking for 1,000,000 leases, which are either renewed three
/// times per TTL or left to expire and granted again. The simulated clock advances 20 microseconds
/// per lease.
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
@Fork(1)
public class LeaseDeadlinesBenchmark {
  private static final int LEASES = 1_000_000;
  private static final long STEP_NANOS = 20_000;
  private static final long ROUND_NANOS = LEASES * STEP_NANOS;
  private static final long ROUND_SECONDS = TimeUnit.NANOSECONDS.toSeconds(ROUND_NANOS);
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int LEASES_PER_TICK = 500;

  private static final int[] IDS = BenchmarkData.shuffled(LEASES);

  private static Lease lease(int position, long ttlSeconds, long grantIndex) {
    return Lease.create(
        new LeaseId(1L + IDS[position]), ttlSeconds, new LeaseGeneration(grantIndex));
  }

  /// Creates deadlines for leases granted one after another during the first round of simulated
  /// time.
  private static LeaseDeadlines createDeadlines(long ttlSeconds) {
    LeaseLimits limits = LeaseLimits.of(Duration.ofSeconds(1), Duration.ofSeconds(7));
    LeaseDeadlines deadlines = LeaseDeadlines.onPromotion(new LeaseRegistry(), limits, 0);
    for (int i = 0; i < LEASES; i++) {
      deadlines.onGranted(lease(i, ttlSeconds, i), i * STEP_NANOS);
    }
    return deadlines;
  }

  /// Leases that clients keep alive.
  @State(Scope.Thread)
  public static class RenewedLeases {
    private final LeaseDeadlines deadlines = createDeadlines(3 * ROUND_SECONDS);
    private long nowNanos = ROUND_NANOS;
    private long nextTickNanos;
    private int next;

    public RenewedLeases() {
      while (next < LEASES - 1) {
        var _ = renew();
      }
      nextTickNanos = nowNanos;
    }

    private RenewalResult renew() {
      nowNanos += STEP_NANOS;
      next = next == LEASES - 1 ? 0 : next + 1;
      return deadlines.renew(new LeaseId(1L + IDS[next]), nowNanos);
    }

    private void tickIfDue() {
      if (nowNanos < nextTickNanos) {
        return;
      }
      nextTickNanos = nowNanos + TICK_NANOS;
      if (!deadlines.pollExpired(nowNanos, LEASES_PER_TICK).isEmpty()
          || !deadlines.pollCheckpoints(nowNanos, LEASES_PER_TICK).isEmpty()) {
        throw new IllegalStateException("a lease was not renewed in time");
      }
    }
  }

  /// Renews one lease, including the amortized cost of the ticks, which occur twice per simulated
  /// second. The deadline heaps pick up extended deadlines on each tick.
  @Benchmark
  public RenewalResult renew(RenewedLeases leases) {
    RenewalResult renewalResult = leases.renew();
    if (!(renewalResult instanceof RenewalResult.Renewed)) {
      throw new IllegalStateException("not renewed: " + renewalResult);
    }
    leases.tickIfDue();
    return renewalResult;
  }

  /// Leases that are never renewed. Each is granted again after it expires.
  @State(Scope.Thread)
  public static class ExpiringLeases {
    private final LeaseDeadlines deadlines = createDeadlines(ROUND_SECONDS);
    private long nowNanos = ROUND_NANOS;
    private long grantIndex = LEASES;
  }

  /// Expires, revokes and regrants 500 leases at a time. Reports the time per lease.
  @Benchmark
  @OperationsPerInvocation(LEASES_PER_TICK)
  public long expire(ExpiringLeases leases) {
    leases.nowNanos += LEASES_PER_TICK * STEP_NANOS;
    List<Lease> expired = leases.deadlines.pollExpired(leases.nowNanos, LEASES_PER_TICK);
    if (expired.size() != LEASES_PER_TICK) {
      throw new IllegalStateException(expired.size() + " leases expired instead of a full batch");
    }
    for (Lease lease : expired) {
      leases.deadlines.onRevoked(lease.id());
      LeaseGeneration generation = new LeaseGeneration(leases.grantIndex++);
      leases.deadlines.onGranted(
          Lease.create(lease.id(), ROUND_SECONDS, generation), leases.nowNanos);
    }
    return leases.grantIndex;
  }
}
