package io.kvorum.server.member.bootstrap;

import static io.kvorum.server.config.KvorumSettings.BOOTSTRAP_WITH_QUORUM;
import static io.kvorum.server.config.KvorumSettings.ETCD_VERSION;
import static io.kvorum.server.config.KvorumSettings.FORCE_NEW_CLUSTER_BUMP;
import static io.kvorum.server.config.MaintenanceSettings.FORCE_NEW_CLUSTER;

import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.data.MemberStorage;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.lifecycle.Remedies;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the data directory of a member, and bootstraps it first if it is new: as an initial member
/// of a new cluster, or as a member that joins a running one (spec/operations.md §5.1).
public final class Bootstrapper {
  private static final Logger log = LoggerFactory.getLogger(Bootstrapper.class);
  private static final int MAX_LOOKUPS = 30;
  private static final Duration LOOKUP_INTERVAL = Duration.ofSeconds(1);

  private Bootstrapper() {}

  /// Locks and opens a member's data directory. `bootstrapper` decides what a new one becomes.
  ///
  /// @throws DataDirectoryException if it is unusable, or if a new member cannot join its cluster
  public static DataDirectory openDirectory(
      MemberConfig config,
      LogOptions logOptions,
      Lifecycle lifecycle,
      DataDirectory.Bootstrapper bootstrapper)
      throws DataDirectoryException {
    MemberConfig.Identity identity = config.identity();
    Path defaultWal = identity.dataDirectory().resolve("member").resolve("wal");
    Optional<Path> wal =
        Optional.of(identity.logDirectory()).filter(path -> !path.equals(defaultWal));
    return DataDirectory.open(
        identity.dataDirectory(),
        wal,
        logOptions.syncMode(),
        () -> {
          if (config.get(FORCE_NEW_CLUSTER)) {
            throw new DataDirectoryException(
                "--force-new-cluster: data directory "
                    + identity.dataDirectory()
                    + " is empty; set the flag only on the one member whose data is to be kept");
          }
          lifecycle.on(new LifecycleEvent.DirectoryEmpty());
          return bootstrapper.resolve();
        });
  }

  /// Opens the store and the log. The result owns `directory`, which is closed if this fails.
  ///
  /// @throws DataDirectoryException if the files are unusable
  public static MemberStorage openStorage(
      MemberConfig config,
      DataDirectory directory,
      StoreOptions storeOptions,
      LogOptions logOptions)
      throws DataDirectoryException {
    return MemberStorage.open(
        directory,
        new MemberStorage.Options(
            version(config),
            storeOptions,
            logOptions,
            config.get(FORCE_NEW_CLUSTER)
                ? Optional.of(
                    new MemberStorage.ForcedRecovery(
                        MemberIds.sortedUrls(config.identity().advertisedUrls().peerUrls()),
                        config.get(FORCE_NEW_CLUSTER_BUMP),
                        System.currentTimeMillis()))
                : Optional.empty()));
  }

  private static ApiVersion version(MemberConfig config) {
    return ApiVersion.parse(config.get(ETCD_VERSION)).orElseThrow();
  }

  /// Returns the identity with its initial members discovered and verified. A member that joins has
  /// none.
  public static MemberConfig.Identity discover(MemberConfig.Identity identity)
      throws DataDirectoryException {
    if (identity.discovery() instanceof Discovery.Join) {
      return identity;
    }
    MemberConfig.Identity resolved =
        verify(
            identity.discovery() instanceof Discovery.Dns dns
                ? identity.withCluster(DnsDiscovery.discover(identity, dns))
                : identity);
    return switch (resolved.cluster().state()) {
      case NEW -> resolveDiscovery(resolved);
      case EXISTING -> resolved;
    };
  }

  /// Throws if this member is too old for the cluster of `members`.
  public static void checkCompatible(MemberConfig config, List<Member> members)
      throws DataDirectoryException {
    checkCompatible(RemoteClusterClient.of(members, config.tls().peers()), version(config));
  }

  /// Returns the URL, if any, where another process is already running as this member, which means
  /// that this data directory is a copy. Peers cannot detect this case, because it looks like a
  /// restart to them.
  ///
  /// @param localUrls this member's peer URLs
  public static Optional<String> findDuplicate(
      MemberConfig config, MemberId self, long clusterId, List<String> localUrls) {
    return RemoteClusterClient.findDuplicate(self, clusterId, localUrls, config.tls().peers());
  }

  /// Resolves the bootstrap state for a new data directory from the configuration and by querying
  /// peers. For a new cluster, that can wait indefinitely, until the thread is interrupted.
  ///
  /// @throws DataDirectoryException with etcd's message, if the configuration or the peers do not
  ///   allow bootstrapping
  public static BootstrapInfo bootstrap(
      MemberConfig config, BootstrapGuard guard, PeerEndpoint peers, Lifecycle lifecycle)
      throws DataDirectoryException {
    if (config.identity().discovery() instanceof Discovery.Join join) {
      return joinCluster(config, join);
    }
    MemberConfig.Identity resolved = discover(config.identity());
    return switch (resolved.cluster().state()) {
      case NEW -> forNewCluster(config, guard, resolved, peers, lifecycle);
      case EXISTING -> forExistingCluster(resolved, version(config), config.tls().peers());
    };
  }

  /// Adds this member to a running cluster and returns its bootstrap state.
  private static BootstrapInfo joinCluster(MemberConfig config, Discovery.Join join)
      throws DataDirectoryException {
    BootstrapInfo cluster =
        ClusterJoiner.joinCluster(config.identity(), join, config.tls().peers());
    checkCompatible(config, cluster.members());
    if (new RemoteClusterClient.ClusterInfo(cluster.clusterId(), cluster.members())
        .hasStarted(cluster.self())) {
      throw alreadyBootstrappedError(cluster.self());
    }
    return cluster;
  }

  /// Returns the identity with its initial members resolved through the discovery service, if one
  /// is configured.
  private static MemberConfig.Identity resolveDiscovery(MemberConfig.Identity identity)
      throws DataDirectoryException {
    if (!(identity.discovery() instanceof Discovery.Registry registry)) {
      return identity;
    }
    try {
      return verify(identity.withCluster(V3Discovery.join(identity, registry)));
    } catch (DiscoveryException e) {
      log.atWarn()
          .addKeyValue("discovery-token", registry.token())
          .addKeyValue("error", e.getMessage())
          .log("failed to bootstrap; discovery token was already used");
      log.atWarn().log("do not reuse discovery token; generate a new one to bootstrap a cluster");
      throw new DiscoveryException("failed to join discovery cluster (" + e.getMessage() + ")", e);
    }
  }

  private static MemberConfig.Identity verify(MemberConfig.Identity identity)
      throws DataDirectoryException {
    List<ListenUrl> advertised = identity.advertisedUrls().peerUrls();
    List<ListenUrl> listed = identity.cluster().members().getOrDefault(identity.name(), List.of());
    if (listed.size() == advertised.size() && !listed.containsAll(advertised)) {
      awaitResolvable(Stream.concat(listed.stream(), advertised.stream()).toList());
    }
    Optional<String> error = identity.cluster().verifyBootstrap(identity.name(), advertised);
    if (error.isPresent()) {
      throw new DataDirectoryException(error.get());
    }
    return identity;
  }

  /// A container's name can appear in DNS only after the container has started.
  private static void awaitResolvable(List<ListenUrl> urls) throws DiscoveryException {
    StartupProgressLogger wait = StartupProgressLogger.begin("the addresses of " + urls);
    try (wait) {
      for (int i = 0; i < MAX_LOOKUPS && urls.stream().anyMatch(Bootstrapper::isUnresolved); i++) {
        ClusterJoiner.sleep(LOOKUP_INTERVAL);
      }
    }
  }

  private static boolean isUnresolved(ListenUrl url) {
    return !url.scheme().isUnixSocket()
        && new InetSocketAddress(url.host(), url.port()).isUnresolved();
  }

  private static BootstrapInfo forNewCluster(
      MemberConfig config,
      BootstrapGuard guard,
      MemberConfig.Identity identity,
      PeerEndpoint peers,
      Lifecycle lifecycle)
      throws DataDirectoryException {
    BootstrapInfo bootstrap =
        BootstrapInfo.forNewCluster(
            identity.name(), identity.cluster().members(), identity.cluster().token());
    MemberId self = bootstrap.self();
    var remote =
        RemoteClusterClient.forPeers(identity.name(), identity.cluster(), config.tls().peers());
    if (remote.hasStarted(self)) {
      throw alreadyBootstrappedError(self);
    }
    Optional<String> adopting = remote.findAdoptingPeer();
    if (adopting.isPresent()) {
      throw new DataDirectoryException(
          "the data directory is empty, but the member at %s has etcd's data; check that this"
                  .formatted(adopting.get())
              + " member's volume is mounted");
    }
    Optional<String> conflict = guard.findExistingCluster();
    if (conflict.isPresent()) {
      return forLateMember(
          self,
          remote
              .fetchFormedCluster(bootstrap.clusterId())
              .orElseThrow(() -> new DataDirectoryException(conflict.get())));
    }
    if (config.get(BOOTSTRAP_WITH_QUORUM)) {
      return bootstrap;
    }
    Optional<PeerReport> withData = new InitialMembers(bootstrap, config).await(peers, lifecycle);
    if (withData.isEmpty()) {
      return bootstrap;
    }
    var cluster =
        new RemoteClusterClient.ClusterInfo(
            bootstrap.clusterId(), withData.get().getMembership().getMembersList());
    BootstrapInfo late = forLateMember(self, cluster);
    // A cluster that was formed empty had a quorum without this member, which can follow its log
    // from the start. A restored one may have had none, and its data is not in the log.
    return withData.get().getIncarnationOrigin() == Incarnation.NONE.origin() ? bootstrap : late;
  }

  /// An initial member whose cluster has data starts like one that was added, so that it cannot be
  /// elected empty.
  private static BootstrapInfo forLateMember(MemberId self, RemoteClusterClient.ClusterInfo cluster)
      throws DataDirectoryException {
    boolean isRemoved = cluster.members().stream().noneMatch(it -> it.getId() == self.value());
    if (isRemoved || cluster.hasStarted(self)) {
      throw alreadyBootstrappedError(self);
    }
    return new BootstrapInfo(
        cluster.clusterId(), self, cluster.members(), BootstrapInfo.Kind.EXISTING_CLUSTER);
  }

  private static BootstrapInfo forExistingCluster(
      MemberConfig.Identity identity, ApiVersion version, TlsConfig tls)
      throws DataDirectoryException {
    RemoteClusterClient remote =
        RemoteClusterClient.forPeers(identity.name(), identity.cluster(), tls);
    RemoteClusterClient.ClusterInfo info =
        remote
            .fetchClusterInfo()
            .orElseThrow(() ->
                new DataDirectoryException(
                    "cannot fetch cluster info from peer urls: could not retrieve cluster"
                        + " information from the given URLs"));
    Map<String, List<ListenUrl>> members = identity.cluster().spelledAs(info.members());
    Optional<String> mismatch = describeMismatch(members, info.members());
    if (mismatch.isPresent()) {
      throw new DataDirectoryException("error validating peerURLs " + mismatch.get());
    }
    checkCompatible(remote, version);
    MemberId self = BootstrapInfo.findMemberId(identity.name(), members, info.members());
    if (info.hasStarted(self)) {
      throw alreadyBootstrappedError(self);
    }
    return new BootstrapInfo(
        info.clusterId(), self, info.members(), BootstrapInfo.Kind.EXISTING_CLUSTER);
  }

  private static void checkCompatible(RemoteClusterClient remote, ApiVersion version)
      throws DataDirectoryException {
    Optional<RemoteClusterVersion> clusterVersion = remote.fetchVersion();
    if (clusterVersion.isPresent()
        && !clusterVersion.get().isCompatibleWith(version, FeatureLevel.latest())) {
      throw new DataDirectoryException(
          "incompatible with current running cluster: cluster is at %s, but this member supports %s"
              .formatted(clusterVersion.get(), version));
    }
  }

  /// Returns the error for a member that is bootstrapped twice. A member that lost its data has
  /// also lost its persisted vote (raft-M12).
  private static DataDirectoryException alreadyBootstrappedError(MemberId self) {
    return new DataDirectoryException(
        "member "
            + self
            + " has already been bootstrapped; check that its volume is mounted; "
            + Remedies.REPLACE_MEMBER);
  }

  /// Describes how the initial cluster differs from the running one, or returns empty if their
  /// members match.
  private static Optional<String> describeMismatch(
      Map<String, List<ListenUrl>> initialMembers, List<Member> runningMembers) {
    String prefix = "{" + RemoteClusterClient.describe(runningMembers) + "}: ";
    if (initialMembers.size() != runningMembers.size()) {
      return Optional.of(prefix + "member count is unequal");
    }
    List<List<String>> configured =
        initialMembers.values().stream().map(MemberIds::sortedUrls).toList();
    return runningMembers.stream()
        .filter(member -> !configured.contains(member.getPeerUrlsList().stream().sorted().toList()))
        .findFirst()
        .map(unmatched ->
            prefix
                + "PeerURLs: no match found for existing member ("
                + Long.toHexString(unmatched.getId())
                + ", "
                + unmatched.getPeerUrlsList()
                + ")");
  }
}
