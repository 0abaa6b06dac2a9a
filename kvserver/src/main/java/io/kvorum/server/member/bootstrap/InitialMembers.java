package io.kvorum.server.member.bootstrap;

import io.kvorum.common.DirectoryPin;
import io.kvorum.raft.peer.StartupPeerServer;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.data.DataDirectory;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.replica.proto.peer.PeerReport.State;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.lifecycle.LifecycleEvent;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Holds back an empty member until it is certain that no initial member has data (decision 20).
///
/// An empty directory looks the same at a first start as after its volume was lost. If two of three
/// members lose theirs while the third is down, they are a quorum, and would serve an empty store.
/// Only the third can tell them, so they wait for it. `--auto-replace` has the same rule in its own
/// policy.
final class InitialMembers {
  private static final Duration INTERVAL = Duration.ofMillis(250);

  /// The index of the entry that all initial members start with (raft-M14).
  private static final long BOOTSTRAP_INDEX = 1;

  private final DirectoryPin pin;
  private final BootstrapInfo cluster;
  private final List<List<String>> otherUrls;
  private final ReportCollector collector;

  InitialMembers(BootstrapInfo cluster, MemberConfig config) {
    this.pin =
        DataDirectory.pin(config.identity().dataDirectory(), config.identity().logDirectory());
    this.cluster = cluster;
    this.otherUrls =
        cluster.members().stream()
            .filter(member -> member.getId() != cluster.self().value())
            .map(member -> List.copyOf(member.getPeerUrlsList()))
            .toList();
    this.collector =
        new ReportCollector(config.tls().peers(), PeerReports.PATH, ReportCollector.LONG_TIMEOUT);
  }

  /// Blocks until every other initial member has reported that it has no data, or one that it has.
  /// Meanwhile, the peer port tells them that this member is empty.
  ///
  /// @return the report of a member that has the cluster's data, if there is one
  Optional<PeerReport> await(PeerEndpoint peers, Lifecycle lifecycle)
      throws DataDirectoryException {
    if (otherUrls.isEmpty()) {
      return Optional.empty();
    }
    try {
      StartupPeerServer port = peers.serveOnly(PeerReports::respondAsEmpty);
      try (port) {
        return poll(lifecycle);
      }
    } catch (IOException e) {
      throw new DataDirectoryException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DataDirectoryException("interrupted while waiting for the initial members");
    }
  }

  private Optional<PeerReport> poll(Lifecycle lifecycle) throws IOException, InterruptedException {
    Map<String, PeerReport> reports = collector.collect(otherUrls);
    while (findData(reports).isEmpty() && !unconfirmed(reports).isEmpty()) {
      String urls = unconfirmed(reports);
      String waitingFor =
          urls
              + " to confirm that the cluster is new; make every initial member reachable, or, if"
              + " none has ever run, set --bootstrap-with-quorum";
      lifecycle.on(new LifecycleEvent.StepStarted("it is waiting for " + waitingFor));
      StartupProgressLogger wait = StartupProgressLogger.begin(waitingFor);
      try (wait) {
        while (findData(reports).isEmpty() && unconfirmed(reports).equals(urls)) {
          Thread.sleep(INTERVAL);
          pin.check(); // the member starts over if its volume has been mounted meanwhile
          reports = collector.collect(otherUrls);
        }
      }
    }
    lifecycle.on(new LifecycleEvent.StepStarted(""));
    return findData(reports);
  }

  private Optional<PeerReport> findData(Map<String, PeerReport> reports) {
    return reports.values().stream()
        .filter(report -> report.getClusterId() == cluster.clusterId())
        .filter(report -> report.getAppliedIndex() > BOOTSTRAP_INDEX)
        .findFirst();
  }

  /// Returns the URLs of the members that may have data, separated by commas.
  private String unconfirmed(Map<String, PeerReport> reports) {
    return otherUrls.stream()
        .filter(urls ->
            urls.stream().noneMatch(url -> reports.containsKey(url) && isEmpty(reports.get(url))))
        .flatMap(List::stream)
        .map(url -> url + remark(reports.getOrDefault(url, PeerReport.getDefaultInstance())))
        .collect(Collectors.joining(", "));
  }

  /// A member that is running, and has neither confirmed nor ended the wait, is in another cluster.
  private static String remark(PeerReport report) {
    return report.getState() == State.RUNNING
        ? " (which belongs to cluster %x; check --initial-cluster and --initial-cluster-token)"
            .formatted(report.getClusterId())
        : "";
  }

  private static boolean isEmpty(PeerReport report) {
    return report.getState() == State.EMPTY
        || (report.getState() == State.RUNNING && report.getAppliedIndex() <= BOOTSTRAP_INDEX);
  }
}
