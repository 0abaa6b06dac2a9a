package io.kvorum.raft.membership;

import io.kvorum.common.Invariant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/// The voters and learners of the group at a given log index (raft-M1).
///
/// `outgoing` is non-empty only in a joint configuration, where elections and commits require
/// separate majorities of `voters` and `outgoing` (Raft §6). A voter being demoted still votes in
/// `outgoing`; it is listed in `learnersNext` and becomes a learner when the group leaves the joint
/// configuration (raft-M6). `autoLeave` makes the leader leave the joint configuration
/// automatically.
///
/// The configuration is empty only on a member that has not yet learned its group's membership.
/// Such a member has no quorum and cannot campaign.
public record Configuration(
    NavigableSet<MemberId> voters,
    NavigableSet<MemberId> outgoing,
    NavigableSet<MemberId> learners,
    NavigableSet<MemberId> learnersNext,
    boolean autoLeave) {
  public static final Configuration EMPTY = ofVoters(List.of());

  public Configuration {
    voters = sorted(voters);
    outgoing = sorted(outgoing);
    learners = sorted(learners);
    learnersNext = sorted(learnersNext);
    Invariant.check(
        Collections.disjoint(learners, voters) && Collections.disjoint(learners, outgoing),
        "learners %s must not be voters, but the voters are %s and %s",
        learners,
        voters,
        outgoing);
    Invariant.check(
        outgoing.containsAll(learnersNext) && Collections.disjoint(learnersNext, voters),
        "%s cannot become learners when the voters change from %s to %s",
        learnersNext,
        outgoing,
        voters);
    Invariant.check(
        !voters.isEmpty() || (outgoing.isEmpty() && learners.isEmpty()),
        "a non-empty configuration must have at least one voter");
    Invariant.check(!outgoing.isEmpty() || !autoLeave, "autoLeave requires a joint configuration");
  }

  /// Returns a non-joint configuration with the given voters and no learners.
  public static Configuration ofVoters(Collection<MemberId> voters) {
    return of(voters, List.of());
  }

  /// Returns a non-joint configuration with the given voters and learners.
  public static Configuration of(Collection<MemberId> voters, Collection<MemberId> learners) {
    NavigableSet<MemberId> none = Collections.emptyNavigableSet();
    return new Configuration(new TreeSet<>(voters), none, new TreeSet<>(learners), none, false);
  }

  public boolean isEmpty() {
    return voters.isEmpty();
  }

  public boolean isJoint() {
    return !outgoing.isEmpty();
  }

  /// Whether `member` is an incoming or outgoing voter.
  public boolean isVoter(MemberId member) {
    return voters.contains(member) || outgoing.contains(member);
  }

  public boolean isLearner(MemberId member) {
    return learners.contains(member);
  }

  /// Whether `member` is the only voter, in which case commits and reads involve no other member.
  public boolean isSoleVoter(MemberId member) {
    return voters.size() == 1
        && voters.contains(member)
        && (outgoing.isEmpty() || (outgoing.size() == 1 && outgoing.contains(member)));
  }

  /// All voters (incoming and outgoing) and learners, in ID order.
  public NavigableSet<MemberId> members() {
    NavigableSet<MemberId> members = new TreeSet<>(voters);
    members.addAll(outgoing);
    members.addAll(learners);
    return Collections.unmodifiableNavigableSet(members);
  }

  private static NavigableSet<MemberId> sorted(NavigableSet<MemberId> members) {
    return Collections.unmodifiableNavigableSet(new TreeSet<>(members));
  }
}
