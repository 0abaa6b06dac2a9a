package io.kvorum.adoption;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.peer.AdoptionDecision;
import io.kvorum.replica.proto.peer.AdoptionReport;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Decides the next step of a member that has started on etcd's files. A pure function.
///
/// After etcd has stopped, its members' logs can differ, and none of them knows for certain which
/// entries were committed. The cluster continues with the most up-to-date log among the voters,
/// which by Raft's election rule has every committed entry. The member with that log is the
/// *source*. It applies the whole log, and the others receive the result as a snapshot.
///
/// For example, if the logs of A, B, and C end at index 100 in term 5, index 102 in term 5, and
/// index 105 in term 4, then B is the source. Its last two entries may never have been committed,
/// but applying them is safe, because no client was told that they had no effect.
///
/// ```
/// source    report --> convert --> compare --> (others have disabled etcd) --> disable, install
/// others    report --> convert --> compare --> disable etcd --> (source has decided) --> install
/// ```
///
/// A report can become outdated, because an operator can start etcd again, and its log then grows.
/// That is impossible once the member has disabled etcd. The source therefore decides only after
/// all other voters have reported that they have done so. This ensures that there is at most one
/// decision, and that the source's log still has every committed entry.
final class AdoptionPolicy {
  private static final Comparator<AdoptionReport> BY_APPLIED_INDEX =
      Comparator.comparingLong(AdoptionReport::getAppliedIndex)
          .thenComparing(report -> new MemberId(report.getMemberId()));
  private static final Comparator<AdoptionReport> BY_LOG =
      Comparator.comparing(AdoptionPolicy::lastEntry).thenComparing(BY_APPLIED_INDEX);

  private static final String RESTART_ETCD = "start etcd again on all members";

  /// What responds at a peer URL.
  sealed interface Peer {
    /// A Kvorum member that has started on etcd's files, and has not switched yet.
    record Waiting(AdoptionReport report) implements Peer {}

    /// A Kvorum member that has switched, and serves the decision to those that have not.
    record Decided(AdoptionDecision decision) implements Peer {}

    /// A member that still runs etcd.
    record Etcd() implements Peer {}

    /// A Kvorum member that did not start on etcd's files.
    record Unrelated() implements Peer {}
  }

  sealed interface Step {
    /// Poll again. The reason says what is missing, and what an operator can do about it.
    record Wait(String reason) implements Step {}

    /// Convert this member's data, and hash its keys at each of `revisions`, which are those of the
    /// voters' databases.
    record Convert(Membership membership, Set<Long> revisions) implements Step {}

    record DisableEtcd() implements Step {}

    record Install(AdoptionDecision decision) implements Step {}
  }

  private AdoptionPolicy() {}

  /// @param peers by URL, without those that did not respond
  static Step decide(AdoptionReport self, SortedMap<String, Peer> peers) {
    SortedMap<Long, AdoptionReport> reports = new TreeMap<>();
    for (Peer peer : peers.values()) {
      if (peer instanceof Peer.Decided(var decision)
          && decision.getSource().getClusterId() == self.getClusterId()) {
        return acceptDecision(self, decision);
      }
      if (peer instanceof Peer.Waiting(var report)
          && report.getClusterId() == self.getClusterId()) {
        reports.put(report.getMemberId(), report);
      }
    }
    reports.put(self.getMemberId(), self);

    // The member that has applied the most entries has the latest membership.
    AdoptionReport latest = Collections.max(reports.values(), BY_APPLIED_INDEX);
    Membership membership = latest.getMembership();
    if (find(membership, self.getMemberId()).isEmpty()) {
      return notAMember();
    }
    List<String> obstacles = new ArrayList<>();
    List<AdoptionReport> voters = new ArrayList<>();
    for (Member member : membership.getMembersList()) {
      AdoptionReport report = reports.get(member.getId());
      if (report == null) {
        describeAbsence(member, peers).ifPresent(obstacles::add);
      } else if (!member.getLearner()) {
        voters.add(report);
      }
    }
    if (!obstacles.isEmpty() || voters.isEmpty()) {
      obstacles.add(
          "start Kvorum on every member's etcd directory, or, unless another member has completed or forced its switch, start etcd here again");
      return new Step.Wait(String.join("; ", obstacles));
    }

    AdoptionReport source = Collections.max(voters, BY_LOG);
    if (source.getMembershipChangeIndex() > latest.getAppliedIndex()) {
      return new Step.Wait(
          "etcd was stopped during a membership change; " + RESTART_ETCD + ", and let it finish");
    }
    if (haveDiverged(voters, source)) {
      return new Step.Wait(
          "the revisions of etcd's members contradict each other; "
              + RESTART_ETCD
              + ", compare them with 'etcdctl endpoint hashkv', and replace the one that differs");
    }
    Optional<Step> comparison = compareKeys(self, membership, voters);
    if (comparison.isPresent()) {
      return comparison.get();
    }
    return source.getMemberId() == self.getMemberId()
        ? decideAsSource(self, membership, voters, reports)
        : awaitSource(self, source, membership);
  }

  /// Adopts this member's own log, whatever the others have.
  static AdoptionDecision decideAlone(AdoptionReport self) {
    return decision(self, self.getMembership(), List.of(self));
  }

  /// Explains why the switch must wait for a member that has sent no report, or returns empty if it
  /// need not. Every voter is waited for. A learner is waited for only while it runs etcd, which
  /// would go on serving stale reads.
  private static Optional<String> describeAbsence(Member member, Map<String, Peer> peers) {
    Optional<Peer> peer =
        member.getPeerUrlsList().stream().map(peers::get).filter(Objects::nonNull).findFirst();
    if (peer.orElse(null) instanceof Peer.Etcd) {
      return Optional.of(describe(member) + " is still running etcd");
    }
    if (member.getLearner()) {
      return Optional.empty();
    }
    return Optional.of(
        describe(member)
            + (peer.isEmpty() ? " does not respond" : " runs Kvorum on another data directory"));
  }

  /// Returns whether the voters' reports cannot all come from the same log.
  ///
  /// Members that apply the same log reach the same revision at the same index, and the revision
  /// never decreases. So if one voter has revision 50 at index 100, another cannot have revision 49
  /// at index 100 or later. Nor can any voter have applied more than the source's log has. Once the
  /// source has converted its data, the result is checked too, as one more state.
  private static boolean haveDiverged(Collection<AdoptionReport> voters, AdoptionReport source) {
    List<AdoptionReport> states = new ArrayList<>(voters);
    if (source.getConvertedRevision() > 0) {
      states.add(
          source.toBuilder()
              .setAppliedIndex(source.getLastIndex())
              .setRevision(source.getConvertedRevision())
              .build());
    }
    for (AdoptionReport first : states) {
      for (AdoptionReport second : states) {
        if (first.getAppliedIndex() <= second.getAppliedIndex()
            && first.getRevision() > second.getRevision()) {
          return true;
        }
      }
    }
    return states.stream().anyMatch(state -> state.getAppliedIndex() > source.getLastIndex());
  }

  /// Compares the voters' keys, so that the source's data does not silently replace different data.
  /// Their databases can be at different revisions, so each voter hashes its keys at all of those
  /// that it has.
  ///
  /// @return the next step, or empty if the voters agree at every revision that two of them have
  private static Optional<Step> compareKeys(
      AdoptionReport self, Membership membership, List<AdoptionReport> voters) {
    Set<Long> revisions = new TreeSet<>(voters.stream().map(AdoptionReport::getRevision).toList());
    List<AdoptionReport> pending =
        voters.stream()
            .filter(voter -> !voter.getKeyHashesMap().keySet().containsAll(revisions))
            .toList();
    if (!pending.isEmpty()) {
      return Optional.of(
          pending.contains(self)
              ? new Step.Convert(membership, revisions)
              : new Step.Wait(
                  describe(membership, pending.getFirst()) + " is converting its data"));
    }
    for (long revision : revisions) {
      Map<Long, List<String>> byHash = new TreeMap<>();
      for (AdoptionReport voter : voters) {
        byHash
            .computeIfAbsent(voter.getKeyHashesOrThrow(revision), hash -> new ArrayList<>())
            .add(describe(membership, voter));
      }
      byHash.remove(0L); // the voters that do not have this revision
      if (byHash.size() > 1) {
        return Optional.of(
            new Step.Wait(
                "at revision %d, the keys of these groups contradict each other: %s; %s, and replace the one that differs"
                    .formatted(revision, byHash.values(), RESTART_ETCD)));
      }
    }
    return Optional.empty();
  }

  /// Makes the decision, once every other member that responds has disabled etcd.
  private static Step decideAsSource(
      AdoptionReport self,
      Membership membership,
      List<AdoptionReport> voters,
      Map<Long, AdoptionReport> reports) {
    for (Member member : membership.getMembersList()) {
      AdoptionReport report = reports.get(member.getId());
      if (member.getId() != self.getMemberId() && report != null && !report.getEtcdDisabled()) {
        return new Step.Wait(describe(member) + " has yet to rename etcd's files");
      }
    }
    return new Step.Install(decision(self, membership, voters));
  }

  private static AdoptionDecision decision(
      AdoptionReport source, Membership membership, List<AdoptionReport> voters) {
    AdoptionDecision.Builder decision =
        AdoptionDecision.newBuilder()
            .setSource(source.toBuilder().clearMembership())
            .setMembership(membership);
    voters.forEach(voter -> decision.addVoters(voter.toBuilder().clearMembership()));
    return decision.build();
  }

  private static Step awaitSource(
      AdoptionReport self, AdoptionReport source, Membership membership) {
    return self.getEtcdDisabled()
        ? new Step.Wait(describe(membership, source) + " is waiting for the others")
        : new Step.DisableEtcd();
  }

  /// Installs a decision that a peer serves, provided that it took this directory's current
  /// contents into account.
  ///
  /// A voter's log must still end where the decision says, and a learner must not have applied more
  /// than the source has. Otherwise, etcd has run here since, or the directory was rolled back. The
  /// source itself records the decision before any peer sees it, so if it gets here, its directory
  /// was rolled back too.
  private static Step acceptDecision(AdoptionReport self, AdoptionDecision decision) {
    Optional<Member> member = find(decision.getMembership(), self.getMemberId());
    if (member.isEmpty()) {
      return notAMember();
    }
    boolean isAccountedFor =
        member.get().getLearner()
            ? self.getAppliedIndex() <= decision.getSource().getLastIndex()
            : decision.getVotersList().stream()
                .anyMatch(voter ->
                    voter.getMemberId() == self.getMemberId()
                        && lastEntry(voter).equals(lastEntry(self)));
    if (!isAccountedFor || decision.getSource().getMemberId() == self.getMemberId()) {
      return new Step.Wait(
          "another member has already switched, and this directory has since been used by etcd or"
              + " rolled back; either side can have writes that the other lacks, so copy all directories, keep the side that clients have used last, and replace the other members; if Kvorum has never served, revert those instead");
    }
    return new Step.Install(decision);
  }

  private static Step notAMember() {
    return new Step.Wait("the cluster does not list this member; move its data directory away");
  }

  private static Optional<Member> find(Membership membership, long id) {
    return membership.getMembersList().stream().filter(member -> member.getId() == id).findFirst();
  }

  private static EntryId lastEntry(AdoptionReport report) {
    return new EntryId(report.getLastTerm(), report.getLastIndex());
  }

  private static String describe(Member member) {
    return "member %x at %s".formatted(member.getId(), String.join(",", member.getPeerUrlsList()));
  }

  private static String describe(Membership membership, AdoptionReport voter) {
    return describe(find(membership, voter.getMemberId()).orElseThrow());
  }
}
