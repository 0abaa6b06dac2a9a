package io.kvorum.client;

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
public final class Lease {
  private final Calls calls;
  private final Resources resources;
  private final SynchronizationContext turns;
  private final ResumingStream<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;

  /// Active keep-alives by lease ID. Confined to `turns`.
  private final Map<Long, KeepAlive> kept = new LinkedHashMap<>();

  Lease(Calls calls, Resources resources, SynchronizationContext turns) {
    this.calls = calls;
    this.resources = resources;
    this.turns = turns;
    this.stream =
        new ResumingStream<>(
            resources, LeaseGrpc.getLeaseKeepAliveMethod(), new Responses(), turns);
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
    return calls.write(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(id).setTTL(seconds).build());
  }

  /// Revokes a lease and deletes its attached keys.
  public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
    return calls.write(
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
    return calls.read(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
  }

  public CompletableFuture<LeaseLeasesResponse> list() {
    return calls.read(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
  }

  /// Renews a lease once. The response contains the new TTL, or 0 if the lease does not exist. Use
  /// [#keepAlive] for continuous renewal.
  public CompletableFuture<LeaseKeepAliveResponse> renew(long id) {
    return calls.read(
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

  private KeepAlive keepAlive(long id, Duration ttl, long sinceNanos) {
    KeepAlive keepAlive = new KeepAlive(this, id, ttl, sinceNanos);
    turns.execute(
        () -> {
          KeepAlive before = kept.put(id, keepAlive);
          if (before != null) {
            before.end();
          }
          if (stream.isOpen()) {
            keepAlive.ask(System.nanoTime());
          } else {
            keepAlive.streamBroken(System.nanoTime());
            stream.open();
          }
        });
    return keepAlive;
  }

  void close() {
    turns.execute(
        () -> {
          Status closed = Status.CANCELLED.withDescription("the client was closed");
          List.copyOf(kept.values()).forEach(keepAlive -> keepAlive.lose(closed));
          stream.close();
        });
  }

  void inTurn(Runnable task) {
    turns.execute(task);
  }

  /// Runs a task that might call application code.
  void tell(Runnable task) {
    resources.executor().execute(task);
  }

  ScheduledHandle schedule(Runnable task, long delayNanos) {
    return turns.schedule(task, delayNanos, TimeUnit.NANOSECONDS, resources.scheduler());
  }

  /// Sends a keep-alive request if the stream is open, and returns whether it is.
  boolean send(long id) {
    stream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build());
    return stream.isOpen();
  }

  void abandonStream() {
    stream.abandon();
  }

  void forget(KeepAlive keepAlive) {
    kept.remove(keepAlive.id(), keepAlive);
    stream.closeIfNotNeeded();
  }

  private final class Responses implements ResumingStream.Owner<LeaseKeepAliveResponse> {
    @Override
    public boolean needsStream() {
      return !kept.isEmpty();
    }

    @Override
    public void opened() {
      long nowNanos = System.nanoTime();
      kept.values().forEach(keepAlive -> keepAlive.ask(nowNanos));
    }

    @Override
    public void received(LeaseKeepAliveResponse response) {
      KeepAlive keepAlive = kept.get(response.getID());
      if (keepAlive != null) {
        keepAlive.answered(response.getTTL(), System.nanoTime());
      }
    }

    @Override
    public void broken() {
      long nowNanos = System.nanoTime();
      kept.values().forEach(keepAlive -> keepAlive.streamBroken(nowNanos));
    }

    @Override
    public void refused(ClientException reason) {
      Status status = reason.code().toStatus().withDescription(reason.getMessage());
      List.copyOf(kept.values()).forEach(keepAlive -> keepAlive.lose(status));
    }
  }
}
