package io.kvorum.replica.data;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports disk stalls in the log and through the health checks (decision 6).
///
/// The Raft node tracks disk latency and times its own log writes; this class notifies it when a
/// state store write is blocked. It performs no I/O.
///
/// [#tick] runs on the `clock` thread. The health queries are thread-safe.
public final class DiskMonitor {
  private static final Logger log = LoggerFactory.getLogger(DiskMonitor.class);
  private static final Duration LIVENESS_TIMEOUT = Duration.ofSeconds(20);

  private final RaftHooks raftHooks;
  private final Supplier<OptionalLong> pendingWrite;
  private final Duration electionTimeout;
  private OptionalLong lastPendingWrite = OptionalLong.empty();
  private boolean isStateStoreBlocked;
  private boolean isStallLogged;

  /// The disk-related hooks of the Raft node.
  public record RaftHooks(
      Supplier<Duration> latency, Runnable onStateStoreBlocked, Runnable onStateStoreResumed) {}

  /// @param pendingWrite identifies the in-flight state store write, if any
  public DiskMonitor(
      RaftHooks raftHooks, Supplier<OptionalLong> pendingWrite, Duration electionTimeout) {
    this.raftHooks = raftHooks;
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
      (isBlocked ? raftHooks.onStateStoreBlocked() : raftHooks.onStateStoreResumed()).run();
    }
  }

  private void logTransition() {
    Duration latency = raftHooks.latency().get();
    if (isStalled(latency) == isStallLogged) {
      return;
    }
    isStallLogged = !isStallLogged;
    if (isStallLogged) {
      log.atWarn()
          .addKeyValue("waiting-for", isStateStoreBlocked ? "state store" : "raft log")
          .addKeyValue("latency", latency)
          .log("disk is stalled; this member is not ready and will avoid leadership");
    } else {
      log.atInfo().log("disk has recovered");
    }
  }

  /// Returns the reason for failing the readiness check if the disk is stalled.
  public Optional<String> checkReadiness() {
    return checkStall(Duration.ZERO);
  }

  /// Returns the reason for failing the liveness check if the disk has been stalled for too long.
  public Optional<String> checkLiveness() {
    return checkStall(LIVENESS_TIMEOUT);
  }

  /// Returns the disk latency if the disk is stalled.
  public Optional<Duration> stall() {
    return Optional.of(raftHooks.latency().get()).filter(this::isStalled);
  }

  private Optional<String> checkStall(Duration threshold) {
    return stall()
        .filter(latency -> latency.compareTo(threshold) >= 0)
        .map(latency ->
            "disk is stalled: a write has been pending for " + latency.toMillis() + " ms");
  }

  private boolean isStalled(Duration latency) {
    return latency.compareTo(electionTimeout) >= 0;
  }
}
