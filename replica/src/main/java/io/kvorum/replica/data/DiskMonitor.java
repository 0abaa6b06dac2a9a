package io.kvorum.replica.data;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports a stalled disk in the log and to the health checks (decision 40).
///
/// Raft measures the latency, and times the writes of its log itself. This class tells it when a
/// write to the state store is blocked. It never touches the disk.
///
/// The thread `clock` calls [#tick]; any thread may ask for the problems.
public final class DiskMonitor {
  private static final Logger log = LoggerFactory.getLogger(DiskMonitor.class);
  private static final Duration LIVENESS_TIMEOUT = Duration.ofSeconds(20);

  private final Raft raft;
  private final Supplier<OptionalLong> pendingWrite;
  private final Duration electionTimeout;
  private OptionalLong lastPendingWrite = OptionalLong.empty();
  private boolean isStateStoreBlocked;
  private boolean isStallLogged;

  /// The methods of the Raft node that concern the disk.
  public record Raft(
      Supplier<Duration> latency, Runnable stateStoreBlocked, Runnable stateStoreResumed) {}

  /// @param pendingWrite identifies the write to the state store that is in progress, if any
  public DiskMonitor(Raft raft, Supplier<OptionalLong> pendingWrite, Duration electionTimeout) {
    this.raft = raft;
    this.pendingWrite = pendingWrite;
    this.electionTimeout = electionTimeout;
  }

  /// Called a few times per second.
  public void tick() {
    sampleStateStore();
    logTransition();
  }

  private void sampleStateStore() {
    OptionalLong pending = pendingWrite.get();
    boolean isBlocked = pending.isPresent() && pending.equals(lastPendingWrite);
    lastPendingWrite = pending;
    if (isBlocked != isStateStoreBlocked) {
      isStateStoreBlocked = isBlocked;
      (isBlocked ? raft.stateStoreBlocked() : raft.stateStoreResumed()).run();
    }
  }

  private void logTransition() {
    Duration latency = raft.latency().get();
    if (isStalled(latency) == isStallLogged) {
      return;
    }
    isStallLogged = !isStallLogged;
    if (isStallLogged) {
      log.atWarn()
          .addKeyValue("waiting-for", isStateStoreBlocked ? "state store" : "raft log")
          .addKeyValue("latency", latency)
          .log("disk is stalled; this member is not ready, and avoids the leadership");
    } else {
      log.atInfo().log("disk has recovered");
    }
  }

  /// Why this member should get no requests, if its disk is stalled.
  public Optional<String> readinessProblem() {
    return problemFrom(Duration.ZERO);
  }

  /// Why this member should be restarted, if its disk has stalled for a long time.
  public Optional<String> livenessProblem() {
    return problemFrom(LIVENESS_TIMEOUT);
  }

  private Optional<String> problemFrom(Duration threshold) {
    Duration latency = raft.latency().get();
    return isStalled(latency) && latency.compareTo(threshold) >= 0
        ? Optional.of("disk is stalled: a write has waited for " + latency.toMillis() + " ms")
        : Optional.empty();
  }

  private boolean isStalled(Duration latency) {
    return latency.compareTo(electionTimeout) >= 0;
  }
}
