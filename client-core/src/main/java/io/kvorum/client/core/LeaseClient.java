package io.kvorum.client.core;

import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesRequest;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Grants, renews and revokes leases. All keep-alives share one stream.
public final class LeaseClient {
  private final CallExecutor callExecutor;
  private final LeaseRenewer renewer;

  LeaseClient(CallExecutor callExecutor, LeaseRenewer renewer) {
    this.callExecutor = callExecutor;
    this.renewer = renewer;
  }

  /// Returns a view whose calls time out after `timeout`, including their retries.
  public LeaseClient withTimeout(Duration timeout) {
    return new LeaseClient(callExecutor.withTimeout(timeout), renewer);
  }

  /// Grants a lease, rounding the TTL up to whole seconds. The response contains the ID and the
  /// granted TTL.
  public CompletableFuture<LeaseGrantResponse> grant(Duration ttl) {
    return grant(0, ttl);
  }

  /// Like [#grant(Duration)], with a caller-chosen ID, or 0 to let the server choose. Fails if the
  /// ID is already in use.
  public CompletableFuture<LeaseGrantResponse> grant(long id, Duration ttl) {
    long seconds = ttl.plusNanos(999_999_999).toSeconds();
    return callExecutor.write(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build());
  }

  /// Revokes a lease and deletes its attached keys.
  public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
    return callExecutor.write(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  /// Returns the remaining TTL of a lease in seconds, or -1 if the lease does not exist.
  public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id) {
    return timeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).build());
  }

  /// Like [#timeToLive(long)], but also lists the attached keys.
  public CompletableFuture<LeaseTimeToLiveResponse> timeToLiveWithKeys(long id) {
    return timeToLive(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build());
  }

  private CompletableFuture<LeaseTimeToLiveResponse> timeToLive(LeaseTimeToLiveRequest request) {
    return callExecutor.read(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
  }

  public CompletableFuture<LeaseLeasesResponse> list() {
    return callExecutor.read(
        LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
  }

  /// Renews a lease once. The response contains the new TTL, or 0 if the lease does not exist. Use
  /// [#keepAlive] for continuous renewal.
  public CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
    return callExecutor.read(
        LeaseGrpc.getLeaseKeepAliveMethod(), LeaseKeepAliveRequest.newBuilder().setID(id).build());
  }

  /// Keeps a lease alive until the returned handle is closed. Any existing handle for the same
  /// lease is closed and replaced.
  ///
  /// @param ttl the granted TTL; the lease is considered lost if no response arrives within it
  public KeepAlive keepAlive(long id, Duration ttl) {
    return keepAlive(id, ttl, System.nanoTime());
  }

  /// Like [#keepAlive(long, Duration)], for a lease whose grant was requested at `sentNanos`.
  public KeepAlive keepAlive(long id, Duration ttl, long sentNanos) {
    return renewer.start(id, ttl, sentNanos);
  }

  /// Grants a lease and keeps it alive until the returned handle is closed. The TTL is measured
  /// from the request rather than the response, so the client never overestimates the lease's
  /// lifetime.
  public CompletableFuture<KeepAlive> grantAndKeepAlive(Duration ttl) {
    long sentNanos = System.nanoTime();
    return RpcFuture.map(
        grant(ttl),
        granted -> renewer.start(granted.getID(), Duration.ofSeconds(granted.getTTL()), sentNanos),
        KeepAlive::close);
  }
}
