package io.kvorum.client.core;

import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Grants, renews and revokes leases. All keep-alives share one stream.
public final class LeaseClient {
  private final CallExecutor callExecutor;
  private final ClientContext clientContext;
  private final SynchronizationContext syncContext;
  private final ReconnectingStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;

  /// Active keep-alives by lease ID. Confined to `syncContext`.
  private final Map<Long, KeepAlive> keepAlives = new LinkedHashMap<>();

  LeaseClient(
      CallExecutor callExecutor, ClientContext clientContext, SynchronizationContext syncContext) {
    this.callExecutor = callExecutor;
    this.clientContext = clientContext;
    this.syncContext = syncContext;
    this.stream =
        new ReconnectingStream<>(
            clientContext,
            LeaseGrpc.getLeaseKeepAliveMethod(),
            new KeepAliveListener(),
            syncContext);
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

  /// Grants a lease and keeps it alive until the returned handle is closed. The TTL is measured
  /// from the request rather than the response, so the client never overestimates the lease's
  /// lifetime.
  public CompletableFuture<KeepAlive> grantAndKeepAlive(Duration ttl) {
    long sentNanos = System.nanoTime();
    return grant(ttl)
        .thenApply(
            granted -> keepAlive(granted.getID(), Duration.ofSeconds(granted.getTTL()), sentNanos));
  }

  private KeepAlive keepAlive(long id, Duration ttl, long startNanos) {
    KeepAlive keepAlive = new KeepAlive(this, id, ttl, startNanos);
    syncContext.execute(
        () -> {
          KeepAlive previous = keepAlives.put(id, keepAlive);
          if (previous != null) {
            previous.stop();
          }
          if (stream.isOpen()) {
            keepAlive.sendRequest(System.nanoTime());
          } else {
            keepAlive.onDisconnect(System.nanoTime());
            stream.open();
          }
        });
    return keepAlive;
  }

  void close() {
    syncContext.execute(
        () -> {
          Status closed = Status.CANCELLED.withDescription("the client was closed");
          List.copyOf(keepAlives.values()).forEach(keepAlive -> keepAlive.markLost(closed));
          stream.close();
        });
  }

  void runInSyncContext(Runnable task) {
    syncContext.execute(task);
  }

  /// Runs a task that might call application code.
  void dispatch(Runnable task) {
    clientContext.executor().execute(task);
  }

  ScheduledHandle schedule(Runnable task, long delayNanos) {
    return syncContext.schedule(task, delayNanos, TimeUnit.NANOSECONDS, clientContext.scheduler());
  }

  /// Sends a keep-alive request if the stream is open, and returns whether it is.
  boolean send(long id) {
    stream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    return stream.isOpen();
  }

  void abandonStream() {
    stream.abandon();
  }

  void unregister(KeepAlive keepAlive) {
    keepAlives.remove(keepAlive.id(), keepAlive);
    stream.closeIfUnused();
  }

  private final class KeepAliveListener
      implements ReconnectingStream.Listener<LeaseKeepAliveResponse> {
    @Override
    public boolean needsStream() {
      return !keepAlives.isEmpty();
    }

    @Override
    public void onOpen() {
      long nowNanos = System.nanoTime();
      keepAlives.values().forEach(keepAlive -> keepAlive.sendRequest(nowNanos));
    }

    @Override
    public void onMessage(LeaseKeepAliveResponse response) {
      KeepAlive keepAlive = keepAlives.get(response.getID());
      if (keepAlive != null) {
        keepAlive.onResponse(response.getTTL(), System.nanoTime());
      }
    }

    @Override
    public void onDisconnect() {
      long nowNanos = System.nanoTime();
      keepAlives.values().forEach(keepAlive -> keepAlive.onDisconnect(nowNanos));
    }

    @Override
    public void onFatalError(RpcException reason) {
      Status status = reason.code().toStatus().withDescription(reason.getMessage());
      List.copyOf(keepAlives.values()).forEach(keepAlive -> keepAlive.markLost(status));
    }
  }
}
