package io.kvorum.server.replacement;

import io.kvorum.invariant.ErrorMessages;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.raft.RaftRecoveryException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.raft.peer.UnusableKnownPeersException;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.LockedDirectory;
import io.kvorum.replica.data.LockedDirectory.Mark;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.data.PeerUrlsFile;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.PeerReport.State;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.bootstrap.Bootstrapper;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Identity;
import io.kvorum.server.replacement.LocalMember.Doubt;
import io.kvorum.server.replacement.LocalMember.Origin;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gets a member that runs with `--auto-replace` a data directory that it may use (decision 58).
///
/// ```
/// usable --(peers reject it)--> stale --(the cluster replaces the member)--> set aside
///    ^                                                                          |
///    +------(takes over the new learner)------ empty <--------------------------+
/// ```
///
/// The methods can wait indefinitely, until the thread is interrupted.
public final class AutoReplace {
  private static final Logger log = LoggerFactory.getLogger(AutoReplace.class);

  private final MemberConfig config;
  private final AutomaticActions actions;
  private final LongSupplier nanoClock;
  private final PeerUrlsFile peerUrlsFile;

  private AutoReplace(MemberConfig config, AutomaticActions actions, LongSupplier nanoClock) {
    this.config = config;
    this.actions = actions;
    this.nanoClock = nanoClock;
    this.peerUrlsFile = new PeerUrlsFile(config.identity().dataDirectory());
  }

  /// Returns empty unless `--auto-replace` is on. `--force-new-cluster` turns it off, because the
  /// operator has then declared this directory to be the truth.
  public static Optional<AutoReplace> of(
      MemberConfig config, AutomaticActions actions, LongSupplier nanoClock) {
    return config
        .identity()
        .autoReplace()
        .filter(unused -> config.identity().mode() == MemberConfig.BootstrapMode.NORMAL)
        .map(unused -> new AutoReplace(config, actions, nanoClock));
  }

  /// Like [Bootstrapper#open(MemberConfig, LogOptions)], but first makes sure that the member may
  /// use its directory, and replaces the member if not.
  public MemberStorage open(LogOptions logOptions) throws DataDirectoryException {
    withLock(this::checkWithPeers);
    return Bootstrapper.open(config, logOptions, () -> translate(this::bootstrap));
  }

  /// Starts watching a running member, until the returned handle is closed.
  ///
  /// @param rejections supplies the peers' current reasons for rejecting the member
  /// @param onStale receives a failure for [#recover] if the member has to be replaced
  public StalenessMonitor watch(
      MemberStorage storage,
      Supplier<ClusterState> cluster,
      Supplier<List<String>> rejections,
      Consumer<Throwable> onStale) {
    var directory =
        new LocalMember.Usable(
            storage.directory().identity(), storage.identity().bootEpoch(), Doubt.NONE);
    return new StalenessMonitor(
            config, localMember(config.identity(), directory), cluster, rejections, onStale)
        .start();
  }

  /// Returns whether `failure` shows that the data directory is stale. Errors that say nothing
  /// about its contents do not, and neither does a directory that is not this member's to judge.
  public static boolean isStale(Throwable failure) {
    return causes(failure)
        .anyMatch(
            cause ->
                (cause instanceof UnusableLogException log && isLost(log.reason()))
                    || (cause instanceof UnusableKnownPeersException peers && peers.isCorrupt())
                    || (cause instanceof DataDirectoryException files && files.isStale())
                    || cause instanceof LogRolledBackException
                    || cause instanceof RaftRecoveryException
                    || cause instanceof StalenessMonitor.RejectedException);
  }

  private static boolean isLost(UnusableLogException.Reason reason) {
    return switch (reason) {
      case MISSING, CORRUPT, GAP -> true;
      case LOCKED, ALREADY_EXISTS, IDENTITY_MISMATCH, NEWER_FORMAT, OLDER_FORMAT -> false;
    };
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
  }

  /// Prepares the next [#open] after a failure for which [#isStale] holds. The member must be
  /// closed.
  public void recover(Throwable failure) throws DataDirectoryException {
    log.atWarn()
        .addKeyValue("error", ErrorMessages.of(failure))
        .log("the data directory is stale; this member has to be replaced");
    if (causes(failure).anyMatch(StalenessMonitor.RejectedException.class::isInstance)) {
      return; // the next start asks the peers again
    }
    withLock(
        directory -> {
          // Damaged files show at every start, but only the current leader knows of lost entries.
          if (causes(failure).anyMatch(LogRolledBackException.class::isInstance)) {
            directory.add(Mark.ROLLED_BACK);
          }
          discard(directory, failure);
        });
  }

  private void checkWithPeers(LockedDirectory directory)
      throws IOException, DataDirectoryException, InterruptedException {
    Optional<StoreIdentity> identity = directory.identity();
    if (identity.isEmpty()) {
      return;
    }
    if (directory.has(Mark.ROLLED_BACK)) {
      discard(directory, new IOException("the log has been rolled back"));
      return;
    }
    StoreIdentity store = identity.get();
    long bootEpoch = directory.bootEpoch(store);
    PeerReport report =
        PeerReports.newBuilder(store.clusterId(), store.memberId(), directory.knownPeers(store))
            .setState(State.CHECKING)
            .build();
    Function<Doubt, LocalMember> local =
        doubt -> localMember(config.identity(), new LocalMember.Usable(store, bootEpoch, doubt));
    try (StartupLoop loop = new StartupLoop(config, seeds(config.identity()), nanoClock)) {
      if (!directory.has(Mark.DISPUTED)) {
        Doubt doubt = peerUrlsFile.read().size() > 1 ? Doubt.UNCHECKED : Doubt.NONE;
        if (loop.run(local.apply(doubt), report).outcome() instanceof StartupDecision.Open) {
          return;
        }
        directory.add(Mark.DISPUTED);
      }
      log.atWarn().log("a peer has rejected the data directory as rolled back or replaced");
      StartupLoop.Result result = loop.run(local.apply(Doubt.DISPUTED), report);
      if (result.outcome() instanceof StartupDecision.SetAside) {
        setAside(directory, result.survey());
      } else {
        log.atWarn().log("using the rejected data directory, because no replacement is possible");
      }
    }
  }

  /// Has the member replaced, and sets its directory aside.
  private void discard(LockedDirectory directory, Throwable reason)
      throws IOException, DataDirectoryException, InterruptedException {
    Identity identity =
        peerUrlsFile.read().isEmpty() && !(config.identity().discovery() instanceof Discovery.None)
            ? Bootstrapper.discover(config.identity())
            : config.identity();
    List<List<String>> seeds = seeds(identity);
    if (seeds.isEmpty() && identity.autoReplace().orElseThrow().endpoints().isEmpty()) {
      throw new DataDirectoryException("this member has no peers to recover from", reason);
    }
    try (StartupLoop loop = new StartupLoop(config, seeds, nanoClock)) {
      LocalMember local = localMember(identity, new LocalMember.Stale(readableIdentity(directory)));
      PeerReport report = PeerReport.newBuilder().setState(State.STALE).build();
      setAside(directory, loop.run(local, report).survey());
    }
  }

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

  private void setAside(LockedDirectory directory, Survey survey) throws IOException {
    peerUrlsFile.write(survey.latest().orElseThrow().getMembership().getMembersList());
    String name = directory.setAside();
    actions.record(
        AutomaticActions.Kind.DIRECTORY_SET_ASIDE,
        "moved its stale files to %s in its member and log directories".formatted(name));
  }

  /// Finds out which member an empty directory is to become.
  private BootstrapInfo bootstrap()
      throws IOException, DataDirectoryException, InterruptedException {
    Identity identity = Bootstrapper.discover(config.identity());
    Origin origin = origin(identity);
    StartupLoop.Result result;
    try (StartupLoop loop = new StartupLoop(config, seeds(identity), nanoClock)) {
      result =
          loop.run(
              localMember(identity, new LocalMember.Empty(origin)),
              PeerReport.newBuilder().setState(State.EMPTY).build());
    }
    if (!(result.outcome() instanceof StartupDecision.TakeOver(var self))) {
      return initialMember(identity);
    }
    PeerReport cluster = result.survey().latest().orElseThrow();
    if (origin == Origin.NEW_CLUSTER) {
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

  private static LocalMember localMember(Identity identity, LocalMember.Directory directory) {
    return new LocalMember(identity.name(), peerUrls(identity), directory);
  }

  /// The cluster knows an initial member by its URLs in the initial cluster, which can be aliases
  /// of the advertised ones.
  private static List<String> peerUrls(Identity identity) {
    List<ListenUrl> advertised = identity.advertisedUrls().peerUrls();
    return MemberIds.sortedUrls(
        identity.cluster().verifyBootstrap(identity.name(), advertised).isEmpty()
            ? identity.cluster().members().getOrDefault(identity.name(), advertised)
            : advertised);
  }

  /// Returns the peer URLs of the other initial members, and of those last seen in the cluster.
  private List<List<String>> seeds(Identity identity) throws IOException {
    List<String> own = peerUrls(identity);
    return Stream.concat(
            identity.cluster().members().values().stream().map(MemberIds::sortedUrls),
            peerUrlsFile.read().stream())
        .filter(urls -> Collections.disjoint(urls, own))
        .distinct()
        .toList();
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
        translate(
            () -> {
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

  private <T> T translate(Step<T> step) throws DataDirectoryException {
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
