package io.kvorum.simulation.workload;

import static io.kvorum.simulation.check.Violation.Guarantee.LIVENESS;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Sends single requests, and reports how long each takes in true time. Create and use it on the
/// threads of one process.
public final class LatencyProbe {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final long LEASE = 1;

  private final Scheduler scheduler = Scheduler.current();
  private final Client client;
  private int locks;

  /// The requests that can be timed.
  public enum Operation {
    PUT,
    GET,
    READ_ONLY_TXN,
    KEEP_ALIVE,
    TIME_TO_LIVE,
    UNCONTENDED_LOCK;

    /// Returns whether the request creates a revision.
    public boolean isWrite() {
      return this == PUT || this == UNCONTENDED_LOCK;
    }
  }

  /// Grants the lease that the operations use.
  public LatencyProbe(Client client) {
    this.client = client;
    client.insist(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(100_000).build(),
        "lease already exists");
  }

  /// Returns the store's current revision.
  public long revision() {
    RangeRequest get = RangeRequest.newBuilder().setKey(KEY).build();
    return client
        .call(KVGrpc.getRangeMethod(), get)
        .response()
        .orElseThrow()
        .getHeader()
        .getRevision();
  }

  /// Sends a request without waiting for the response. If the request fails, so does the run.
  public CompletableFuture<Duration> send(Operation operation, SimulatedHost member) {
    RangeRequest get = RangeRequest.newBuilder().setKey(KEY).build();
    return switch (operation) {
      case PUT -> send(member, KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(KEY).build());
      case GET -> send(member, KVGrpc.getRangeMethod(), get);
      case READ_ONLY_TXN ->
          send(
              member,
              KVGrpc.getTxnMethod(),
              TxnRequest.newBuilder()
                  .addSuccess(RequestOp.newBuilder().setRequestRange(get))
                  .build());
      case KEEP_ALIVE ->
          send(
              member,
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(LEASE).build());
      case TIME_TO_LIVE ->
          send(
              member,
              LeaseGrpc.getLeaseTimeToLiveMethod(),
              LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true).build());
      case UNCONTENDED_LOCK ->
          send(
              member,
              LockGrpc.getLockMethod(),
              LockRequest.newBuilder()
                  .setName(ByteString.copyFromUtf8("lock" + ++locks))
                  .setLease(LEASE)
                  .build());
    };
  }

  private <Q, R> CompletableFuture<Duration> send(
      SimulatedHost member, MethodDescriptor<Q, R> method, Q request) {
    long startNanos = scheduler.nowNanos();
    CompletableFuture<Duration> latency = new CompletableFuture<>();
    ClientCall<Q, R> call =
        client.start(
            member,
            method,
            CallOptions.DEFAULT,
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                LIVENESS.check(status.isOk(), "%s fails: %s", method.getBareMethodName(), status);
                latency.complete(Duration.ofNanos(scheduler.nowNanos() - startNanos));
              }
            });
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    return latency;
  }

  /// Returns how long after a put has been sent to `writer` its event arrives from `watched`.
  public Duration timeEvent(SimulatedHost writer, SimulatedHost watched) {
    CompletableFuture<Void> created = new CompletableFuture<>();
    CompletableFuture<Long> arrivalNanos = new CompletableFuture<>();
    ClientCall<WatchRequest, WatchResponse> watch =
        client.start(
            watched,
            WatchGrpc.getWatchMethod(),
            CallOptions.DEFAULT,
            new ClientCall.Listener<>() {
              @Override
              public void onMessage(WatchResponse response) {
                if (response.getCreated()) {
                  created.complete(null);
                } else if (response.getEventsCount() > 0) {
                  arrivalNanos.complete(scheduler.nowNanos());
                }
              }
            });
    watch.request(Integer.MAX_VALUE);
    watch.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build());
    created.join();

    long startNanos = scheduler.nowNanos();
    send(Operation.PUT, writer).join();
    Duration latency = Duration.ofNanos(arrivalNanos.join() - startNanos);
    watch.cancel(null, null);
    return latency;
  }
}
