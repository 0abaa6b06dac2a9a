package io.kvorum.server.member.bootstrap;

import io.kvorum.common.Threads;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.AdoptionRecord;
import io.kvorum.replica.membership.InitialCluster;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.membership.MemberListJson;
import io.kvorum.replica.proto.peer.AdoptionStatus;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.net.PeerHttpResponse;
import io.kvorum.server.transport.tls.Tls;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Queries other members for cluster information over their peer URLs. Used at startup by a member
/// that has no data yet (spec/operations.md §5.1).
final class RemoteClusterClient {
  private static final Logger log = LoggerFactory.getLogger(RemoteClusterClient.class);

  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(10);

  /// A failure that takes this long counts as a timeout. The peer's own handshake timeout is
  /// shorter than ours, and shows only as a closed connection.
  private static final Duration MIN_TIMEOUT = Duration.ofSeconds(4);

  private static final int MAX_ATTEMPTS = 6;
  private static final Duration HEDGING_DELAY = Duration.ofMillis(250);
  private static final String MEMBERS_PATH = "/members";
  private static final String VERSION_PATH = "/version";
  private static final String CLUSTER_ID_HEADER = "x-etcd-cluster-id";
  private static final String MEMBER_ID_HEADER = "x-kvorum-member-id";

  private final List<String> peerUrls;
  private final TlsConfig tls;

  private RemoteClusterClient(List<String> peerUrls, TlsConfig tls) {
    this.peerUrls = List.copyOf(peerUrls);
    this.tls = tls;
  }

  /// The cluster as reported by one of its members.
  record ClusterInfo(long clusterId, List<Member> members) {
    ClusterInfo {
      members = List.copyOf(members);
    }

    boolean hasAnyStarted() {
      return members.stream().anyMatch(member -> member.getClientUrlsCount() > 0);
    }

    /// Returns whether the member has ever started, which is the case if it has published client
    /// URLs.
    boolean hasStarted(MemberId member) {
      return members.stream()
          .anyMatch(info -> info.getId() == member.value() && !info.getClientUrlsList().isEmpty());
    }
  }

  /// Returns a client for the members of `cluster`.
  ///
  /// @param name the name of the local member, which is skipped
  /// @param tls the peer TLS settings
  static RemoteClusterClient forPeers(String name, InitialCluster cluster, TlsConfig tls) {
    List<String> peerUrls =
        cluster.members().entrySet().stream()
            .filter(member -> !member.getKey().equals(name))
            .flatMap(member -> MemberIds.sortedUrls(member.getValue()).stream())
            .toList();
    return new RemoteClusterClient(peerUrls, tls);
  }

  /// Returns a client for the given members. The list may include the local member, which is not
  /// listening yet.
  ///
  /// @param tls the peer TLS settings
  static RemoteClusterClient of(List<Member> members, TlsConfig tls) {
    return new RemoteClusterClient(
        members.stream().flatMap(member -> member.getPeerUrlsList().stream()).toList(), tls);
  }

  /// Returns whether a running cluster reports that this member has started before.
  boolean hasStarted(MemberId member) {
    return get(SHORT_TIMEOUT, MEMBERS_PATH, RemoteClusterClient::parseClusterInfo).stream()
        .anyMatch(info -> info.hasStarted(member));
  }

  /// Returns the URL of a peer that has started on etcd's files.
  Optional<String> findAdoptingPeer() {
    return hedgedRequest(
        peerUrls,
        tls,
        url ->
            PeerHttpResponse.get(url, AdoptionRecord.PATH, SHORT_TIMEOUT, tls)
                .flatMap(response -> AdoptionRecord.decode(response.body()))
                .filter(
                    status -> status.getStatusCase() != AdoptionStatus.StatusCase.STATUS_NOT_SET)
                .map(status -> url));
  }

  /// Fetches the member list from the first peer whose cluster has this ID and has had a quorum.
  Optional<ClusterInfo> fetchFormedCluster(long clusterId) {
    return get(
        LONG_TIMEOUT,
        MEMBERS_PATH,
        response ->
            parseClusterInfo(response)
                .filter(info -> info.clusterId() == clusterId && info.hasAnyStarted()));
  }

  /// Returns the first of `localUrls` at which another process responds as `self`.
  static Optional<String> findDuplicate(
      MemberId self, long clusterId, List<String> localUrls, TlsConfig tls) {
    return hedgedRequest(
        localUrls,
        tls,
        url -> Optional.of(url).filter(ignored -> isServedBy(url, self, clusterId, tls)));
  }

  private static boolean isServedBy(String url, MemberId self, long clusterId, TlsConfig tls) {
    return PeerHttpResponse.get(url, MEMBERS_PATH, SHORT_TIMEOUT, tls)
        .filter(response -> self.toString().equals(response.headers().get(MEMBER_ID_HEADER)))
        .flatMap(RemoteClusterClient::parseClusterInfo)
        .filter(info -> info.clusterId() == clusterId)
        .isPresent();
  }

  /// Fetches the member list from the first peer that responds. Requests that time out, such as in
  /// the TLS handshake, are retried.
  Optional<ClusterInfo> fetchClusterInfo() {
    return hedgedRequest(
        peerUrls,
        tls,
        url -> getWithRetries(url, MEMBERS_PATH).flatMap(RemoteClusterClient::parseClusterInfo));
  }

  private Optional<PeerHttpResponse> getWithRetries(String url, String path) {
    for (int attempt = 1; ; attempt++) {
      long startNanos = System.nanoTime();
      Optional<PeerHttpResponse> response = PeerHttpResponse.get(url, path, LONG_TIMEOUT, tls);
      boolean hasTimedOut =
          response.isEmpty() && System.nanoTime() - startNanos >= MIN_TIMEOUT.toNanos();
      if (!hasTimedOut || attempt == MAX_ATTEMPTS || Thread.currentThread().isInterrupted()) {
        return response;
      }
      log.atWarn().addKeyValue("peer-url", url).log("request to peer timed out; retrying");
    }
  }

  /// Fetches the cluster version from the first peer that responds.
  Optional<RemoteClusterVersion> fetchVersion() {
    return get(LONG_TIMEOUT, VERSION_PATH, RemoteClusterClient::parseVersion);
  }

  /// Returns the first valid response to a GET of `path`.
  private <T> Optional<T> get(
      Duration timeout, String path, Function<PeerHttpResponse, Optional<T>> parser) {
    return hedgedRequest(
        peerUrls, tls, url -> PeerHttpResponse.get(url, path, timeout, tls).flatMap(parser));
  }

  /// Sends hedged requests and returns the first valid response. The next URL is tried as soon as a
  /// request fails or [#HEDGING_DELAY] elapses, so that an unresponsive peer does not delay the
  /// rest.
  private static <T> Optional<T> hedgedRequest(
      List<String> urls, TlsConfig tls, Function<String, Optional<T>> request) {
    if (urls.isEmpty()) {
      return Optional.empty();
    }
    try {
      // Done up front, because concurrent requests would race to generate it and can be
      // interrupted.
      Tls.generateCertificate(tls);
    } catch (IOException e) {
      log.atWarn().addKeyValue("error", e).log("cannot generate the peer certificate");
      return Optional.empty();
    }
    ExecutorService executor = Executors.newThreadPerTaskExecutor(Threads.factory("peer-request"));
    CompletionService<Optional<T>> responses = new ExecutorCompletionService<>(executor);
    Iterator<String> remaining = urls.iterator();
    int inFlight = 0;
    StartupProgressLogger wait =
        StartupProgressLogger.begin("a response from " + String.join(" or ", urls));
    try (wait) {
      while (remaining.hasNext() || inFlight > 0) {
        if (remaining.hasNext()) {
          String url = remaining.next();
          responses.submit(() -> request.apply(url));
          inFlight++;
        }
        Future<Optional<T>> completed =
            responses.poll(HEDGING_DELAY.toMillis(), TimeUnit.MILLISECONDS);
        if (completed != null) {
          inFlight--;
          Optional<T> response = completed.get();
          if (response.isPresent()) {
            return response;
          }
        }
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a request to a peer failed unexpectedly", e);
    } catch (InterruptedException ex) {
      Thread.currentThread().interrupt();
    } finally {
      executor.shutdownNow();
    }
    return Optional.empty();
  }

  /// Returns empty if the response cannot be parsed.
  private static Optional<ClusterInfo> parseClusterInfo(PeerHttpResponse response) {
    try {
      String cluster = response.headers().get(CLUSTER_ID_HEADER);
      return response.status() == 200 && cluster != null
          ? Optional.of(
              new ClusterInfo(
                  Long.parseUnsignedLong(cluster, 16), MemberListJson.read(response.body())))
          : Optional.empty();
    } catch (IOException | NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static Optional<RemoteClusterVersion> parseVersion(PeerHttpResponse response) {
    try {
      return response.status() == 200
          ? Optional.of(RemoteClusterVersion.parse(response.body()))
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /// Formats members for an error message: `id=[urls], ...`.
  static String describe(List<Member> members) {
    return members.stream()
        .map(member -> Long.toHexString(member.getId()) + "=" + member.getPeerUrlsList())
        .collect(Collectors.joining(", "));
  }
}
