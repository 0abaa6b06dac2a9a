package io.kvorum.client.core;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Adds the client URLs of the cluster's voting members to the pool, and removes those of former
/// members. The client's timer calls [#run] once per [#INTERVAL].
///
/// An advertised URL such as `localhost` can lead to another cluster. A URL is therefore added only
/// after it has responded with the cluster ID of the first member list, which came from a
/// configured endpoint.
final class MemberDiscovery implements Runnable {
  static final Duration INTERVAL = Duration.ofSeconds(30);

  private static final Duration VERIFY_TIMEOUT = Duration.ofSeconds(5);

  private static final System.Logger log = System.getLogger(MemberDiscovery.class.getName());

  private final ClusterClient cluster;
  private final ClientContext clientContext;
  private final EndpointPool pool;
  private final boolean usesTls;
  private final AtomicLong clusterId = new AtomicLong(); // 0 until the first member list
  private final Set<Endpoint> verified = ConcurrentHashMap.newKeySet();

  /// @param usesTls whether to use only the members' `https` URLs, or only their `http` URLs. A
  ///   member must not be able to downgrade the client to plaintext
  MemberDiscovery(ClusterClient cluster, ClientContext clientContext, boolean usesTls) {
    this.cluster = cluster;
    this.clientContext = clientContext;
    this.pool = clientContext.endpointPool();
    this.usesTls = usesTls;
  }

  @Override
  public void run() {
    var unused =
        cluster
            .list()
            .thenCompose(this::update)
            .exceptionally(failure -> {
              log.log(Level.DEBUG, "failed to discover the members", failure);
              return null;
            });
  }

  private CompletableFuture<Void> update(MemberListResponse members) {
    clusterId.compareAndSet(0, members.getHeader().getClusterId());
    if (!isSameCluster(members)) {
      log.log(Level.WARNING, "ignoring the member list of another cluster");
      return CompletableFuture.completedFuture(null);
    }
    List<Endpoint> advertised = endpointsOf(members, usesTls);
    verified.retainAll(advertised);
    return CompletableFuture.allOf(
            advertised.stream()
                .filter(endpoint -> !verified.contains(endpoint))
                .map(this::verify)
                .toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> pool.setDiscovered(verified));
  }

  private boolean isSameCluster(MemberListResponse response) {
    return response.getHeader().getClusterId() == clusterId.get();
  }

  /// Adds `endpoint` to the verified ones if it belongs to the cluster. The future never fails: an
  /// endpoint that does not respond is tried again in the next run.
  private CompletableFuture<Void> verify(Endpoint endpoint) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    // Authenticates through the pool, so that a password is never sent to an unverified endpoint.
    CallOptions options =
        clientContext
            .callOptions(pool.current())
            .withDeadlineAfter(VERIFY_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    MemberConnection connection = pool.connectUnpooled(endpoint);
    ClientCalls.asyncUnaryCall(
        connection.channel().newCall(ClusterGrpc.getMemberListMethod(), options),
        MemberListRequest.getDefaultInstance(),
        new StreamObserver<>() {
          @Override
          public void onNext(MemberListResponse response) {
            if (isSameCluster(response)) {
              verified.add(endpoint);
            } else {
              log.log(Level.WARNING, "ignoring {0}, which belongs to another cluster", endpoint);
            }
          }

          @Override
          public void onError(Throwable error) {
            log.log(Level.DEBUG, "failed to verify " + endpoint, error);
            done.complete(null);
          }

          @Override
          public void onCompleted() {
            done.complete(null);
          }
        });
    return done.thenRun(connection.channel()::shutdownNow);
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
