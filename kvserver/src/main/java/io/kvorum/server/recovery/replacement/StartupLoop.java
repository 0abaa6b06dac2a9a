package io.kvorum.server.recovery.replacement;

import static io.kvorum.server.config.GeneralSettings.ELECTION_TIMEOUT;

import io.kvorum.common.DirectoryPin;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.StaleFiles;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.member.bootstrap.BootstrapGuard;
import io.kvorum.server.member.bootstrap.ReportCollector;
import io.kvorum.server.recovery.replacement.ClusterRequests.TransientException;
import io.kvorum.server.recovery.replacement.StartupDecision.Defer;
import io.kvorum.server.recovery.replacement.StartupDecision.Fail;
import io.kvorum.server.recovery.replacement.StartupDecision.Join;
import io.kvorum.server.recovery.replacement.StartupDecision.Outcome;
import io.kvorum.server.recovery.replacement.StartupDecision.Replace;
import io.kvorum.server.recovery.replacement.StartupDecision.Wait;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Polls the peers and acts on the decision of [StartupPolicy], until that is an [Outcome]. While
/// the member waits, a [StartupPort] serves its own report.
///
/// The loop records no progress on disk. Every decision follows from the current directory and
/// reports, so a member that crashes halfway through a replacement picks it up at the right step.
///
/// Not thread-safe.
final class StartupLoop {
  private static final Logger log = LoggerFactory.getLogger(StartupLoop.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration LOG_INTERVAL = Duration.ofSeconds(30);

  /// The report of an empty member that has evidence of an earlier cluster. It keeps the other
  /// empty members from bootstrapping, even if they have no evidence of their own.
  private static final PeerReport EMPTY_AFTER_BOOTSTRAP =
      PeerReport.newBuilder().setState(PeerReport.State.EMPTY_AFTER_BOOTSTRAP).build();

  private final MemberConfig config;
  private final BootstrapGuard guard;
  private final DirectoryPin pin;
  private final StartingMember local;
  private final List<List<String>> seeds;
  private final ReportCollector collector;
  private final ClusterRequests requests;
  private final Lifecycle lifecycle;
  private final LongSupplier nanoClock;
  private @Nullable StartupPort port; // null until the member has to wait
  private volatile boolean hasConflict; // read by the peer port
  private @Nullable Defer lastDeferral;
  private long deferredSinceNanos;
  private String lastLogged = "";
  private long loggedNanos;

  /// An outcome, and the reports that led to it.
  record Result(Outcome outcome, ClusterView view) {}

  /// @param pin the directories that `local` describes
  /// @param seeds the peer URLs of each other member that is known without asking
  StartupLoop(
      MemberConfig config,
      BootstrapGuard guard,
      DirectoryPin pin,
      StartingMember local,
      List<List<String>> seeds,
      Lifecycle lifecycle,
      LongSupplier nanoClock) {
    this.lifecycle = lifecycle;
    this.config = config;
    this.guard = guard;
    this.pin = pin;
    this.local = local;
    this.seeds = new ArrayList<>(seeds);
    this.collector =
        new ReportCollector(
            config.tls().peers(),
            local.directory() instanceof StartingMember.Empty
                ? PeerReports.PATH
                : PeerReports.MEMBER_PATH,
            local.directory() instanceof StartingMember.Usable
                ? ReportCollector.SHORT_TIMEOUT
                : ReportCollector.LONG_TIMEOUT);
    this.requests = new ClusterRequests(config.identity().autoReplace().orElseThrow(), nanoClock);
    this.nanoClock = nanoClock;
  }

  /// Blocks until the member can proceed, and returns with nothing attached to the peer port.
  ///
  /// @param report what the member tells its peers in the meantime
  /// @throws DataDirectoryException if waiting is pointless
  Result run(PeerEndpoint peers, PeerReport report)
      throws IOException, DataDirectoryException, InterruptedException {
    try {
      return loop(peers, report);
    } finally {
      if (port != null) {
        port.close();
      }
    }
  }

  private Result loop(PeerEndpoint peers, PeerReport report)
      throws IOException, DataDirectoryException, InterruptedException {
    while (true) {
      ClusterView view = poll();
      StartupDecision decision =
          resolveDeferral(StartupPolicy.decide(reexamine(), view, config.get(ELECTION_TIMEOUT)));
      Optional<String> limit = findQuarantineLimit(decision);
      if (limit.isEmpty() && decision instanceof Outcome outcome) {
        return new Result(outcome, view.relevantTo(local));
      }
      if (decision instanceof Fail(var message)) {
        throw new DataDirectoryException(message);
      }
      if (port == null) {
        port = StartupPort.open(peers, () -> hasConflict ? EMPTY_AFTER_BOOTSTRAP : report);
      }
      if (limit.isPresent()) {
        reportLimit(limit.get());
      } else {
        act(decision, view.relevantTo(local));
      }
      Thread.sleep(INTERVAL);
    }
  }

  /// Returns the member's current state, which can change during a long wait. Throws if a volume
  /// has been swapped. For an empty directory, looks for evidence of an earlier cluster again,
  /// because an operator may have deleted the bootstrap marker.
  private StartingMember reexamine() throws IOException, DataDirectoryException {
    pin.check();
    if (!(local.directory() instanceof StartingMember.Empty empty)) {
      return local;
    }
    Optional<String> conflict = guard.findExistingCluster();
    hasConflict = conflict.isPresent();
    return new StartingMember(
        local.name(),
        local.peerUrls(),
        new StartingMember.Empty(empty.origin(), conflict),
        local.incarnation(),
        local.lastCommitted());
  }

  /// Returns what an operator has to do if `decision` leads to a quarantine, and the directory
  /// already holds the maximum number of quarantined copies. This also holds back a replacement,
  /// because the member would lose its ID and then be unable to start under the new one.
  private Optional<String> findQuarantineLimit(StartupDecision decision) throws IOException {
    boolean discardsFiles =
        !(local.directory() instanceof StartingMember.Empty)
            && (decision instanceof Replace || decision instanceof StartupDecision.Quarantine);
    return discardsFiles
        ? StaleFiles.findLimit(config.identity().dataDirectory(), config.identity().logDirectory())
        : Optional.empty();
  }

  private void reportLimit(String status) {
    requests.reset();
    lifecycle.on(new LifecycleEvent.QuarantineLimitReached(status));
    if (!status.equals(lastLogged)) {
      lastLogged = status;
      log.atError().addKeyValue("status", status).log("stopped replacing this member");
    }
  }

  private ClusterView poll() throws InterruptedException {
    return new ClusterView(seeds, collector.collect(seeds), port != null && port.isContacted());
  }

  /// Turns a [Defer] into a [Wait], or into the deferred decision once its delay has passed.
  private StartupDecision resolveDeferral(StartupDecision decision) {
    if (!(decision instanceof Defer deferral)) {
      return decision;
    }
    long nowNanos = nanoClock.getAsLong();
    if (!deferral.equals(lastDeferral)) {
      lastDeferral = deferral;
      deferredSinceNanos = nowNanos;
    }
    return nowNanos - deferredSinceNanos >= deferral.delay().toNanos()
        ? deferral.then()
        : new Wait(deferral.waitingFor());
  }

  private void act(StartupDecision decision, ClusterView view)
      throws DataDirectoryException, InterruptedException {
    String step = "the cluster to list its members";
    try {
      if (decision instanceof Replace(var member)) {
        step = "the cluster to replace member " + member;
        requests.change(view, client -> client.members().replace(member.value(), local.peerUrls()));
        log.atInfo().addKeyValue("member-id", member).log("the cluster has replaced this member");
      } else if (decision instanceof Join) {
        step = "the cluster to add this member";
        requests.change(view, client -> client.members().join(local.peerUrls()));
      } else if (decision instanceof Wait(var waitingFor)) {
        requests.reset();
        if (!discoverSeeds(view)) {
          logWaiting(waitingFor);
        }
      }
    } catch (TransientException e) {
      logWaiting(step + ": " + e.getMessage());
    }
  }

  /// Asks the configured client endpoints for more seeds, if none of the known peers is running.
  /// This is skipped for a usable directory, because an ordinary restart must not be delayed or
  /// failed by those endpoints.
  ///
  /// @return whether there are new seeds
  private boolean discoverSeeds(ClusterView view)
      throws TransientException, DataDirectoryException, InterruptedException {
    if (view.latest().isPresent()
        || local.directory() instanceof StartingMember.Usable
        || config.identity().autoReplace().orElseThrow().endpoints().isEmpty()) {
      return false;
    }
    return seeds.addAll(
        requests.listPeerUrls().stream().filter(urls -> !seeds.contains(urls)).toList());
  }

  private void logWaiting(String waitingFor) {
    String step =
        lifecycle.state() instanceof ServerState.Checking
            ? "its data directory with its peers: "
            : "";
    lifecycle.on(new LifecycleEvent.StepStarted(step + "it is waiting for " + waitingFor));
    long nowNanos = nanoClock.getAsLong();
    if (!waitingFor.equals(lastLogged) || nowNanos - loggedNanos >= LOG_INTERVAL.toNanos()) {
      // A wait that persists is a warning, because an embedded member hides INFO by default.
      Level level = waitingFor.equals(lastLogged) ? Level.WARN : Level.INFO;
      lastLogged = waitingFor;
      loggedNanos = nowNanos;
      log.atLevel(level).addKeyValue("waiting-for", waitingFor).log("startup is waiting");
    }
  }
}
