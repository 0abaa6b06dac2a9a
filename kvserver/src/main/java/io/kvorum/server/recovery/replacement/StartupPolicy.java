package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.PeerReport.State;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.member.lifecycle.Remedies;
import io.kvorum.server.recovery.replacement.StartingMember.Empty;
import io.kvorum.server.recovery.replacement.StartingMember.Origin;
import io.kvorum.server.recovery.replacement.StartingMember.Usable;
import io.kvorum.server.recovery.replacement.StartupDecision.CreateCluster;
import io.kvorum.server.recovery.replacement.StartupDecision.Defer;
import io.kvorum.server.recovery.replacement.StartupDecision.Fail;
import io.kvorum.server.recovery.replacement.StartupDecision.Join;
import io.kvorum.server.recovery.replacement.StartupDecision.MarkRolledBack;
import io.kvorum.server.recovery.replacement.StartupDecision.Open;
import io.kvorum.server.recovery.replacement.StartupDecision.Quarantine;
import io.kvorum.server.recovery.replacement.StartupDecision.Replace;
import io.kvorum.server.recovery.replacement.StartupDecision.TakeOver;
import io.kvorum.server.recovery.replacement.StartupDecision.Wait;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Decides what a starting member does, from its data directory and its peers' reports (decision
/// 16). It is a pure function, and keeps three promises:
///
/// * An empty directory gets an ID only if nobody can have relied on that ID before (raft-M12).
/// * A directory is quarantined only after its own incarnation of the cluster has replaced its
///   member, and has every entry that the directory knows to be committed.
/// * A running member stops only if the cluster has a quorum without it.
///
/// Whether a member may be replaced is up to the leader (raft-M16).
final class StartupPolicy {
  /// Longer than the interval at which a running member redials a peer that is down.
  static final Duration DIAL_TIME = Duration.ofSeconds(4);

  /// A member is of no use without its peers, unless its record of them is out of date.
  static final Duration MAX_CHECK_TIME = Duration.ofSeconds(30);

  /// The index of the entry that all initial members start with (raft-M14).
  static final long BOOTSTRAP_INDEX = 1;

  /// Long enough for the other members to start up and elect a leader, if they can.
  private static final int SETTLING_ELECTION_TIMEOUTS = 10;

  private static final Wait FORKED =
      new Wait(
          "an operator, because its peers have a forked history, which lacks entries that this member has committed; "
              + Remedies.CHOOSE_DATA);

  private final StartingMember local;
  private final ClusterView unfiltered;
  private final ClusterView view;
  private final Duration settlingTime;

  private StartupPolicy(StartingMember local, ClusterView view, Duration electionTimeout) {
    this.local = local;
    this.unfiltered = view;
    this.view = view.relevantTo(local);
    this.settlingTime = electionTimeout.multipliedBy(SETTLING_ELECTION_TIMEOUTS);
  }

  static StartupDecision decide(StartingMember local, ClusterView view, Duration electionTimeout) {
    StartupPolicy policy = new StartupPolicy(local, view, electionTimeout);
    return local.directory() instanceof Usable usable
        ? policy.decideForUsable(usable)
        : policy.decideForEmptyOrStale();
  }

  /// Returns whether a running member should stop, because its directory is stale and the cluster
  /// has replaced it, or can do so right away.
  static boolean shouldStop(StartingMember running, ClusterView view, Duration electionTimeout) {
    MemberId self = running.directory().identity().orElseThrow().memberId();
    ClusterView others = view.filter(report -> report.getMemberId() != self.value());
    StartupPolicy policy = new StartupPolicy(running, others, electionTimeout);
    if (decide(running, others, electionTimeout) instanceof Open) {
      return false;
    }
    return policy.isRemoved(self)
        || (policy.hasQuorumWithout(self) && policy.decideForEmptyOrStale() instanceof Replace);
  }

  private StartupDecision decideForUsable(Usable directory) {
    MemberId self = directory.store().memberId();
    if (isRemoved(self)) {
      // If no member has taken over its URLs, an operator removed this one. It exits once it
      // connects.
      return findByUrls().isPresent() ? decideForEmptyOrStale() : new Open();
    }
    String storeUuid = directory.store().storeUuid().toString();
    Predicate<PeerReport.KnownPeer> isOtherStore =
        known -> known.getMemberId() == self.value() && !known.getStoreUuid().equals(storeUuid);
    Set<String> rejecting =
        view.filter(report -> report.getKnownPeersList().stream().anyMatch(isOtherStore))
            .reports()
            .keySet();
    if (!rejecting.isEmpty()) {
      StartupDecision next = decideForEmptyOrStale();
      return next instanceof Wait(var waitingFor)
          ? new Wait(
              "%s; %s knew it with another data directory"
                  .formatted(waitingFor, String.join(", ", rejecting)))
          : next;
    }
    if (recordsOf(self.value()).map(PeerReports::bootOf).anyMatch(directory.boot()::hasForgotten)) {
      return isForked() ? FORKED : new MarkRolledBack();
    }
    boolean isAnySilent =
        unfiltered.seeds().stream().anyMatch(urls -> unfiltered.reportFrom(urls).isEmpty());
    if (directory.hasOtherVoters()
        && local.incarnation().isCommitted()
        && view.reports().isEmpty()
        && isAnySilent) {
      // A peer that dials but does not report is of an older version, or reachable only one way.
      Duration delay = view.isContacted() ? DIAL_TIME : MAX_CHECK_TIME;
      return new Defer("a peer to check the data directory against", delay, new Open());
    }
    return new Open();
  }

  private StartupDecision decideForEmptyOrStale() {
    // Joining members that have only just been initialized would complete their bootstrap.
    if (local.directory() instanceof Empty(var origin, var conflict)
        && origin == Origin.NEW_CLUSTER
        && conflict.isPresent()
        && view.running().allMatch(report -> report.getAppliedIndex() <= BOOTSTRAP_INDEX)) {
      return new Wait("its cluster or an operator, because " + conflict.get());
    }
    if (view.latest().isEmpty()) {
      return decideWithoutRunningPeers();
    }
    if (!view.isOneCluster()) {
      return new Wait(
          "the peers to agree, because they are in different clusters or incarnations; stop those that have the wrong data");
    }
    if (isForked()) {
      return FORKED;
    }
    Optional<Member> predecessor = findByUrls().or(this::findByName);
    if (predecessor.isEmpty()) {
      return isEmptyAnd(Origin.JOIN)
          ? new Join()
          : new Wait(
              "an operator to add this member with --peer-urls="
                  + String.join(",", local.peerUrls()));
    }
    StartupDecision next =
        findIdentityMismatch(predecessor.get()).orElseGet(() -> takePlaceOf(predecessor.get()));
    long committedIndex = local.lastCommitted().get().entry().index();
    return (next instanceof Replace || next instanceof Quarantine)
            && view.latest().get().getAppliedIndex() < committedIndex
        ? new Wait(
            "its peers to apply entry "
                + committedIndex
                + ", which it has committed; "
                + Remedies.CHOOSE_DATA)
        : next;
  }

  /// The peers remember a later start of this member if they were all started on old copies of
  /// their volumes. It is then not this directory that has been rolled back.
  private boolean isForked() {
    return view.running()
        .flatMap(report -> PeerReports.historyOf(report).stream())
        .anyMatch(history -> history.excludes(local.lastCommitted().get()));
  }

  private StartupDecision decideWithoutRunningPeers() {
    Optional<PeerReport> foreign = unfiltered.latest();
    if (foreign.isPresent()) {
      return new Wait(
          "a running member of incarnation %s, because its peers have %s; %s"
              .formatted(
                  local.incarnation(),
                  PeerReports.incarnationOf(foreign.get()),
                  Remedies.CHOOSE_DATA));
    }
    if (!isEmptyAnd(Origin.NEW_CLUSTER)) {
      return new Wait(
          "a running member of its cluster at "
              + format(view.seeds())
              + "; "
              + Remedies.RECOVER_QUORUM);
    }
    Set<String> withEvidence =
        view.filter(report -> report.getState() == State.EMPTY_AFTER_BOOTSTRAP).reports().keySet();
    if (!withEvidence.isEmpty()) {
      return new Wait(
          "its cluster or an operator, because the cluster has been formed before; see the log of "
              + String.join(", ", withEvidence));
    }
    List<List<String>> unconfirmed =
        view.seeds().stream()
            .filter(urls -> view.reportFrom(urls).filter(StartupPolicy::isEmpty).isEmpty())
            .toList();
    if (!unconfirmed.isEmpty()) {
      return new Wait(format(unconfirmed) + " to confirm that the cluster is new");
    }
    if (view.isContacted()) {
      return new Wait(
          "a way to reach the existing cluster, because one of its members has tried to connect;"
              + " add that member to --initial-cluster, or use --join");
    }
    return new Defer(
        "any member of an existing cluster to connect", DIAL_TIME, new CreateCluster());
  }

  /// Rules out that `predecessor` is another member, and not this one's predecessor self.
  private Optional<StartupDecision> findIdentityMismatch(Member predecessor) {
    MemberId id = new MemberId(predecessor.getId());
    Optional<String> runningAt =
        view.reports().entrySet().stream()
            .filter(entry -> entry.getValue().getMemberId() == predecessor.getId())
            .map(Map.Entry::getKey)
            .findFirst();
    Optional<MemberId> owner =
        ownId().filter(own -> !own.equals(id) && find(m -> m.getId() == own.value()).isPresent());
    String problem;
    if (!predecessor.getName().isEmpty() && !predecessor.getName().equals(local.name())) {
      problem = "its peer URLs belong to member " + id + ", whose name is " + predecessor.getName();
    } else if (runningAt.isPresent()) {
      problem = "member " + id + " is already running at " + runningAt.get();
    } else if (owner.isPresent()) {
      problem = "its data directory belongs to member " + owner.get();
    } else if (findByUrls().isEmpty() && members().stream().filter(this::hasName).count() > 1) {
      problem = "several members have that name";
    } else {
      return Optional.empty();
    }
    return Optional.of(new Fail("cannot take the place of " + local.name() + ": " + problem));
  }

  private StartupDecision takePlaceOf(Member predecessor) {
    MemberId id = new MemberId(predecessor.getId());
    boolean hasLeader =
        view.running().map(PeerReport::getLeaderId).anyMatch(by -> by != 0 && by != id.value());
    Wait noLeader =
        new Wait(
            "a quorum of the other voters, to take the place of member "
                + id
                + "; "
                + Remedies.RECOVER_QUORUM);
    if (hasStarted(predecessor) || !sortedUrls(predecessor).equals(local.peerUrls())) {
      return hasLeader ? new Replace(id) : noLeader;
    }
    if (!(local.directory() instanceof Empty)) {
      return hasLeader || ownId().filter(this::isRemoved).isPresent() ? new Quarantine() : noLeader;
    }
    if (predecessor.getLearner()) {
      return hasLeader ? new TakeOver(id) : noLeader;
    }
    // A voter may have voted or stored entries with a quorum of which just one member knows.
    List<List<String>> unconfirmed =
        members().stream()
            .filter(
                member ->
                    !member.getLearner()
                        && !member.equals(predecessor)
                        && !canConfirmNeverStarted(member))
            .map(StartupPolicy::sortedUrls)
            .toList();
    if (unconfirmed.isEmpty()) {
      return new TakeOver(id);
    }
    String waitingFor =
        format(unconfirmed) + " to confirm that member " + id + " has never started";
    return hasLeader ? new Defer(waitingFor, settlingTime, new Replace(id)) : new Wait(waitingFor);
  }

  private boolean hasStarted(Member member) {
    return member.getClientUrlsCount() > 0
        || ownId().filter(own -> own.value() == member.getId()).isPresent()
        || recordsOf(member.getId()).findAny().isPresent();
  }

  /// Returns what the peers remember of a member's connections.
  private Stream<PeerReport.KnownPeer> recordsOf(long member) {
    return view.reports().values().stream()
        .flatMap(report -> report.getKnownPeersList().stream())
        .filter(known -> known.getMemberId() == member);
  }

  /// Returns whether `member` has responded, and would remember every peer that it has met.
  private boolean canConfirmNeverStarted(Member member) {
    return view.reportFrom(member.getPeerUrlsList())
        .filter(
            report ->
                isEmpty(report) ? !hasStarted(member) : report.getMemberId() == member.getId())
        .isPresent();
  }

  /// Returns whether a quorum of voters follows one leader, and `self` is neither.
  private boolean hasQuorumWithout(MemberId self) {
    Set<MemberId> voters = ClusterState.toConfiguration(members()).voters();
    return voters.stream()
        .filter(leader -> !leader.equals(self))
        .anyMatch(
            leader ->
                voters.stream()
                        .filter(voter -> !voter.equals(self) && follows(voter, leader))
                        .count()
                    > voters.size() / 2);
  }

  private boolean follows(MemberId member, MemberId leader) {
    return view.running()
        .anyMatch(
            report ->
                report.getMemberId() == member.value() && report.getLeaderId() == leader.value());
  }

  private Optional<Member> findByUrls() {
    return find(member -> !Collections.disjoint(member.getPeerUrlsList(), local.peerUrls()));
  }

  /// A directory of a predecessor member must not claim the name back from its successor elsewhere.
  private Optional<Member> findByName() {
    return find(
        member ->
            hasName(member) && ownId().filter(own -> own.value() != member.getId()).isEmpty());
  }

  private boolean hasName(Member member) {
    return member.getName().equals(local.name());
  }

  private Optional<Member> find(Predicate<Member> matches) {
    return members().stream().filter(matches).findFirst();
  }

  private boolean isRemoved(MemberId member) {
    return ClusterState.isRemoved(membership(), member);
  }

  private List<Member> members() {
    return membership().getMembersList();
  }

  private Membership membership() {
    return view.latest().orElse(PeerReport.getDefaultInstance()).getMembership();
  }

  private Optional<MemberId> ownId() {
    return local.directory().identity().map(StoreIdentity::memberId);
  }

  private boolean isEmptyAnd(Origin origin) {
    return local.directory() instanceof Empty empty && empty.origin() == origin;
  }

  static boolean isEmpty(PeerReport report) {
    return report.getState() == State.EMPTY || report.getState() == State.EMPTY_AFTER_BOOTSTRAP;
  }

  private static List<String> sortedUrls(Member member) {
    return member.getPeerUrlsList().stream().sorted().toList();
  }

  private static String format(List<List<String>> members) {
    return members.stream().flatMap(List::stream).distinct().collect(Collectors.joining(", "));
  }
}
