package io.kvorum.server.member.bootstrap;

import io.kvorum.common.Threads;
import io.kvorum.replica.membership.PeerReports;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.net.PeerHttpResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/// Collects the reports of a member's peers from their peer ports.
///
/// @param tls the peer TLS settings, whose certificate must exist
/// @param path one of the paths of [PeerReports]
/// @param timeout see [PeerHttpResponse#get]
public record ReportCollector(TlsConfig tls, String path, Duration timeout) {
  /// The timeout for a usable directory. Such a member can start without a response from every
  /// peer, and a host that is down delays its start by this long.
  public static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);

  /// The timeout if the member has to rely on the responses. It allows for a busy peer's first TLS
  /// handshake, which could otherwise time out in every round.
  public static final Duration LONG_TIMEOUT = Duration.ofSeconds(5);

  /// Bounds the number of parallel requests, far above what any cluster needs. Further URLs count
  /// as not responding.
  private static final int MAX_URLS = 64;

  /// Asks `seeds`, and then any other members that those list, because the seeds can be out of
  /// date.
  ///
  /// @return the reports by URL
  public NavigableMap<String, PeerReport> collect(List<List<String>> seeds)
      throws InterruptedException {
    NavigableMap<String, PeerReport> reports = new ConcurrentSkipListMap<>();
    List<String> seedUrls = seeds.stream().flatMap(List::stream).toList();
    askAll(seedUrls, reports);
    askAll(
        reports.values().stream()
            .flatMap(report -> report.getMembership().getMembersList().stream())
            .flatMap(member -> member.getPeerUrlsList().stream())
            .filter(url -> !seedUrls.contains(url))
            .toList(),
        reports);
    return reports;
  }

  private void askAll(Collection<String> urls, NavigableMap<String, PeerReport> reports)
      throws InterruptedException {
    Threads.forEachInParallel(
        "peer-request",
        urls.stream().distinct().limit(MAX_URLS).toList(),
        url -> ask(url).ifPresent(report -> reports.put(url, report)));
  }

  private Optional<PeerReport> ask(String url) {
    return PeerHttpResponse.get(url, path, timeout, tls)
        .filter(response -> response.status() == 200)
        .flatMap(response -> PeerReports.decode(response.body()));
  }
}
