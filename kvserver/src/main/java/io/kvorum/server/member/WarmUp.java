package io.kvorum.server.member;

import io.kvorum.replica.membership.LeadershipTransferManager;
import io.kvorum.server.health.HealthReporter;
import io.kvorum.server.health.ServingPeers;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a member unready while a [WarmUpLoad] runs, for as long as the other members can serve the
/// clients (decision 36).
///
/// [#runThenServe] runs on the thread that starts the member. A client that needs the member ends
/// the warm-up from its event loop, so that its connection is accepted.
public final class WarmUp {
  private static final Logger log = LoggerFactory.getLogger(WarmUp.class);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /// A busy machine can miss the deadline for one report.
  private static final int MAX_FAILED_POLLS = 2;

  /// A member can catch up with the leader before it has connected to the other followers.
  private static final int CONNECT_POLLS = 4;

  private static final String TOO_FEW_SERVE = "too few other members serve clients";
  private static final String NEEDED = "a client has connected";

  private final Sources sources;
  private final long startNanos;
  private ServingPeers peers;

  /// The parts of the member that warms up.
  public record Sources(
      Lifecycle lifecycle,
      ClientEndpoint clients,
      HealthReporter reporter,
      BooleanSupplier isLeader,
      LeadershipTransferManager transfers,
      LongSupplier nanoClock) {
    private ServingPeers poll() {
      return new ServingPeers(reporter.collectWithRates().join());
    }
  }

  private WarmUp(Sources sources, ServingPeers peers) {
    this.sources = sources;
    this.peers = peers;
    this.startNanos = sources.nanoClock().getAsLong();
  }

  /// Warms the member up if that is worthwhile, and then has it serve clients.
  ///
  /// @param load starts the load, unless the process lacks the resources
  public static void runThenServe(
      Sources sources, Supplier<Optional<WarmUpLoad.Run>> load, Duration timeout)
      throws InterruptedException {
    ServingPeers peers = sources.poll();
    for (int i = 0; i < CONNECT_POLLS && peers.areBusy() && !peers.areQuorum(); i++) {
      Thread.sleep(POLL_INTERVAL);
      peers = sources.poll();
    }
    if (peers.areBusy() != peers.areQuorum()) {
      log.atInfo()
          .addKeyValue("reason", peers.areBusy() ? TOO_FEW_SERVE : "the cluster is not busy")
          .log("not warming up");
    }
    Optional<WarmUpLoad.Run> started =
        peers.areQuorum() && peers.areBusy() ? load.get() : Optional.empty();
    if (started.isEmpty()) {
      sources.clients().onReady();
      return;
    }
    try (WarmUpLoad.Run run = started.get()) {
      new WarmUp(sources, peers).await(run.finished(), timeout);
    }
  }

  private void await(CompletableFuture<Void> finished, Duration timeout)
      throws InterruptedException {
    sources.clients().setClientListener(() -> end(NEEDED));
    sources.lifecycle().on(new LifecycleEvent.WarmUpStarted());
    try {
      int failedPolls = 0;
      while (sources.lifecycle().state() instanceof ServerState.WarmingUp) {
        failedPolls = peers.areQuorum() ? 0 : failedPolls + 1;
        if (finished.isDone()) {
          end(finished.isCompletedExceptionally() ? "its load has failed" : "its load has ended");
        } else if (sources.clients().isNeeded()) {
          end(NEEDED); // before the listener was set
        } else if (elapsed().compareTo(timeout) >= 0) {
          end("--warm-up-timeout has passed");
        } else if (failedPolls >= MAX_FAILED_POLLS) {
          end(TOO_FEW_SERVE);
        } else if (sources.isLeader().getAsBoolean() && !handOverLeadership()) {
          end("it is the leader");
        } else {
          Thread.sleep(POLL_INTERVAL);
          peers = sources.poll();
        }
      }
    } finally {
      sources.clients().setClientListener(() -> {});
    }
  }

  private boolean handOverLeadership() {
    peers.successor().map(sources.transfers()::transferTo).ifPresent(CompletableFuture::join);
    return !sources.isLeader().getAsBoolean();
  }

  private Duration elapsed() {
    return Duration.ofNanos(sources.nanoClock().getAsLong() - startNanos);
  }

  /// Synchronized, so that the member serves by the time that any caller returns.
  private synchronized void end(String reason) {
    if (sources.lifecycle().state() instanceof ServerState.WarmingUp) {
      log.atInfo()
          .addKeyValue("took", elapsed())
          .addKeyValue("reason", reason)
          .log("stopped warming up");
      sources.clients().onReady();
    }
  }
}
