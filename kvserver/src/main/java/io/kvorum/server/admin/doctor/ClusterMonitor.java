package io.kvorum.server.admin.doctor;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.server.rpc.DiskSpaceGuard;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Polls the members for brief health reports, and publishes what they show.
///
/// [#tick] runs on the `clock` thread. The queries are thread-safe.
public final class ClusterMonitor {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final MemberId self;

  private final HealthReporter reporter;
  private final ObjLongConsumer<DiskSpaceGuard.Voters> listener;
  private @Nullable CompletableFuture<ClusterReport> pending;
  private long nextPollNanos;

  private volatile @Nullable QuorumCheck quorum; // null until the first poll completes
  private volatile boolean hasClockDrift;

  /// @param listener receives the result of each poll, and the time
  public ClusterMonitor(
      MemberId self,
      HealthReporter reporter,
      ObjLongConsumer<DiskSpaceGuard.Voters> listener,
      long nowNanos) {
    this.self = self;
    this.reporter = reporter;
    this.listener = listener;
    this.nextPollNanos = nowNanos;
  }

  /// Called a few times per second.
  public void tick(long nowNanos) {
    if (pending != null && pending.isDone()) {
      ClusterReport cluster = pending.join();
      pending = null;
      QuorumCheck check = new QuorumCheck(cluster);
      quorum = check;
      reporter.recordLoad(cluster, nowNanos);
      hasClockDrift = ClockCheck.hasDrift(cluster, self.value());
      listener.accept(
          new DiskSpaceGuard.Voters(check.availableVoters(), check.size(), cluster::isLagging),
          nowNanos);
    }
    if (pending == null && nowNanos - nextPollNanos >= 0) {
      nextPollNanos = nowNanos + POLL_INTERVAL.toNanos();
      pending = reporter.collectBrief();
    }
  }

  /// Returns how many more voters can fail, as the Doctor call on this member would. Empty until
  /// the first poll completes.
  public OptionalInt failureTolerance() {
    QuorumCheck latest = quorum;
    return latest == null ? OptionalInt.empty() : OptionalInt.of(latest.failureTolerance());
  }

  /// Returns the number of voters that the failure tolerance refers to.
  public OptionalInt voters() {
    QuorumCheck latest = quorum;
    return latest == null ? OptionalInt.empty() : OptionalInt.of(latest.voters());
  }

  /// Returns whether this member's clock disagreed with those of its peers at the latest poll.
  public boolean hasClockDrift() {
    return hasClockDrift;
  }
}
