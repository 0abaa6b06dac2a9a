package io.kvorum.server.bootstrap;

import io.kvorum.backup.EtcdImport;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataFailure;
import io.kvorum.replica.data.Foundation;
import io.kvorum.replica.data.MemberFiles;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.membership.ReachedVersion;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens the data directory of a member, and bootstraps it first if it is new: as an initial member
/// of a new cluster, or as a member that joins a running one (spec/operations.md §5.1).
public final class Bootstrapper {
  private static final Logger log = LoggerFactory.getLogger(Bootstrapper.class);

  private Bootstrapper() {}

  /// Opens the files of a member. A data directory restored by etcdutl is converted first.
  ///
  /// @throws DataFailure if the files are unusable, or if a new member cannot join its cluster
  public static MemberFiles open(MemberConfig config, LogOptions logOptions) throws DataFailure {
    MemberConfig.Identity identity = config.identity();
    ApiVersion version = ApiVersion.of(config.reportedVersion()).orElseThrow();
    Path defaultWal = identity.dataDirectory().resolve("member").resolve("wal");
    Optional<Path> wal =
        Optional.of(identity.logDirectory()).filter(path -> !path.equals(defaultWal));
    EtcdImport.convertIfPresent(identity.dataDirectory(), wal, logOptions);
    return MemberFiles.open(
        DataDirectory.open(identity.dataDirectory(), wal, () -> bootstrap(config, version)),
        new MemberFiles.Options(
            version,
            config.storage().engineMemoryBytes(),
            logOptions,
            identity.mode() == MemberConfig.BootstrapMode.FORCE_NEW_CLUSTER
                ? Optional.of(MemberIds.texts(identity.advertised().peerUrls()))
                : Optional.empty()));
  }

  /// Resolves the bootstrap state for a new data directory from the configuration and by querying
  /// peers.
  ///
  /// @param version the API version that this member supports
  /// @throws DataFailure with etcd's message, if the configuration or the peers do not allow
  ///   bootstrapping
  private static Foundation bootstrap(MemberConfig config, ApiVersion version) throws DataFailure {
    TlsConfig tls = config.encryption().members();
    if (config.identity().discovery() instanceof Discovery.Join join) {
      return admitted(config.identity(), join, version, tls);
    }
    MemberConfig.Identity named = named(config.identity());
    return switch (named.cluster().state()) {
      case NEW -> founder(met(named), tls);
      case EXISTING -> joiner(named, version, tls);
    };
  }

  /// Adds this member to a running cluster and returns its bootstrap state.
  private static Foundation admitted(
      MemberConfig.Identity identity, Discovery.Join join, ApiVersion version, TlsConfig tls)
      throws DataFailure {
    JoinRequest.Admitted cluster;
    try {
      cluster = JoinRequest.seek(identity, join, tls);
    } catch (DiscoveryFailure e) {
      throw new DataFailure(e);
    }
    refuseIncompatible(RemoteCluster.of(cluster.members(), tls), version);
    if (new RemoteCluster.Known(cluster.clusterId(), cluster.members())
        .hasStarted(cluster.self())) {
      throw alreadyStarted(cluster.self());
    }
    return new Foundation(
        cluster.clusterId(), cluster.self(), cluster.members(), Foundation.Kind.JOINER);
  }

  /// Returns the identity with its member list resolved from the configuration or DNS.
  private static MemberConfig.Identity named(MemberConfig.Identity identity) throws DataFailure {
    if (identity.discovery() instanceof Discovery.Dns dns) {
      try {
        return checked(identity.in(DnsDiscovery.find(identity, dns)));
      } catch (DiscoveryFailure e) {
        throw new DataFailure(e);
      }
    }
    return checked(identity);
  }

  /// Returns the identity with its initial members resolved through the discovery service, if one
  /// is configured.
  private static MemberConfig.Identity met(MemberConfig.Identity identity) throws DataFailure {
    if (!(identity.discovery() instanceof Discovery.Registry registry)) {
      return identity;
    }
    try {
      return checked(identity.in(Registry.join(identity, registry)));
    } catch (DiscoveryFailure e) {
      log.atWarn()
          .addKeyValue("discovery-token", registry.token())
          .addKeyValue("error", e.getMessage())
          .log("failed to bootstrap; discovery token was already used");
      log.atWarn().log("do not reuse discovery token; generate a new one to bootstrap a cluster");
      throw new DataFailure("failed to join discovery cluster (" + e.getMessage() + ")", e);
    }
  }

  private static MemberConfig.Identity checked(MemberConfig.Identity identity) throws DataFailure {
    Optional<String> refusal =
        identity.cluster().refusal(identity.name(), identity.advertised().peerUrls());
    if (refusal.isPresent()) {
      throw new DataFailure(refusal.get());
    }
    return identity;
  }

  private static Foundation founder(MemberConfig.Identity identity, TlsConfig tls)
      throws DataFailure {
    Foundation foundation =
        Foundation.ofFounder(
            identity.name(), identity.cluster().members(), identity.cluster().token());
    if (RemoteCluster.reachedFrom(identity.name(), identity.cluster(), tls)
        .hasStarted(foundation.self())) {
      throw alreadyStarted(foundation.self());
    }
    return foundation;
  }

  private static Foundation joiner(
      MemberConfig.Identity identity, ApiVersion version, TlsConfig tls) throws DataFailure {
    RemoteCluster remote = RemoteCluster.reachedFrom(identity.name(), identity.cluster(), tls);
    RemoteCluster.Known known =
        remote
            .ask()
            .orElseThrow(
                () ->
                    new DataFailure(
                        "cannot fetch cluster info from peer urls: could not retrieve cluster"
                            + " information from the given URLs"));
    Optional<String> mismatch = mismatch(identity.cluster().members(), known.members());
    if (mismatch.isPresent()) {
      throw new DataFailure("error validating peerURLs " + mismatch.get());
    }
    refuseIncompatible(remote, version);
    MemberId self = Foundation.idOf(identity.name(), identity.cluster().members(), known.members());
    if (known.hasStarted(self)) {
      throw alreadyStarted(self);
    }
    return new Foundation(known.clusterId(), self, known.members(), Foundation.Kind.JOINER);
  }

  private static void refuseIncompatible(RemoteCluster remote, ApiVersion version)
      throws DataFailure {
    Optional<ReachedVersion> reached = remote.reached();
    if (reached.isPresent() && !reached.get().admits(version, FeatureLevel.newest())) {
      throw new DataFailure(
          "incompatible with current running cluster: it has reached %s, this member supports %s"
              .formatted(reached.get(), version));
    }
  }

  /// Returns the error for a member that is bootstrapped twice. A member that lost its data has
  /// also lost its votes (raft-M12).
  private static DataFailure alreadyStarted(MemberId self) {
    return new DataFailure(
        "member "
            + self
            + " has already been bootstrapped; if its data is lost, remove it from the cluster and"
            + " add it again");
  }

  /// Describes how the initial cluster differs from the running one, or returns empty if their
  /// members match.
  private static Optional<String> mismatch(
      Map<String, List<ListenUrl>> initial, List<Member> running) {
    String about = "{" + RemoteCluster.describe(running) + "}: ";
    if (initial.size() != running.size()) {
      return Optional.of(about + "member count is unequal");
    }
    List<List<String>> told = initial.values().stream().map(MemberIds::texts).toList();
    return running.stream()
        .filter(member -> !told.contains(member.getPeerUrlsList().stream().sorted().toList()))
        .findFirst()
        .map(
            stranger ->
                about
                    + "PeerURLs: no match found for existing member ("
                    + Long.toHexString(stranger.getId())
                    + ", "
                    + stranger.getPeerUrlsList()
                    + ")");
  }
}
