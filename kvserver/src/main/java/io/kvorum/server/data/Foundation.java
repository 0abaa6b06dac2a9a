package io.kvorum.server.data;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.storage.Member;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.server.apply.ClusterState;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.ReachedVersion;
import io.kvorum.server.cluster.RemoteCluster;
import io.kvorum.server.command.ApiVersion;
import io.kvorum.server.command.FeatureLevel;
import io.kvorum.server.config.InitialCluster;
import io.kvorum.server.config.ListenUrl;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.discovery.DiscoveryFailure;
import io.kvorum.server.discovery.DnsDiscovery;
import io.kvorum.server.discovery.JoinRequest;
import io.kvorum.server.discovery.Registry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What a new data directory is created from: the ids of the member and its cluster, and the
/// members of the cluster (spec/operations.md §5.1).
///
/// @param members for a founder, the members of the first configuration; for a joiner, the peers
///   that it connects to until the leader has sent it the state
record Foundation(long clusterId, MemberId self, List<Member> members, Kind kind) {
  private static final Logger log = LoggerFactory.getLogger(Foundation.class);
  private static final EntryId FOUNDING = new EntryId(1, 1);

  Foundation {
    members = List.copyOf(members);
  }

  /// How a member comes to its cluster.
  enum Kind {
    /// The member is one of the first, which all start from the same state.
    FOUNDER,
    /// The member was added to a running cluster. It starts with an empty state, and gets its data
    /// from the leader.
    JOINER
  }

  /// Returns the foundation of a member whose data directory is new. It follows from the settings
  /// and from what the peers answer.
  ///
  /// @param version the API version that this member supports
  /// @throws DataFailure if the settings or the peers do not allow it; the message is etcd's
  static Foundation of(MemberConfig config, ApiVersion version) throws DataFailure {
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

  /// Returns the foundation of a member that first asks a running cluster to add it.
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
    return new Foundation(cluster.clusterId(), cluster.self(), cluster.members(), Kind.JOINER);
  }

  /// Returns the identity with the members of its cluster, taken from the settings or from DNS.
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

  /// Returns the identity with the founders of its cluster. They find each other through a
  /// discovery service if the settings name one.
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
    Foundation foundation = ofFounder(identity.name(), identity.cluster());
    if (RemoteCluster.reachedFrom(identity.name(), identity.cluster(), tls)
        .hasStarted(foundation.self())) {
      throw alreadyStarted(foundation.self());
    }
    return foundation;
  }

  /// Returns the foundation of one of the first members, without asking the others. The ids follow
  /// from the cluster alone, which must contain this member ([InitialCluster#refusal]).
  static Foundation ofFounder(String name, InitialCluster cluster) {
    List<Member> founders =
        cluster.members().values().stream()
            .map(MemberIds::texts)
            .map(
                urls ->
                    Member.newBuilder()
                        .setId(MemberIds.ofFounder(urls, cluster.token()).value())
                        .addAllPeerUrls(urls)
                        .build())
            .toList();
    long clusterId =
        MemberIds.ofCluster(founders.stream().map(member -> new MemberId(member.getId())).toList());
    return new Foundation(clusterId, idOf(name, cluster, founders), founders, Kind.FOUNDER);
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
    MemberId self = idOf(identity.name(), identity.cluster(), known.members());
    if (known.hasStarted(self)) {
      throw alreadyStarted(self);
    }
    return new Foundation(known.clusterId(), self, known.members(), Kind.JOINER);
  }

  private static void refuseIncompatible(RemoteCluster remote, ApiVersion version)
      throws DataFailure {
    Optional<ReachedVersion> reached = remote.reached();
    if (reached.isPresent() && !reached.get().admits(version, FeatureLevel.newest())) {
      throw new DataFailure(
          "incompatible with current running cluster: it has reached %s, this member speaks %s"
              .formatted(reached.get(), version));
    }
  }

  /// Returns the failure for a member that is founded a second time. If it has lost its data, it
  /// has also forgotten its votes (raft-M12).
  private static DataFailure alreadyStarted(MemberId self) {
    return new DataFailure(
        "member "
            + self
            + " has already been bootstrapped; if its data is lost, remove it from the cluster and"
            + " add it again");
  }

  /// Returns how the initial cluster differs from the running one; empty if both have the same
  /// members.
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

  private static MemberId idOf(String name, InitialCluster cluster, List<Member> members) {
    List<String> own = MemberIds.texts(cluster.members().getOrDefault(name, List.of()));
    return members.stream()
        .filter(member -> member.getPeerUrlsList().stream().sorted().toList().equals(own))
        .map(member -> new MemberId(member.getId()))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("the initial cluster was not checked"));
  }

  /// Creates the log and the store durably.
  ///
  /// Every founder starts from the same state: that of a snapshot at index 1 in term 1, which holds
  /// only the configuration (raft-M14). A member that joins later starts with an empty state, and
  /// gets a snapshot from the leader.
  void fill(DataDirectory directory, StoreOptions storeOptions, LogOptions logOptions)
      throws IOException {
    SnapshotMarker start =
        switch (kind) {
          case FOUNDER -> new SnapshotMarker(FOUNDING, ClusterState.votersOf(members));
          case JOINER -> new SnapshotMarker(EntryId.NONE, Configuration.EMPTY);
        };
    SegmentedLog.create(
        DirectoryFiles.at(directory.wal()), directory.identity().ofLog(), logOptions, start);
    // This store is closed at once; the thread `apply` later gets one of its own.
    try (MvccStore store =
        MvccStore.open(directory.database(), storeOptions.withRecentRecordsBytes(0))) {
      ApplyBatch batch = store.newBatch();
      ClusterState.found(batch, members);
      batch.commit(start.id().index(), start.id().term());
    }
    directory.founded();
  }
}
