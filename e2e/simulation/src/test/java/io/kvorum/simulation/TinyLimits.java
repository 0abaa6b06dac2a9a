package io.kvorum.simulation;

import io.kvorum.mvcc.StoreOptions;
import io.kvorum.mvcc.watch.WatchLimits;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.node.RaftNodeOptions;
import io.kvorum.replica.apply.ApplyLimits;
import io.kvorum.replica.lease.LessorLimits;
import io.kvorum.server.ServerHooks;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.standby.StandbyLimits;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/// Picks a member's limits at random, mostly far below the defaults, so that rare paths are common.
/// Members differ in all limits that do not affect the replicated state.
final class TinyLimits implements ServerHooks {
  private static final int MIN_EXPIRIES_PER_SECOND = 10;

  private final Scheduler scheduler = Scheduler.current();
  private final int blockKeys = pick(4, 256);
  private final boolean hasUndoWindows = scheduler.chance(0.7);

  private int pick(int min, int max) {
    return (int) scheduler.logUniform(min, max);
  }

  /// Returns whether any member keeps compacted history.
  boolean hasUndoWindows() {
    return hasUndoWindows;
  }

  /// Returns the limits that have a setting.
  Map<String, String> settings() {
    Map<String, String> settings = new LinkedHashMap<>();
    settings.put("snapshot-count", String.valueOf(pick(20, 5_000)));
    settings.put("snapshot-catchup-entries", String.valueOf(pick(5, 1_000)));
    settings.put("watch-progress-notify-interval", pick(100, 5_000) + "ms");
    settings.put("divergence-check-interval", pick(500, 5_000) + "ms");
    settings.put("scrub-interval", pick(10, 200) + "s");
    settings.put("auth-token-ttl", String.valueOf(pick(10, 300)));
    settings.put("undo-window", (hasUndoWindows && scheduler.chance(0.9) ? pick(2, 200) : 0) + "s");
    settings.put("undo-window-bytes", String.valueOf(pick(2_000, 2_000_000)));
    settings.put("bcrypt-cost", "4");
    return settings;
  }

  @Override
  public StoreOptions tune(StoreOptions limits) {
    return new StoreOptions(
        limits.nativeBudgetBytes(),
        /* flushBytes= */ pick(20_000, 5_000_000),
        /* recordCacheBytes= */ pick(500, 500_000),
        /* spillThresholdBytes= */ scheduler.chance(0.3) ? pick(10, 100) : pick(100, 200_000),
        limits.nativeLibraryDirectory(),
        blockKeys,
        limits.hasUndoWindow(),
        limits.gatesFlushes());
  }

  @Override
  public LogOptions tune(LogOptions limits) {
    return limits.withSegmentBytes(4096 * pick(2, 64));
  }

  @Override
  public RaftNodeOptions tune(RaftNodeOptions limits) {
    RaftOptions core = limits.core();
    int appendBytes = pick(200, 100_000);
    return RaftNodeOptions.of(
        limits.self(),
        new RaftOptions(
            core.election(),
            new RaftOptions.Replication(
                appendBytes, pick(2, 512), (long) appendBytes * pick(2, 64)),
            core.limits(),
            new RaftOptions.Retention(core.retention().entries(), pick(1_000, 1_000_000))),
        limits.tick());
  }

  @Override
  public ApplyLimits tune(ApplyLimits limits) {
    return new ApplyLimits(
        pick(1, 64), pick(200, 1_000_000), tune(limits.lessor()), limits.tokenTtl());
  }

  /// A leader must expire leases faster than the clients abandon them. Otherwise, the backlog grows
  /// for the whole run, and has not cleared by the final check.
  private LessorLimits tune(LessorLimits limits) {
    int tickMillis = pick(30, 500);
    int leasesPerTick = pick(1, 500);
    return new LessorLimits(
        limits.maxRequests(),
        limits.requestTimeout(),
        Duration.ofMillis(Math.min(tickMillis, 1_000 * leasesPerTick / MIN_EXPIRIES_PER_SECOND)),
        leasesPerTick,
        limits.deadlines());
  }

  StandbyLimits standby() {
    return new StandbyLimits(pick(100, 50_000), pick(2, 200), Duration.ofMillis(pick(100, 10_000)));
  }

  @Override
  public WatchLimits tune(WatchLimits limits) {
    int blockBytes = pick(1_000, 100_000);
    int chunkBytes = pick(500, 50_000);
    return new WatchLimits(
        new WatchLimits.Ring((long) blockBytes * pick(1, 16), 1 << pick(2, 12), blockBytes),
        new WatchLimits.Slice(pick(2, 1_000), pick(1_000, 100_000)),
        new WatchLimits.LargeRevision((long) chunkBytes * pick(1, 8), chunkBytes),
        pick(20, 100_000),
        new WatchLimits.RunBudget(pick(1, 256), pick(1, 16), blockBytes));
  }
}
