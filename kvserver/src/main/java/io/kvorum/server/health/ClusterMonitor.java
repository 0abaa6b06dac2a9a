package io.kvorum.server.health;

import io.kvorum.raft.membership.MemberId;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Polls the members for brief health reports, and publishes what they show.
///
/// [#tick] runs on the `clock` thread. The queries are thread-safe.
public final class ClusterMonitor {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final HealthReporter reporter;
  private final List<ObjLongConsumer<ClusterReport>> listeners = new CopyOnWriteArrayList<>();
  private @Nullable CompletableFuture<ClusterReport> pending;
  private long nextPollNanos;

  private volatile @Nullable QuorumStatus quorum; // null until the first poll completes

  public ClusterMonitor(HealthReporter reporter, long nowNanos) {
    this.reporter = reporter;
    this.nextPollNanos = nowNanos;
  }

  public HealthReporter reporter() {
    return reporter;
  }

  /// Passes the result of each poll, and the time, to `listener` on the `clock` thread.
  public void addListener(ObjLongConsumer<ClusterReport> listener) {
    listeners.add(listener);
  }

  /// Called a few times per second.
  public void tick(long nowNanos) {
    if (pending != null && pending.isDone()) {
      ClusterReport cluster = pending.join();
      pending = null;
      quorum = cluster.quorum();
      listeners.forEach(listener -> listener.accept(cluster, nowNanos));
    }
    if (pending == null && nowNanos - nextPollNanos >= 0) {
      nextPollNanos = nowNanos + POLL_INTERVAL.toNanos();
      pending = reporter.collectBrief();
    }
  }

  /// Returns how many more voters can fail. Empty until the first poll completes.
  public OptionalInt failureTolerance() {
    QuorumStatus latest = quorum;
    return latest == null ? OptionalInt.empty() : OptionalInt.of(latest.failureTolerance());
  }

  /// Returns whether the latest poll found a voter to be [behind][QuorumStatus#behind].
  public boolean isBehind(MemberId voter) {
    QuorumStatus latest = quorum;
    return latest != null
        && latest.behind().stream()
            .anyMatch(it -> it.getHealth().getMember().getId() == voter.value());
  }

  /// Returns the number of voters that the failure tolerance refers to.
  public OptionalInt voters() {
    QuorumStatus latest = quorum;
    return latest == null ? OptionalInt.empty() : OptionalInt.of(latest.voters());
  }
}
