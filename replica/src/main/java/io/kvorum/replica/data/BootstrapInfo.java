package io.kvorum.replica.data;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// The information needed to initialize a new data directory: the member ID, the cluster ID and the
/// member list (spec/operations.md §5.1).
///
/// @param members for an initial member, the initial configuration; for a joining member, the peers
///   to connect to until the leader sends it a snapshot
public record BootstrapInfo(long clusterId, MemberId self, List<Member> members, Kind kind) {
  static final EntryId BOOTSTRAP_ENTRY = new EntryId(1, 1);

  public BootstrapInfo {
    members = List.copyOf(members);
  }

  /// Whether the member bootstraps a new cluster or joins an existing one.
  public enum Kind {
    /// An initial member of a new cluster. All initial members start from the same state.
    NEW_CLUSTER,
    /// A member added to a running cluster. It starts empty and receives its data from the leader.
    EXISTING_CLUSTER
  }

  /// Derives the IDs of a new cluster and its initial members, without contacting any of them.
  ///
  /// @param cluster the peer URLs of each initial member by name; must contain `name`
  /// @param token the initial cluster token
  public static BootstrapInfo forNewCluster(
      String name, Map<String, List<ListenUrl>> cluster, String token) {
    List<Member> initialMembers =
        cluster.values().stream()
            .map(MemberIds::sortedUrls)
            .map(urls ->
                Member.newBuilder()
                    .setId(MemberIds.computeMemberId(urls, token).value())
                    .addAllPeerUrls(urls)
                    .build())
            .toList();
    long clusterId =
        MemberIds.computeClusterId(
            initialMembers.stream().map(member -> new MemberId(member.getId())).toList());
    return new BootstrapInfo(
        clusterId, findMemberId(name, cluster, initialMembers), initialMembers, Kind.NEW_CLUSTER);
  }

  /// Returns the ID of the member in `members` whose peer URLs match those listed for `name` in
  /// `cluster`.
  public static MemberId findMemberId(
      String name, Map<String, List<ListenUrl>> cluster, List<Member> members) {
    List<String> peerUrls = MemberIds.sortedUrls(cluster.getOrDefault(name, List.of()));
    return members.stream()
        .filter(member -> member.getPeerUrlsList().stream().sorted().toList().equals(peerUrls))
        .map(member -> new MemberId(member.getId()))
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("local member not found in the initial cluster"));
  }

  /// Durably creates the log and the store, and returns them open.
  ///
  /// Every initial member starts from the same state: a snapshot at index 1, term 1 that contains
  /// only the configuration (raft-M14). A joining member starts empty and receives a snapshot from
  /// the leader.
  public StoreAndLog initialize(
      DataDirectory directory, StoreOptions storeOptions, LogOptions logOptions)
      throws IOException {
    return initialize(directory, storeOptions, logOptions, Incarnation.NONE.origin());
  }

  /// Like [#initialize(DataDirectory, StoreOptions, LogOptions)], for a member that may enter only
  /// an incarnation with this origin.
  public StoreAndLog initialize(
      DataDirectory directory, StoreOptions storeOptions, LogOptions logOptions, long origin)
      throws IOException {
    SnapshotMetadata initialSnapshot =
        switch (kind) {
          case NEW_CLUSTER ->
              new SnapshotMetadata(BOOTSTRAP_ENTRY, ClusterState.toConfiguration(members));
          case EXISTING_CLUSTER -> new SnapshotMetadata(EntryId.NONE, Configuration.EMPTY);
        };
    SegmentedLog.create(
        directory.files(directory.wal()),
        directory.identity().toLogIdentity(),
        logOptions,
        initialSnapshot);
    MvccStore store =
        MvccStore.create(
            directory.database(),
            storeOptions,
            batch -> {
              ClusterState.bootstrap(batch, members, origin);
              batch.commit(initialSnapshot.id().index(), initialSnapshot.id().term());
            });
    try {
      directory.markBootstrapped();
      return new StoreAndLog(
          store, StoreAndLog.openLog(directory, logOptions, store::appliedIndex));
    } catch (Throwable failure) {
      try (store) {
        throw failure;
      }
    }
  }
}
