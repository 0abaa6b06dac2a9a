package io.kvorum.replica.data;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.log.LogFiles;
import io.kvorum.raft.log.OpenedLog;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.KnownPeers;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.data.MemberStorage.ForcedRecovery;
import io.kvorum.replica.proto.command.ClusterVersion;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Implements `--force-new-cluster` by modifying a stopped member's log to make it the only member
/// of its cluster (decision 20).
///
/// Appends one configuration entry in a new term, records a vote for this member, and advances the
/// commit index to that entry. The log then looks as if the member had won an election and
/// committed the change, so startup proceeds normally. The entry starts a new incarnation, and a
/// marker keeps later starts from appending another.
///
/// If the entry bumps the revision, one that raises the feature level precedes it. An earlier build
/// thus stops before it would apply the bump in another way.
final class ForceNewCluster {
  private static final Logger log = LoggerFactory.getLogger(ForceNewCluster.class);

  private static final String MARKER = "forced";

  private ForceNewCluster() {}

  /// Returns whether the cluster was forced, and every start since has had the flag too.
  static boolean isMarked(DataDirectory directory) throws IOException {
    return directory.files(directory.knownPeersDirectory()).list().contains(MARKER);
  }

  static void clearMarker(DataDirectory directory) throws IOException {
    if (isMarked(directory)) {
      LogFiles files = directory.files(directory.knownPeersDirectory());
      files.delete(MARKER);
      files.forceDirectory();
    }
  }

  /// Durably appends the entry and logs a warning.
  ///
  /// @param storedState the cluster state at the applied index
  /// @param version this member's API version, which is the cluster's from now on
  /// @throws DataDirectoryException if the member has no data to start a cluster from
  static void apply(
      OpenedLog openedLog,
      DataDirectory directory,
      ClusterState storedState,
      ForcedRecovery recovery,
      ApiVersion version)
      throws IOException, DataDirectoryException {
    RecoveredLog recovered = openedLog.recoveredLog();
    StoreIdentity identity = directory.identity();
    long incarnationId = Incarnation.newId(new SecureRandom());
    Persist entry = buildWrite(recovered, identity, recovery, version, incarnationId);
    log.atWarn()
        .addKeyValue("cluster-id", Long.toHexString(identity.clusterId()))
        .addKeyValue("local-member-id", identity.memberId())
        .addKeyValue("removed-members", otherMembers(identity.memberId(), storedState))
        .addKeyValue("commit-index", recovered.hardState().commitIndex())
        .addKeyValue("last-index", recovered.lastIndex())
        .addKeyValue("revision-bump", recovery.revisionBump())
        .log(
            "FORCING A NEW CLUSTER: all other members are permanently"
                + " removed, and data stored only on them is lost; remove --force-new-cluster"
                + " before the next restart");
    openedLog.log().append(List.of(entry));
    IncarnationFile.update(directory, Incarnation.forced(incarnationId));
    LogFiles files = directory.files(directory.knownPeersDirectory());
    // The entry cannot remove a peer that has rejected this member from outside its configuration.
    KnownPeers.open(files, identity.storeUuid()).dropRejections(peer -> true);
    StoreIdentity.replaceFile(files, MARKER, "");
  }

  /// Returns the log write: the entries, and a hard state that commits them and all earlier ones.
  static Persist buildWrite(
      RecoveredLog recovered,
      StoreIdentity identity,
      ForcedRecovery recovery,
      ApiVersion version,
      long incarnationId)
      throws DataDirectoryException {
    if (recovered.lastIndex() <= BootstrapInfo.BOOTSTRAP_ENTRY.index()) {
      throw new DataDirectoryException(
          "--force-new-cluster: member "
              + identity.memberId()
              + " joined a cluster but received none of its data, so there is no state to recover"
              + " from");
    }
    long term = recovered.hardState().termAndVote().term() + 1;
    List<Entry> entries = new ArrayList<>();
    BiConsumer<EntryKind, LogCommand.Builder> append =
        (kind, command) -> {
          int sequence = entries.size() + 1;
          var proposer = new ProposalId.Proposer(identity.memberId(), recovered.bootEpoch());
          ByteString payload =
              CommandCodec.encode(
                  Principal.MEMBER,
                  command,
                  new ProposalId(proposer, sequence),
                  recovery.timeMillis());
          entries.add(
              new Entry(new EntryId(term, recovered.lastIndex() + sequence), kind, payload));
        };
    if (recovery.revisionBump() > 0) {
      var level =
          ClusterVersion.newBuilder()
              .setVersion(version.toString())
              .setFeatureLevel(FeatureLevel.SKIPPED_REVISIONS);
      append.accept(EntryKind.NORMAL, LogCommand.newBuilder().setClusterVersion(level));
    }
    MemberChange.Builder change =
        MemberChange.newBuilder()
            .setSoleMember(
                MemberChange.SoleMember.newBuilder()
                    .setId(identity.memberId().value())
                    .addAllPeerUrls(recovery.peerUrls())
                    .setRevisionBump(recovery.revisionBump())
                    .setIncarnationId(incarnationId));
    append.accept(EntryKind.CONFIGURATION, LogCommand.newBuilder().setMemberChange(change));
    TermAndVote ownTerm = new TermAndVote(term, Optional.of(identity.memberId()));
    return new Persist(
        1,
        Optional.of(new HardState(ownTerm, entries.getLast().id().index())),
        entries,
        Optional.empty());
  }

  private static List<MemberId> otherMembers(MemberId self, ClusterState storedState) {
    return storedState.membership().getMembersList().stream()
        .map(member -> new MemberId(member.getId()))
        .filter(member -> !member.equals(self))
        .toList();
  }
}
