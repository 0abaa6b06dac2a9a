package io.kvorum.adoption;

import io.kvorum.adoption.WalSummary.MembershipChange;
import io.kvorum.adoption.proto.EtcdMembershipChange;
import io.kvorum.backup.EtcdDatabase;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Reconstructs the membership as a stopped etcd member knew it.
///
/// The database is not enough. etcd 3.5 relies on its v2 store, and most of its releases fail to
/// write promotions and new peer URLs to the database, or leave removed members there. This class
/// therefore starts from the database's list, and corrects it with the latest snapshot and with the
/// changes in the WAL that have been applied since.
///
/// For example, the database lists the voters A, B, and D, and the learner C. The snapshot at index
/// 100 no longer has D, and the WAL promotes C at index 120. If the database has applied index 150,
/// the result is the voters A, B, and C.
final class EtcdMembership {
  private EtcdMembership() {}

  /// Returns the members at the entry that `database` has applied.
  ///
  /// @param snap the directory with etcd's snapshots
  static Membership read(EtcdDatabase database, WalSummary log, Path snap) throws IOException {
    long appliedIndex = database.appliedEntry().index();
    Membership stored = database.membership();
    Map<Long, Member> members = new LinkedHashMap<>();
    stored.getMembersList().forEach(member -> members.put(member.getId(), member));
    Set<Long> configured = new TreeSet<>(log.snapshot().voters());
    configured.addAll(log.snapshot().learners());
    for (long id : configured) {
      if (!members.containsKey(id) && !stored.getRemovedList().contains(id)) {
        throw new IOException("member %x is in the WAL, but not in the database".formatted(id));
      }
    }

    for (Member member : new V2Snapshot(snap, log.snapshot().id()).readMembers()) {
      setPeerUrls(members, member);
    }
    for (MembershipChange change : log.membershipChanges()) {
      if (change.index() > log.snapshot().id().index() && change.index() <= appliedIndex) {
        configured.add(change.memberId());
        if (change.type() == EtcdMembershipChange.Type.REMOVE) {
          members.remove(change.memberId());
        } else if (change.type() == EtcdMembershipChange.Type.UPDATE) {
          change.members().stream()
              .filter(update -> !isRejected(update, members.values()))
              .forEach(update -> setPeerUrls(members, update));
        }
      }
    }
    // Drop the members that neither the snapshot nor a later change mentions. That is safe only if
    // the snapshot lists the members, and the WAL has every entry from there to the applied index.
    if (!log.snapshot().voters().isEmpty() && appliedIndex <= log.last().index()) {
      members.keySet().retainAll(configured);
    }
    members.replaceAll((id, member) ->
        log.wasVoter(id, appliedIndex) ? member.toBuilder().setLearner(false).build() : member);
    return ClusterState.withMembers(stored, List.copyOf(members.values()));
  }

  /// Returns whether etcd rejected an update because another member has one of its peer URLs. etcd
  /// checks that only when it applies the entry, so the WAL has rejected updates too.
  private static boolean isRejected(Member update, Collection<Member> members) {
    return members.stream()
        .anyMatch(other ->
            other.getId() != update.getId()
                && !Collections.disjoint(other.getPeerUrlsList(), update.getPeerUrlsList()));
  }

  private static void setPeerUrls(Map<Long, Member> members, Member source) {
    members.computeIfPresent(
        source.getId(),
        (id, member) ->
            member.toBuilder().clearPeerUrls().addAllPeerUrls(source.getPeerUrlsList()).build());
  }
}
