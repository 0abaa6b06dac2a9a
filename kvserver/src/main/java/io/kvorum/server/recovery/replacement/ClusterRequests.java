package io.kvorum.server.recovery.replacement;

import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.proto.peer.PeerReport;
import io.kvorum.server.config.MemberConfig.Discovery.ClientConfig;
import io.kvorum.server.member.bootstrap.ClusterJoiner;
import io.kvorum.server.member.bootstrap.DiscoveryClientFactory;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Makes a starting member's calls to the client API of its cluster. Not thread-safe.
final class ClusterRequests {
  /// How long a running cluster's client URLs can be unreachable before the start fails with a
  /// configuration error. A much shorter time would fail needlessly, because a peer that has just
  /// started responds on its peer port before it opens its client port.
  private static final Duration MAX_UNREACHABLE_TIME = Duration.ofSeconds(30);

  private final ClientConfig config;
  private final LongSupplier nanoClock;
  private OptionalLong unreachableSinceNanos = OptionalLong.empty();

  /// A call has failed, but may succeed later.
  static final class TransientException extends Exception {
    private TransientException(String message) {
      super(message);
    }
  }

  ClusterRequests(ClientConfig config, LongSupplier nanoClock) {
    this.config = config;
    this.nanoClock = nanoClock;
  }

  /// Returns the peer URLs of each member, according to one of the configured endpoints.
  List<List<String>> listPeerUrls()
      throws TransientException, DataDirectoryException, InterruptedException {
    try (RpcClient client = DiscoveryClientFactory.create(config, builder -> {})) {
      return await(client.members().listSerializable()).getMembersList().stream()
          .<List<String>>map(member -> List.copyOf(member.getPeerURLsList()))
          .toList();
    }
  }

  /// Requests a membership change from the cluster in `view`.
  ///
  /// @throws DataDirectoryException if the credentials are not accepted, or if the cluster's client
  ///   URLs have been unreachable for too long
  void change(ClusterView view, Function<RpcClient, CompletableFuture<?>> request)
      throws TransientException, DataDirectoryException, InterruptedException {
    PeerReport cluster = view.latest().orElseThrow();
    List<String> endpoints = config.endpoints().isEmpty() ? clientUrls(view) : config.endpoints();
    if (endpoints.isEmpty()) {
      throw new TransientException("no running voter has published its client URLs");
    }
    try (RpcClient client =
        DiscoveryClientFactory.create(config.withEndpoints(endpoints), builder -> {})) {
      try {
        checkReaches(client, cluster.getClusterId());
      } catch (TransientException e) {
        checkDeadline(endpoints, e);
        throw e;
      }
      unreachableSinceNanos = OptionalLong.empty();
      var unused = await(request.apply(client));
    }
  }

  /// Restarts the [#MAX_UNREACHABLE_TIME]. Called whenever no change is being requested, so that
  /// only an unbroken series of failures counts.
  void reset() {
    unreachableSinceNanos = OptionalLong.empty();
  }

  private static List<String> clientUrls(ClusterView view) {
    return view.latest().orElseThrow().getMembership().getMembersList().stream()
        .filter(member -> !member.getLearner())
        .filter(member -> view.running().anyMatch(peer -> peer.getMemberId() == member.getId()))
        .flatMap(member -> member.getClientUrlsList().stream())
        .distinct()
        .toList();
  }

  /// Checks that `client` reaches the cluster with the given ID. A peer can advertise a URL such as
  /// `http://localhost:2379`, which leads to a different cluster from this host.
  private static void checkReaches(RpcClient client, long clusterId)
      throws TransientException, DataDirectoryException, InterruptedException {
    MemberListResponse response = await(client.members().listSerializable());
    if (response.getHeader().getClusterId() != clusterId) {
      throw new TransientException("a member of another cluster responded");
    }
  }

  private void checkDeadline(List<String> endpoints, TransientException failure)
      throws DataDirectoryException {
    long nowNanos = nanoClock.getAsLong();
    long sinceNanos = unreachableSinceNanos.orElse(nowNanos);
    unreachableSinceNanos = OptionalLong.of(sinceNanos);
    if (nowNanos - sinceNanos >= MAX_UNREACHABLE_TIME.toNanos()) {
      throw new DataDirectoryException(
          "the cluster is running, but this member cannot reach its client URLs "
              + String.join(", ", endpoints)
              + "; correct the peers' --advertise-client-urls, or name other URLs in --join",
          failure);
    }
  }

  private static <T> T await(CompletableFuture<T> call)
      throws TransientException, DataDirectoryException, InterruptedException {
    try {
      return call.get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof RpcException failure)) {
        throw new IllegalStateException("a call to the cluster failed unexpectedly", e);
      }
      ClusterJoiner.checkRetryable(failure);
      throw new TransientException(String.valueOf(failure.getMessage()));
    }
  }
}
