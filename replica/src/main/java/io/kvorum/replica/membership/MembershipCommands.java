package io.kvorum.replica.membership;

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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/// Executes the commands that change the membership, member attributes and the cluster version.
///
/// Confined to the `apply` thread.
public final class MembershipCommands {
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

  /// Stores the name and client URLs published by a member. Does nothing if the member has since
  /// been removed.
  public ApplyResult execute(MemberAttributes attributes, ApplyContext applyContext) {
    find(attributes.getMemberId())
        .ifPresent(
            member ->
                store(
                    with(
                        member.toBuilder()
                            .setName(attributes.getName())
                            .clearClientUrls()
                            .addAllClientUrls(attributes.getClientUrlsList())
                            .build()),
                    applyContext));
    return new ApplyResult.Applied(
        MemberAttributes.getDefaultInstance(), applyContext.batch().currentRevision());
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

  /// Adds, removes or promotes a member, or forces a single-member cluster. The change is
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
          case REMOVED -> withoutMember(change.getRemoved());
          case PROMOTED ->
              with(find(change.getPromoted()).orElseThrow().toBuilder().setLearner(false).build());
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
      case PROMOTED ->
          find(change.getPromoted())
              .map(
                  member ->
                      member.getLearner()
                          ? Optional.<MembershipError>empty()
                          : Optional.of(MembershipError.NOT_A_LEARNER))
              .orElse(Optional.of(MembershipError.MEMBER_NOT_FOUND));
      case SOLE_MEMBER, CHANGE_NOT_SET -> Optional.empty();
    };
  }

  private Optional<MembershipError> validate(MemberChange.Added added) {
    if (find(added.getId()).isPresent() || membership.getRemovedList().contains(added.getId())) {
      return Optional.of(MembershipError.MEMBER_EXISTS);
    }
    if (isPeerUrlInUse(added.getPeerUrlsList(), added.getId())) {
      return Optional.of(MembershipError.PEER_URL_EXISTS);
    }
    long learners = membership.getMembersList().stream().filter(Member::getLearner).count();
    return added.getLearner() && learners >= added.getMaxLearners()
        ? Optional.of(MembershipError.TOO_MANY_LEARNERS)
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

  private Membership with(Member updated) {
    List<Member> members = new ArrayList<>(membership.getMembersList());
    members.removeIf(member -> member.getId() == updated.getId());
    members.add(updated);
    return ClusterState.withMembers(membership, members);
  }

  private Membership withoutMember(long id) {
    List<Long> removed = new ArrayList<>(membership.getRemovedList());
    removed.add(id);
    removed.sort(Long::compareUnsigned);
    List<Member> members = new ArrayList<>(membership.getMembersList());
    members.removeIf(member -> member.getId() == id);
    return ClusterState.withMembers(membership, members).toBuilder()
        .clearRemoved()
        .addAllRemoved(removed)
        .build();
  }

  /// Returns a membership with the given member as the sole voter and all others marked as removed.
  /// If the member itself had been removed, it is reinstated, because its log is now the cluster's
  /// log.
  private Membership with(MemberChange.SoleMember request) {
    Member soleMember =
        find(request.getId())
            .orElseGet(
                () ->
                    Member.newBuilder()
                        .setId(request.getId())
                        .addAllPeerUrls(request.getPeerUrlsList())
                        .build())
            .toBuilder()
            .setLearner(false)
            .build();
    List<Long> removed = new ArrayList<>(membership.getRemovedList());
    membership.getMembersList().forEach(member -> removed.add(member.getId()));
    removed.removeIf(id -> id == soleMember.getId());
    removed.sort(Long::compareUnsigned);
    return ClusterState.withMembers(membership, List.of(soleMember)).toBuilder()
        .clearRemoved()
        .addAllRemoved(removed)
        .build();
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
