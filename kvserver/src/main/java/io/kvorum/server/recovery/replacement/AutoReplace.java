package io.kvorum.server.recovery.replacement;

import static io.kvorum.server.config.MaintenanceSettings.FORCE_NEW_CLUSTER;

import io.kvorum.common.DirectoryPin;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.Invariant;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.peer.Boot;
import io.kvorum.raft.recovery.TermHistory.Position;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.IncarnationFile;
import io.kvorum.replica.data.LockedDirectory;
import io.kvorum.replica.data.MemberListFile;
import io.kvorum.replica.data.RollbackMarker;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.PeerReport.State;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Identity;
import io.kvorum.server.lifecycle.FailureKind;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.member.bootstrap.BootstrapGuard;
import io.kvorum.server.member.bootstrap.Bootstrapper;
import io.kvorum.server.recovery.replacement.StartingMember.Origin;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the data directory of a member that runs with `--auto-replace`, after having the member
/// replaced if the directory is empty or stale (decision 16).
///
/// ```
/// usable --(peers reject it)--> stale --(the cluster replaces the member)--> quarantined
///    ^                                                                          |
///    +------(takes over the new learner)------ empty <--------------------------+
/// ```
///
/// This class examines and changes the directory. For each step, it runs a [StartupLoop], which
/// returns once the peers' reports allow the step. [StartupPolicy] has the rules and an example.
///
/// The methods can wait indefinitely, until the thread is interrupted.
public final class AutoReplace {
  private static final Logger log = LoggerFactory.getLogger(AutoReplace.class);

  private final MemberConfig config;
  private final BootstrapGuard guard;
  private final PeerEndpoint peers;
  private final Lifecycle lifecycle;
  private final AutomaticActions actions;
  private final LongSupplier nanoClock;

  private AutoReplace(
      MemberConfig config,
      BootstrapGuard guard,
      PeerEndpoint peers,
      Lifecycle lifecycle,
      AutomaticActions actions,
      LongSupplier nanoClock) {
    this.config = config;
    this.guard = guard;
    this.peers = peers;
    this.lifecycle = lifecycle;
    this.actions = actions;
    this.nanoClock = nanoClock;
  }

  /// Returns empty unless `--auto-replace` is on. `--force-new-cluster` turns it off, because the
  /// operator has then declared this directory to be the truth.
  public static Optional<AutoReplace> of(
      MemberConfig config,
      BootstrapGuard guard,
      PeerEndpoint peers,
      Lifecycle lifecycle,
      AutomaticActions actions,
      LongSupplier nanoClock) {
    return config
        .identity()
        .autoReplace()
        .filter(unused -> !config.get(FORCE_NEW_CLUSTER))
        .map(unused -> new AutoReplace(config, guard, peers, lifecycle, actions, nanoClock));
  }

  /// Like [Bootstrapper#openDirectory], but first makes sure that the member may use its directory,
  /// and replaces the member if not.
  public DataDirectory open(LogOptions logOptions) throws DataDirectoryException {
    withLock(this::checkWithPeers);
    return Bootstrapper.openDirectory(
        config, logOptions, lifecycle, () -> wrapFailures(this::bootstrap));
  }

  /// Starts watching a member that is running or being repaired, until the returned handle is
  /// closed.
  ///
  /// @param rejections supplies the peers' current reasons for rejecting the member
  /// @param onStale receives a failure for [#recover] if the member has to be replaced
  public StalenessMonitor watch(
      StoreIdentity store,
      Boot boot,
      Supplier<List<Member>> members,
      Supplier<List<String>> rejections,
      Consumer<Throwable> onStale) {
    // Other voters matter only for delaying a start, and this member has already started.
    var directory = new StartingMember.Usable(store, boot, /* hasOtherVoters= */ false);
    return new StalenessMonitor(
            config,
            () -> localMember(config.identity(), directory, () -> Position.NONE),
            members,
            rejections,
            onStale)
        .start();
  }

  /// Prepares the next [#open] after a failure that [FailureKind#isStale]. The member must be
  /// closed.
  public void recover(Throwable failure) throws DataDirectoryException {
    if (FailureKind.of(failure) == FailureKind.REJECTED_DIRECTORY) {
      logStale(failure);
      return; // the next start asks the peers again
    }
    withLock(directory -> replaceAndQuarantine(directory, failure));
  }

  /// Asks the peers whether the directory is still usable. If it is not, returns only after the
  /// member has been replaced and the directory quarantined. A rollback that a peer reports is
  /// recorded on disk first, because that peer can be down after a restart.
  private void checkWithPeers(LockedDirectory directory)
      throws IOException, DataDirectoryException, InterruptedException {
    Optional<StoreIdentity> identity = directory.identity();
    if (identity.isEmpty()) {
      return;
    }
    RollbackMarker rollback = new RollbackMarker(config.identity().dataDirectory());
    if (!rollback.exists()) {
      StartupLoop.Result result = decideAboutUsable(directory, identity.get());
      if (result.outcome() instanceof StartupDecision.Quarantine) {
        quarantine(directory);
      } else if (result.outcome() instanceof StartupDecision.MarkRolledBack) {
        directory.markRolledBack();
      } else {
        lifecycle.on(new LifecycleEvent.Recovered()); // in case it waited at the quarantine limit
      }
    }
    if (rollback.exists()) {
      replaceAndQuarantine(
          directory, new IOException("a peer has reported that the volume was rolled back"));
    }
  }

  private StartupLoop.Result decideAboutUsable(LockedDirectory directory, StoreIdentity store)
      throws IOException, DataDirectoryException, InterruptedException {
    boolean hasOtherVoters =
        lastMembers().stream()
            .anyMatch(member -> !member.getLearner() && member.getId() != store.memberId().value());
    var usable = new StartingMember.Usable(store, directory.boot(store), hasOtherVoters);
    StartingMember local =
        localMember(config.identity(), usable, lastCommitted(directory, Optional.of(store)));
    PeerReport report =
        PeerReports.newBuilder(
                store.clusterId(),
                local.incarnation(),
                store.memberId(),
                directory.knownPeers(store))
            .setState(State.CHECKING)
            .build();
    return runStartupLoop(directory.pin(), local, seeds(config.identity()), report);
  }

  private StartupLoop.Result runStartupLoop(
      DirectoryPin pin, StartingMember local, List<List<String>> seeds, PeerReport report)
      throws IOException, DataDirectoryException, InterruptedException {
    return new StartupLoop(config, guard, pin, local, seeds, lifecycle, nanoClock)
        .run(peers, report);
  }

  /// Blocks until the cluster has replaced the member of a stale directory, and then quarantines
  /// the directory.
  private void replaceAndQuarantine(LockedDirectory directory, Throwable reason)
      throws IOException, DataDirectoryException, InterruptedException {
    Identity identity =
        lastMembers().isEmpty() && !(config.identity().discovery() instanceof Discovery.None)
            ? Bootstrapper.discover(config.identity())
            : config.identity();
    List<List<String>> seeds = seeds(identity);
    if (seeds.isEmpty() && identity.autoReplace().orElseThrow().endpoints().isEmpty()) {
      throw new DataDirectoryException("this member has no peers to recover from", reason);
    }
    logStale(reason);
    lifecycle.on(new LifecycleEvent.DirectoryStale());
    Optional<StoreIdentity> store = readableIdentity(directory);
    StartingMember local =
        localMember(identity, new StartingMember.Stale(store), lastCommitted(directory, store));
    PeerReport report = PeerReport.newBuilder().setState(State.STALE).build();
    StartupDecision outcome = runStartupLoop(directory.pin(), local, seeds, report).outcome();
    Invariant.check(
        outcome instanceof StartupDecision.Quarantine, "%s with a stale directory", outcome);
    quarantine(directory);
  }

  private static void logStale(Throwable reason) {
    log.atWarn()
        .addKeyValue("error", ErrorMessages.of(reason))
        .log("the data directory is stale; this member will replace itself");
  }

  /// Returns the directory's identity, or empty if that is lost or corrupt.
  private static Optional<StoreIdentity> readableIdentity(LockedDirectory directory)
      throws IOException, DataDirectoryException {
    try {
      return directory.identity();
    } catch (DataDirectoryException e) {
      if (e.isStale()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private void quarantine(LockedDirectory directory) throws IOException {
    String name = directory.quarantine();
    actions.record(
        AutomaticActions.Kind.DIRECTORY_QUARANTINE,
        "moved its stale files to %s in its member and log directories".formatted(name));
  }

  /// Finds out which member an empty directory is to become.
  private BootstrapInfo bootstrap()
      throws IOException, DataDirectoryException, InterruptedException {
    DirectoryPin pin =
        DataDirectory.pin(config.identity().dataDirectory(), config.identity().logDirectory());
    Identity identity = Bootstrapper.discover(config.identity());
    Origin origin = origin(identity);
    StartingMember local =
        localMember(identity, new StartingMember.Empty(origin), () -> Position.NONE);
    PeerReport report = PeerReport.newBuilder().setState(State.EMPTY).build();
    StartupLoop.Result result = runStartupLoop(pin, local, seeds(identity), report);
    if (!(result.outcome() instanceof StartupDecision.TakeOver(var self))) {
      return initialMember(identity);
    }
    PeerReport cluster = result.view().latest().orElseThrow();
    // An initial member that starts late bootstraps like the others, but only while they have no
    // data. Once they do, as after a restore, it joins them instead. Otherwise, a majority of
    // empty members could elect a leader that lacks the data.
    if (origin == Origin.NEW_CLUSTER
        && cluster.getAppliedIndex() <= StartupPolicy.BOOTSTRAP_INDEX) {
      BootstrapInfo initial = initialMember(identity);
      if (initial.clusterId() == cluster.getClusterId() && initial.self().equals(self)) {
        return initial;
      }
    }
    var members = cluster.getMembership().getMembersList();
    Bootstrapper.checkCompatible(config, members);
    return new BootstrapInfo(
        cluster.getClusterId(), self, members, BootstrapInfo.Kind.EXISTING_CLUSTER);
  }

  private static Origin origin(Identity identity) {
    if (identity.discovery() instanceof Discovery.Join) {
      return Origin.JOIN;
    }
    return switch (identity.cluster().state()) {
      case NEW -> Origin.NEW_CLUSTER;
      case EXISTING -> Origin.EXISTING_CLUSTER;
    };
  }

  private static BootstrapInfo initialMember(Identity identity) {
    InitialCluster cluster = identity.cluster();
    return BootstrapInfo.forNewCluster(identity.name(), cluster.members(), cluster.token());
  }

  private static StartingMember localMember(
      Identity identity, StartingMember.Directory directory, Supplier<Position> lastCommitted) {
    return new StartingMember(
        identity.name(),
        peerUrls(identity),
        directory,
        IncarnationFile.read(identity.dataDirectory(), identity.logDirectory()),
        lastCommitted);
  }

  /// Returns a supplier of the last entry that the directory knows to be committed. Finding it
  /// takes a scan of the whole log, so the result is computed on demand, and cached.
  private static Supplier<Position> lastCommitted(
      LockedDirectory directory, Optional<StoreIdentity> store) {
    AtomicReference<Optional<Position>> known = new AtomicReference<>(Optional.empty());
    return () -> {
      try {
        if (known.get().isEmpty() && store.isPresent()) {
          known.set(Optional.of(directory.lastCommitted(store.get())));
        }
        return known.get().orElse(Position.NONE);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  /// Returns the sorted peer URLs by which the cluster knows this member. For an initial member,
  /// those are its URLs in `--initial-cluster`, which can be aliases of the advertised ones.
  private static List<String> peerUrls(Identity identity) {
    List<ListenUrl> advertised = identity.advertisedUrls().peerUrls();
    return MemberIds.sortedUrls(
        identity.cluster().verifyBootstrap(identity.name(), advertised).isEmpty()
            ? identity.cluster().members().getOrDefault(identity.name(), advertised)
            : advertised);
  }

  /// Returns the peer URLs of the other initial members, and of those last seen in the cluster.
  @SuppressWarnings("HashCollisions") // a cluster has few members
  private List<List<String>> seeds(Identity identity) {
    List<String> own = peerUrls(identity);
    return Stream.concat(
            identity.cluster().members().values().stream().map(MemberIds::sortedUrls),
            lastMembers().stream().map(member -> List.copyOf(member.getPeerUrlsList())))
        .filter(urls -> Collections.disjoint(urls, own))
        .distinct()
        .toList();
  }

  private List<Member> lastMembers() {
    return MemberListFile.read(config.identity().dataDirectory());
  }

  private interface Step<T> {
    T run() throws IOException, DataDirectoryException, InterruptedException;
  }

  private interface DirectoryStep {
    void run(LockedDirectory directory)
        throws IOException, DataDirectoryException, InterruptedException;
  }

  /// Runs `step` with the data directory locked, unless no member has ever used the directory.
  private void withLock(DirectoryStep step) throws DataDirectoryException {
    Identity identity = config.identity();
    var unused =
        wrapFailures(() -> {
          Optional<LockedDirectory> locked =
              LockedDirectory.lock(identity.dataDirectory(), identity.logDirectory());
          if (locked.isPresent()) {
            try (LockedDirectory directory = locked.get()) {
              step.run(directory);
            }
          }
          return locked;
        });
  }

  private <T> T wrapFailures(Step<T> step) throws DataDirectoryException {
    try {
      return step.run();
    } catch (IOException e) {
      throw new DataDirectoryException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DataDirectoryException("interrupted while waiting for the cluster", e);
    }
  }
}
