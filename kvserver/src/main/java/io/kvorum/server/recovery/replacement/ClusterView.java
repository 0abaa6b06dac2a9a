package io.kvorum.server.recovery.replacement;

import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.replica.data.StoreIdentity;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.PeerReport.State;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// What the peers have reported in one round of requests.
///
/// @param seeds the peer URLs of each other member that the configuration or the directory names
/// @param reports by peer URL; a URL that did not respond is absent
/// @param isContacted whether a member has tried to connect to this one since it began to wait
record ClusterView(
    List<List<String>> seeds, NavigableMap<String, PeerReport> reports, boolean isContacted) {
  ClusterView {
    seeds = List.copyOf(seeds);
    reports = Collections.unmodifiableNavigableMap(new TreeMap<>(reports));
  }

  /// Returns the reports of the members that are running.
  Stream<PeerReport> running() {
    return reports.values().stream().filter(report -> report.getState() == State.RUNNING);
  }

  /// Returns the report with the most recent membership, or empty if no member is running.
  Optional<PeerReport> latest() {
    return running().max(Comparator.comparingLong(PeerReport::getAppliedIndex));
  }

  /// Returns the report from any of a member's URLs.
  Optional<PeerReport> reportFrom(List<String> urls) {
    return urls.stream().flatMap(url -> Optional.ofNullable(reports.get(url)).stream()).findFirst();
  }

  /// Returns a copy with only the reports of the cluster that `local` belongs to, or is going to
  /// join. A peer URL can also lead to another incarnation, which must not cause a member to
  /// discard its data (decision 20).
  ///
  /// A directory with data belongs to its own incarnation. An empty one has none, so it goes with
  /// the running members that have a leader, or else with all running members. If those disagree
  /// with each other, all reports are kept, and [#isOneCluster] is false. The reports of empty and
  /// stale members, which have no member ID, are kept for an empty directory.
  ClusterView relevantTo(StartingMember local) {
    if (!(local.directory() instanceof StartingMember.Empty)) {
      return filter(report -> isPeerOf(local, report));
    }
    List<PeerReport> withLeader = running().filter(report -> report.getLeaderId() != 0).toList();
    List<PeerReport> authoritative = withLeader.isEmpty() ? running().toList() : withLeader;
    if (!areOneCluster(authoritative)) {
      return this;
    }
    return filter(report ->
        report.getMemberId() == 0
            || authoritative.stream().allMatch(other -> matches(report, other)));
  }

  /// Returns whether `report` comes from another member of the incarnation that wrote the directory
  /// of `local`. If the directory does not know the ID of its incarnation, the peer must prove that
  /// by having recorded the directory's store UUID.
  private static boolean isPeerOf(StartingMember local, PeerReport report) {
    Optional<StoreIdentity> store = local.directory().identity();
    if (report.getState() != State.RUNNING
        && store.filter(own -> own.memberId().value() == report.getMemberId()).isPresent()) {
      return false; // this member's own report, from a URL that leads back to it
    }
    Incarnation incarnation = PeerReports.incarnationOf(report);
    if (local.incarnation().isCommitted()) {
      return incarnation.equals(local.incarnation());
    }
    return incarnation.matches(local.incarnation())
        && store.isPresent()
        && report.getKnownPeersList().stream()
            .anyMatch(known -> known.getStoreUuid().equals(store.get().storeUuid().toString()));
  }

  /// Returns whether the running members have one cluster ID and one incarnation.
  boolean isOneCluster() {
    return areOneCluster(running().toList());
  }

  private static boolean areOneCluster(List<PeerReport> members) {
    return members.stream()
        .allMatch(one -> members.stream().allMatch(other -> matches(one, other)));
  }

  private static boolean matches(PeerReport one, PeerReport other) {
    return one.getClusterId() == other.getClusterId()
        && PeerReports.incarnationOf(one).matches(PeerReports.incarnationOf(other));
  }

  /// Returns a copy with only the reports that match.
  ClusterView filter(Predicate<PeerReport> isKept) {
    NavigableMap<String, PeerReport> kept = new TreeMap<>(reports);
    kept.values().removeIf(isKept.negate());
    return new ClusterView(seeds, kept, isContacted);
  }
}
