package io.kvorum.replica.state;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.proto.standby.StandbyStatus;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.proto.storage.ClusterVersion;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.proto.storage.StandbyRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The replicated state other than keys and leases, as published after a batch. Immutable.
///
/// @param membership the members, sorted by ID
/// @param version the cluster version; empty until one is set
/// @param standby present if the cluster is or was a standby
public record ClusterState(
    Alarms alarms,
    Membership membership,
    Optional<ClusterVersion> version,
    Optional<StandbyRecord> standby) {
  /// The storage format version of the membership, cluster version and standby records.
  public static final int FORMAT_VERSION = 1;

  /// The format of a membership that awaits the revision floor. A build that would serve without
  /// raising the revision refuses it.
  private static final int AWAITING_FORMAT_VERSION = 2;

  private static final Comparator<Member> BY_ID =
      (a, b) -> Long.compareUnsigned(a.getId(), b.getId());

  /// Creates the state of a cluster that has never been a standby.
  public ClusterState(Alarms alarms, Membership membership, Optional<ClusterVersion> version) {
    this(alarms, membership, version, Optional.empty());
  }

  /// Loads the state from a store.
  ///
  /// @param meta looks up a metadata record of the store by key
  /// @throws InvariantViolationException if a record is missing or corrupt
  /// @throws IncompatibleVersionException if a record was written by a newer release
  public static ClusterState load(Function<String, Optional<ByteString>> meta) {
    Membership membership =
        meta.apply(ClusterMetaKey.MEMBERSHIP.key())
            .map(bytes -> ClusterMetaKey.MEMBERSHIP.parse(bytes, Membership.parser()))
            .orElseThrow(() -> new InvariantViolationException("the store was never bootstrapped"));
    ClusterMetaKey.MEMBERSHIP.checkFormat(
        membership.getVersion(),
        membership.getAwaitsRevisionFloor() ? AWAITING_FORMAT_VERSION : FORMAT_VERSION);
    Optional<ClusterVersion> version =
        meta.apply(ClusterMetaKey.CLUSTER_VERSION.key())
            .map(bytes -> ClusterMetaKey.CLUSTER_VERSION.parse(bytes, ClusterVersion.parser()));
    version.ifPresent(stored -> {
      ClusterMetaKey.CLUSTER_VERSION.checkFormat(stored.getVersion(), FORMAT_VERSION);
      FeatureLevel.checkSupported(stored.getFeatureLevel());
    });
    Alarms alarms = meta.apply(ClusterMetaKey.ALARMS.key()).map(Alarms::decode).orElse(Alarms.NONE);
    Optional<StandbyRecord> standby =
        meta.apply(ClusterMetaKey.STANDBY.key())
            .map(bytes -> ClusterMetaKey.STANDBY.parse(bytes, StandbyRecord.parser()));
    standby.ifPresent(
        stored -> ClusterMetaKey.STANDBY.checkFormat(stored.getVersion(), FORMAT_VERSION));
    return new ClusterState(alarms, membership, version, standby);
  }

  /// Returns whether the cluster is a standby that has not been promoted.
  public boolean isStandby() {
    return standby.isPresent() && standby.get().getPhase() != StandbyStatus.Phase.PROMOTED;
  }

  /// Returns the cluster's [FeatureLevel], which is the initial one until a version has been set.
  public int featureLevel() {
    return version.map(ClusterVersion::getFeatureLevel).orElse(FeatureLevel.INITIAL);
  }

  /// Returns whether the cluster is a standby that has only a part of its source's keys.
  public boolean isCopying() {
    return standby.isPresent() && (!standby.get().getHasCopy() || standby.get().hasLoad());
  }

  /// Returns a copy of `membership` with the given members, sorted by ID.
  public static Membership withMembers(Membership membership, List<Member> members) {
    return membership.toBuilder()
        .clearMembers()
        .addAllMembers(members.stream().sorted(BY_ID).toList())
        .build();
  }

  /// Returns the Raft configuration derived from the membership. It is empty at index 0: a joining
  /// member knows its peers' addresses, but not yet which of them are voters.
  public Configuration configurationAt(long appliedIndex) {
    return appliedIndex == 0 ? Configuration.EMPTY : toConfiguration(membership.getMembersList());
  }

  /// Returns the configuration in which every member that is not a learner is a voter.
  public static Configuration toConfiguration(List<Member> members) {
    return Configuration.of(ids(members, false), ids(members, true));
  }

  private static List<MemberId> ids(List<Member> members, boolean learners) {
    return members.stream()
        .filter(member -> member.getLearner() == learners)
        .map(member -> new MemberId(member.getId()))
        .toList();
  }

  /// Returns whether the member is a learner.
  public boolean isLearner(MemberId member) {
    return membership.getMembersList().stream()
        .anyMatch(candidate -> candidate.getId() == member.value() && candidate.getLearner());
  }

  /// Returns whether the member is a learner that has replaced a voter.
  public boolean isReplacement(MemberId member) {
    return replacements(membership).contains(member);
  }

  /// Returns the learners that have replaced a voter and await their promotion.
  public static List<MemberId> replacements(Membership membership) {
    return ids(membership.getMembersList().stream().filter(Member::getReplacement).toList(), true);
  }

  /// Returns whether the member has been removed or replaced. Its ID is not accepted again.
  public boolean isRemoved(MemberId member) {
    return isRemoved(membership, member);
  }

  /// See [#isRemoved(MemberId)].
  public static boolean isRemoved(Membership membership, MemberId member) {
    return membership.getRemovedList().contains(member.value())
        || membership.getReplacedLearnersList().contains(member.value());
  }

  /// Writes the initial membership of a new cluster, which must be identical on all members.
  public static void bootstrap(ApplyBatch batch, List<Member> members) {
    bootstrap(batch, members, 0);
  }

  /// Like [#bootstrap(ApplyBatch, List)], for a cluster that is restored from a backup.
  public static void bootstrap(ApplyBatch batch, List<Member> members, long backupFingerprint) {
    Membership empty =
        Membership.newBuilder()
            .setVersion(FORMAT_VERSION)
            .setIncarnationOrigin(backupFingerprint)
            .build();
    batch.putMeta(ClusterMetaKey.MEMBERSHIP.key(), withMembers(empty, members).toByteString());
  }

  /// Like [#bootstrap(ApplyBatch, List, long)], for a cluster whose first command is to raise its
  /// revision to the [floor][RevisionBump]. The fingerprint changes too, because a member that was
  /// restored to the same revision by another tool would not do that.
  public static void bootstrapWithBump(
      ApplyBatch batch, List<Member> members, long backupFingerprint) {
    Membership empty =
        Membership.newBuilder()
            .setVersion(AWAITING_FORMAT_VERSION)
            .setAwaitsRevisionFloor(true)
            .setIncarnationOrigin(backupFingerprint << 1)
            .build();
    batch.putMeta(ClusterMetaKey.MEMBERSHIP.key(), withMembers(empty, members).toByteString());
  }

  /// Returns the incarnation, which has an ID by the time the member serves clients.
  public Incarnation incarnation() {
    return new Incarnation(membership.getIncarnationOrigin(), membership.getIncarnationId());
  }
}
