package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.PeerReport.State;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.lifecycle.Remedies;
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
/// 16). A pure function.
///
/// **The problem.** A member cannot judge its own directory. An empty one looks the same at a first
/// start as after a disk was wiped, and an old copy of a volume looks like the original. Starting
/// under an ID that has forgotten votes or entries can lose acknowledged writes. Discarding a
/// directory on the word of the wrong peers can lose them too.
///
/// **The idea.** Every member records the store UUID and the latest start of each peer that it has
/// connected to (`KnownPeers`), and includes them in its report. The policy compares the directory
/// with those records, and waits whenever the evidence is incomplete. It makes three guarantees:
///
/// * An empty directory gets an ID only if nobody can have relied on that ID before (raft-M12).
/// * A directory is quarantined only after its own incarnation of the cluster has replaced its
///   member, and has every entry that the directory knows to be committed.
/// * A running member stops only if the cluster has a quorum without it.
///
/// The policy only asks for a replacement. Whether to grant it is up to the leader (raft-M16).
///
/// **An example.** In a cluster of A, B, and C, the volume of C is restored from a copy that was
/// taken before its last restart. C then goes through four decisions:
///
/// ```
/// directory  what A and B report                      decision
/// usable     a start of C that the directory lacks    MarkRolledBack
/// stale      C is a voter, and they have a leader     Replace(C)
/// stale      C is removed; learner D has C's URLs     Quarantine
/// empty      D has never started                      TakeOver(D)
/// ```
///
/// Had the disk been wiped instead, C would have begun with `Replace(C)`, and skipped the
/// quarantine.
final class StartupPolicy {
  /// How long it takes until every running member has tried to connect to this one. It must exceed
  /// the longest backoff between attempts to dial a peer, which is three seconds, or empty members
  /// could bootstrap a second cluster next to a running one. Every bootstrap is delayed by this
  /// long.
  static final Duration DIAL_TIME = Duration.ofSeconds(4);

  /// How long a member with a usable directory waits for a first report before it starts unchecked.
  /// The wait normally costs nothing, because the member could not form a quorum without a peer
  /// anyway. It is bounded because the member's list of peers can be out of date.
  static final Duration MAX_CHECK_TIME = Duration.ofSeconds(30);

  /// The index of the entry that all initial members start with (raft-M14).
  static final long BOOTSTRAP_INDEX = 1;

  /// How many election timeouts an empty member waits for all other voters to confirm that its ID
  /// is unused, before it settles for a new ID. With a much shorter wait, a voter that is merely
  /// slow to start would cause a needless replacement.
  private static final int SETTLING_ELECTION_TIMEOUTS = 10;

  private static final Wait FORKED =
      new Wait(
          "an operator, because its peers have a forked history, which lacks entries that this"
              + " member has committed; "
              + Remedies.CHOOSE_DATA);

  private final StartingMember local;

  /// All reports, including those of other incarnations.
  private final ClusterView unfiltered;

  /// The reports that are [relevant][ClusterView#relevantTo] to this member.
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

  /// Opens a directory that looks intact, unless the peers show that its member has been replaced,
  /// has run on another directory, or has had a start that this directory does not know of.
  private StartupDecision decideForUsable(Usable directory) {
    MemberId self = directory.store().memberId();
    if (isRemoved(self)) {
      // A replacement leaves a new member with the same URLs. If there is none, an operator has
      // removed this member, which learns that and exits once it connects to its peers.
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
      // A peer that dials this member but sends no report runs an older version, or is reachable
      // in only one direction. A long wait for its report would not help.
      Duration delay = view.isContacted() ? DIAL_TIME : MAX_CHECK_TIME;
      return new Defer("a peer to check the data directory against", delay, new Open());
    }
    return new Open();
  }

  /// Decides for a directory that the member cannot run on: finds the member's predecessor in the
  /// running cluster, and takes the next step toward its place.
  private StartupDecision decideForEmptyOrStale() {
    // There is evidence of an earlier cluster, and no running peer has any data. Those peers have
    // bootstrapped by mistake, and joining them could give them a quorum for an empty cluster.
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
          "the peers to agree, because they are in different clusters or incarnations; stop those"
              + " that have the wrong data");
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

  /// Returns whether a running peer has a log history that contradicts this directory's last
  /// committed entry.
  ///
  /// That happens if the whole cluster has been started on old copies of its volumes, and this
  /// directory is one of the originals. The peers have then recorded the starts of its copy, so the
  /// original looks rolled back. But it has committed data that they have lost, and only an
  /// operator can choose between the two.
  private boolean isForked() {
    return view.running()
        .flatMap(report -> PeerReports.historyOf(report).stream())
        .anyMatch(history -> history.excludes(local.lastCommitted().get()));
  }

  /// Decides if no member of the cluster is running. The only alternative to waiting is to
  /// bootstrap. That requires every other initial member to report an empty directory, and no
  /// member with data to make contact within [#DIAL_TIME]. A member that was added later is not
  /// among the seeds, so it can be noticed only in that way.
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

  /// Returns a [Fail] if `predecessor` may be a different member that this one's flags match by
  /// mistake, and not this one's earlier identity.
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

  /// Returns the next step toward taking the place of `predecessor`. An ID that has been used, or
  /// that is registered with other peer URLs, has to be replaced. One that has never been used can
  /// be taken over, once the directory is empty.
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
    // A voter can have voted or stored entries that only one other voter knows of, so all of them
    // must confirm that it has never started. A majority is not enough: two wiped members of three
    // would confirm each other.
    List<List<String>> unconfirmed =
        members().stream()
            .filter(member ->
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

  /// Returns whether there is evidence that `member` has run: it has published its client URLs,
  /// this directory belongs to it, or a peer has recorded a connection to it.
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

  /// Returns whether `member` has responded, and would know if it had ever connected to the
  /// predecessor. That is the case if it still has its data, or if it is empty because it has never
  /// started itself.
  private boolean canConfirmNeverStarted(Member member) {
    return view.reportFrom(member.getPeerUrlsList())
        .filter(report ->
            isEmpty(report) ? !hasStarted(member) : report.getMemberId() == member.getId())
        .isPresent();
  }

  /// Returns whether a majority of the voters, not counting `self`, follows the same leader, and
  /// that leader is not `self`.
  private boolean hasQuorumWithout(MemberId self) {
    Set<MemberId> voters = ClusterState.toConfiguration(members()).voters();
    return voters.stream()
        .filter(leader -> !leader.equals(self))
        .anyMatch(leader ->
            voters.stream().filter(voter -> !voter.equals(self) && follows(voter, leader)).count()
                > voters.size() / 2);
  }

  private boolean follows(MemberId member, MemberId leader) {
    return view.running()
        .anyMatch(report ->
            report.getMemberId() == member.value() && report.getLeaderId() == leader.value());
  }

  private Optional<Member> findByUrls() {
    return find(member -> !Collections.disjoint(member.getPeerUrlsList(), local.peerUrls()));
  }

  /// Finds the predecessor of a member whose peer URLs have changed. If the directory has a member
  /// ID, only that member matches. Otherwise, an old directory could take the name back from the
  /// member that has replaced it at other URLs.
  private Optional<Member> findByName() {
    return find(member ->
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
