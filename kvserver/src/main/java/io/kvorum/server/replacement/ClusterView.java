package io.kvorum.server.replacement;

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

  /// Returns a copy with only the reports that match.
  ClusterView filter(Predicate<PeerReport> isKept) {
    NavigableMap<String, PeerReport> kept = new TreeMap<>(reports);
    kept.values().removeIf(isKept.negate());
    return new ClusterView(seeds, kept, isContacted);
  }
}
