package io.kvorum.client.core;

import io.kvorum.proto.etcd.MemberListResponse;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;

/// Adds the client URLs of the cluster's voting members to the pool, and removes those of former
/// members. The client's timer calls [#run] once per [#INTERVAL].
final class MemberDiscovery implements Runnable {
  static final Duration INTERVAL = Duration.ofSeconds(30);

  private static final System.Logger log = System.getLogger(MemberDiscovery.class.getName());

  private final ClusterClient cluster;
  private final EndpointPool pool;
  private final boolean usesTls;

  /// @param usesTls whether to use only the members' `https` URLs, or only their `http` URLs. A
  ///   member must not be able to downgrade the client to plaintext
  MemberDiscovery(ClusterClient cluster, EndpointPool pool, boolean usesTls) {
    this.cluster = cluster;
    this.pool = pool;
    this.usesTls = usesTls;
  }

  @Override
  public void run() {
    var unused =
        cluster
            .list()
            .thenAccept(response -> pool.setDiscovered(endpointsOf(response, usesTls)))
            .exceptionally(
                failure -> {
                  log.log(Level.DEBUG, "failed to discover the members", failure);
                  return null;
                });
  }

  /// Skips Unix domain sockets, which are meaningful only on the member's host.
  static List<Endpoint> endpointsOf(MemberListResponse response, boolean usesTls) {
    return response.getMembersList().stream()
        .filter(member -> !member.getIsLearner())
        .flatMap(member -> member.getClientURLsList().stream())
        .filter(Endpoint::isValid)
        .map(url -> Endpoint.parse(url, false))
        .filter(endpoint -> endpoint.usesTls() == usesTls && !endpoint.isDomainSocket())
        .toList();
  }
}
