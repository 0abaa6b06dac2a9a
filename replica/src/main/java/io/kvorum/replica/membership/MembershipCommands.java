package io.kvorum.replica.membership;

import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.command.ApiVersion;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.ClusterVersion;
import io.kvorum.replica.proto.command.MemberAddresses;
import io.kvorum.replica.proto.command.MemberAttributes;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.RevisionBump;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Executes the commands that change the membership, member attributes and the cluster version.
///
/// Confined to the `apply` thread.
public final class MembershipCommands {
  /// A learner can be replaced every few seconds, so only this many are remembered. Forgetting one
  /// is safe, because it has never voted.
  static final int MAX_REPLACED_LEARNERS = 256;

  /// How many peer URLs of removed members are remembered.
  static final int MAX_BARRED_URLS = 256;

  private Membership membership;
  private Optional<io.kvorum.replica.proto.storage.ClusterVersion> version;

  public MembershipCommands(ClusterState initial) {
    this.membership = initial.membership();
    this.version = initial.version();
  }

  public Membership membership() {
    return membership;
  }

  public Optional<io.kvorum.replica.proto.storage.ClusterVersion> version() {
    return version;
  }

  /// Stores the name, client URLs, and settings published by a member, unless it has since been
  /// removed. The first such command also gives the incarnation its ID, and a restored cluster its
  /// revision. No client is served before that.
  public ApplyResult execute(MemberAttributes attributes, ApplyContext applyContext) {
    if (membership.getAwaitsRevisionFloor()) {
      raiseRevisionToFloor(applyContext);
    }
    if (membership.getIncarnationId() == 0) {
      store(
          membership.toBuilder().setIncarnationId(attributes.getIncarnationId()).build(),
          applyContext);
    }
    find(attributes.getMemberId())
        .ifPresent(member ->
            store(
                with(
                    member.toBuilder()
                        .setName(attributes.getName())
                        .clearSettings()
                        .addAllSettings(attributes.getSettingsList())
                        .clearClientUrls()
                        .addAllClientUrls(attributes.getClientUrlsList())
                        .build()),
                applyContext));
    return new ApplyResult.Applied(
        MemberAttributes.getDefaultInstance(), applyContext.batch().currentRevision());
  }

  private void raiseRevisionToFloor(ApplyContext applyContext) {
    ApplyBatch batch = applyContext.batch();
    RevisionBump.skipTo(
        RevisionBump.target(batch.currentRevision(), applyContext.command().getTimeMillis()),
        batch);
    store(
        membership.toBuilder()
            .setVersion(ClusterState.FORMAT_VERSION)
            .clearAwaitsRevisionFloor()
            .build(),
        applyContext);
  }

  /// Stores the peer URLs of a member.
  public ApplyResult execute(MemberAddresses addresses, ApplyContext applyContext) {
    Optional<Member> member = find(addresses.getMemberId());
    if (member.isEmpty()) {
      return rejected(MembershipError.MEMBER_NOT_FOUND);
    }
    if (isPeerUrlInUse(addresses.getPeerUrlsList(), addresses.getMemberId())) {
      return rejected(MembershipError.PEER_URL_EXISTS);
    }
    store(
        with(
            member.get().toBuilder()
                .clearPeerUrls()
                .addAllPeerUrls(addresses.getPeerUrlsList())
                .build()),
        applyContext);
    return applied(applyContext);
  }

  /// Adds, removes, replaces or promotes a member, or forces a single-member cluster. The change is
  /// revalidated because the membership may have changed since it was proposed. A rejected change
  /// has no effect.
  public ApplyResult execute(MemberChange change, ApplyContext applyContext) {
    Optional<MembershipError> rejection = validate(change);
    if (rejection.isPresent()) {
      return rejected(rejection.get());
    }
    store(
        switch (change.getChangeCase()) {
          case ADDED -> with(toMember(change.getAdded()));
          case REMOVED -> withoutMember(find(change.getRemoved()).orElseThrow());
          case REPLACED -> with(change.getReplaced());
          case PROMOTED -> with(toVoter(find(change.getPromoted()).orElseThrow()));
          case SOLE_MEMBER -> with(change.getSoleMember());
          case CHANGE_NOT_SET ->
              throw new IncompatibleVersionException(
                  "entry " + applyContext.entry() + " contains an unknown membership change");
        },
        applyContext);
    return applied(applyContext);
  }

  /// Stores the cluster version. Neither the version nor the feature level ever decreases.
  public ApplyResult execute(ClusterVersion request, ApplyContext applyContext) {
    FeatureLevel.checkSupported(request.getFeatureLevel());
    ClusterVersion updated = version.map(previous -> maxVersion(previous, request)).orElse(request);
    var stored =
        io.kvorum.replica.proto.storage.ClusterVersion.newBuilder()
            .setVersion(ClusterState.FORMAT_VERSION)
            .setClusterVersion(updated.getVersion())
            .setFeatureLevel(updated.getFeatureLevel())
            .build();
    version = Optional.of(stored);
    applyContext.batch().putMeta(ClusterMetaKey.CLUSTER_VERSION.key(), stored.toByteString());
    return new ApplyResult.Applied(
        ClusterVersion.getDefaultInstance(), applyContext.batch().currentRevision());
  }

  private static ClusterVersion maxVersion(
      io.kvorum.replica.proto.storage.ClusterVersion previous, ClusterVersion request) {
    Optional<ApiVersion> requested = ApiVersion.parse(request.getVersion());
    Optional<ApiVersion> current = ApiVersion.parse(previous.getClusterVersion());
    boolean isHigher =
        requested.isPresent()
            && (current.isEmpty() || requested.get().compareTo(current.get()) > 0);
    return ClusterVersion.newBuilder()
        .setVersion(isHigher ? request.getVersion() : previous.getClusterVersion())
        .setFeatureLevel(Math.max(previous.getFeatureLevel(), request.getFeatureLevel()))
        .build();
  }

  private Optional<MembershipError> validate(MemberChange change) {
    return switch (change.getChangeCase()) {
      case ADDED -> validate(change.getAdded());
      case REMOVED -> validateRemoval(change.getRemoved());
      case REPLACED -> validate(change.getReplaced());
      case PROMOTED ->
          find(change.getPromoted())
              .map(member ->
                  member.getLearner()
                      ? Optional.<MembershipError>empty()
                      : Optional.of(MembershipError.NOT_A_LEARNER))
              .orElse(Optional.of(MembershipError.MEMBER_NOT_FOUND));
      case SOLE_MEMBER, CHANGE_NOT_SET -> Optional.empty();
    };
  }

  private Optional<MembershipError> validate(MemberChange.Added added) {
    if (isIdInUse(added.getId())) {
      return Optional.of(MembershipError.MEMBER_EXISTS);
    }
    if (added.getAutomatic() && isBarred(added.getPeerUrlsList())) {
      return Optional.of(MembershipError.REMOVED_BY_OPERATOR);
    }
    if (isPeerUrlInUse(added.getPeerUrlsList(), added.getId())) {
      return Optional.of(MembershipError.PEER_URL_EXISTS);
    }
    long learners = membership.getMembersList().stream().filter(Member::getLearner).count();
    return added.getLearner() && learners >= added.getMaxLearners()
        ? Optional.of(MembershipError.TOO_MANY_LEARNERS)
        : Optional.empty();
  }

  /// The learner limit does not apply, because a standing learner must not keep a voter from being
  /// replaced.
  private Optional<MembershipError> validate(MemberChange.Replaced replaced) {
    Optional<MembershipError> rejection =
        ReplacementValidator.validateOnApply(membership, new MemberId(replaced.getOldId()));
    if (rejection.isPresent()) {
      return rejection;
    }
    if (isIdInUse(replaced.getNewId())) {
      return Optional.of(MembershipError.MEMBER_EXISTS);
    }
    if (isBarred(replaced.getPeerUrlsList())) {
      return Optional.of(MembershipError.REMOVED_BY_OPERATOR);
    }
    return isPeerUrlInUse(replaced.getPeerUrlsList(), replaced.getOldId())
        ? Optional.of(MembershipError.PEER_URL_EXISTS)
        : Optional.empty();
  }

  private Optional<MembershipError> validateRemoval(long id) {
    Optional<Member> member = find(id);
    if (member.isEmpty()) {
      return Optional.of(MembershipError.MEMBER_NOT_FOUND);
    }
    boolean isLastVoter =
        !member.get().getLearner()
            && membership.getMembersList().stream().filter(other -> !other.getLearner()).count()
                == 1;
    return isLastVoter ? Optional.of(MembershipError.NOT_ENOUGH_STARTED) : Optional.empty();
  }

  private Optional<Member> find(long id) {
    return membership.getMembersList().stream().filter(member -> member.getId() == id).findFirst();
  }

  private boolean isIdInUse(long id) {
    return find(id).isPresent()
        || membership.getRemovedList().contains(id)
        || membership.getReplacedLearnersList().contains(id);
  }

  private boolean isBarred(List<String> peerUrls) {
    return !Collections.disjoint(membership.getBarredPeerUrlsList(), peerUrls);
  }

  private boolean isPeerUrlInUse(List<String> peerUrls, long excludedId) {
    return membership.getMembersList().stream()
        .filter(member -> member.getId() != excludedId)
        .anyMatch(member -> !Collections.disjoint(member.getPeerUrlsList(), peerUrls));
  }

  private static Member toMember(MemberChange.Added added) {
    return Member.newBuilder()
        .setId(added.getId())
        .addAllPeerUrls(added.getPeerUrlsList())
        .setLearner(added.getLearner())
        .build();
  }

  private static Member toVoter(Member member) {
    return member.toBuilder().setLearner(false).setReplacement(false).build();
  }

  private Membership with(Member updated) {
    return with(membership, updated);
  }

  /// Adds or updates a member. Its peer URLs are no longer barred.
  private static Membership with(Membership base, Member updated) {
    List<Member> members = new ArrayList<>(base.getMembersList());
    members.removeIf(member -> member.getId() == updated.getId());
    members.add(updated);
    List<String> barred = new ArrayList<>(base.getBarredPeerUrlsList());
    barred.removeAll(updated.getPeerUrlsList());
    return ClusterState.withMembers(base, members).toBuilder()
        .clearBarredPeerUrls()
        .addAllBarredPeerUrls(barred)
        .build();
  }

  /// Only a voter's successor is promoted automatically. A plain learner's stays a learner.
  private Membership with(MemberChange.Replaced request) {
    Member old = find(request.getOldId()).orElseThrow();
    Membership.Builder remaining = otherMembers(old);
    if (old.getLearner()) {
      remaining
          .clearReplacedLearners()
          .addAllReplacedLearners(
              appendBounded(
                  membership.getReplacedLearnersList(),
                  List.of(old.getId()),
                  MAX_REPLACED_LEARNERS));
    } else {
      markRemoved(remaining, old);
    }
    return with(
        remaining.build(),
        Member.newBuilder()
            .setId(request.getNewId())
            .setName(old.getName())
            .addAllPeerUrls(request.getPeerUrlsList())
            .setLearner(true)
            .setReplacement(!old.getLearner() || old.getReplacement())
            .build());
  }

  /// Returns a membership with the given member as the sole voter and all others marked as removed.
  /// If the member itself had been removed, it is reinstated, because its log is now the cluster's
  /// log. The others' URLs are not barred, since the cluster is expected to grow again.
  private Membership with(MemberChange.SoleMember request) {
    Member soleMember =
        find(request.getId())
            .orElseGet(() ->
                Member.newBuilder()
                    .setId(request.getId())
                    .addAllPeerUrls(request.getPeerUrlsList())
                    .build());
    List<Long> removed = new ArrayList<>(membership.getRemovedList());
    removed.addAll(membership.getReplacedLearnersList());
    membership.getMembersList().forEach(member -> removed.add(member.getId()));
    removed.removeIf(id -> id == soleMember.getId());
    removed.sort(Long::compareUnsigned);
    Incarnation forced = Incarnation.forced(request.getIncarnationId());
    return with(
        membership.toBuilder()
            .setIncarnationOrigin(forced.origin())
            .setIncarnationId(forced.id())
            .clearMembers()
            .clearReplacedLearners()
            .clearRemoved()
            .addAllRemoved(removed)
            .build(),
        toVoter(soleMember));
  }

  /// Removes a member for an operator, and bars it from adding itself again.
  private Membership withoutMember(Member member) {
    Membership.Builder remaining = otherMembers(member);
    markRemoved(remaining, member);
    return remaining
        .clearBarredPeerUrls()
        .addAllBarredPeerUrls(
            appendBounded(
                membership.getBarredPeerUrlsList(), member.getPeerUrlsList(), MAX_BARRED_URLS))
        .build();
  }

  private Membership.Builder otherMembers(Member member) {
    return membership.toBuilder().removeMembers(membership.getMembersList().indexOf(member));
  }

  private static void markRemoved(Membership.Builder updated, Member member) {
    List<Long> removed = new ArrayList<>(updated.getRemovedList());
    removed.add(member.getId());
    removed.sort(Long::compareUnsigned);
    updated.clearRemoved().addAllRemoved(removed);
  }

  /// Returns the last `limit` elements of the two lists combined.
  private static <T> List<T> appendBounded(List<T> earlier, List<T> added, int limit) {
    List<T> all = new ArrayList<>(earlier);
    all.addAll(added);
    return all.subList(Math.max(0, all.size() - limit), all.size());
  }

  private void store(Membership updated, ApplyContext applyContext) {
    if (!updated.equals(membership)) {
      membership = updated;
      applyContext.batch().putMeta(ClusterMetaKey.MEMBERSHIP.key(), updated.toByteString());
    }
  }

  private static ApplyResult rejected(MembershipError rejection) {
    return new ApplyResult.Rejected(new Rejection.Membership(rejection));
  }

  /// The result omits the member list; the service reads it from the published [ClusterState].
  private static ApplyResult applied(ApplyContext applyContext) {
    return new ApplyResult.Applied(
        MemberChange.getDefaultInstance(), applyContext.batch().currentRevision());
  }
}
