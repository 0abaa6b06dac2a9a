package io.kvorum.server.service.lease;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.common.Invariant;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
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
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.WriteExecutor;
import io.kvorum.server.service.kv.StoredLeases;
import io.kvorum.server.transport.net.EventLoops;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/// Serves etcd's Lease API (spec/api.md §3.4). Grants and revokes are proposed through
/// [WriteExecutor]; keep-alives and TTL queries go to the [Lessor], and listings to [StoredLeases].
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
  private final WriteExecutor writeExecutor;
  private final FairLessor lessor;
  private final ResponseHeaders headers;
  private final AccessControl access;
  private final EventLoops loops;
  private final ServiceContext.Pools pools;
  private final StoredLeases storedLeases;
  private final GrantPolicy grantPolicy;

  /// Fills in defaults on grant requests before they are proposed.
  ///
  /// @param minTtlSeconds the minimum TTL; lower values are raised to it
  /// @param random generates the lease ID if the client did not specify one
  /// @param isFull whether the heap-based limit on the number of leases has been reached
  public record GrantPolicy(long minTtlSeconds, RandomGenerator random, BooleanSupplier isFull) {
    LeaseGrantRequest withDefaults(LeaseGrantRequest request) {
      return request.toBuilder()
          .setTTL(Math.max(request.getTTL(), minTtlSeconds))
          .setID(request.getID() == 0 ? random.nextLong(1, Long.MAX_VALUE) : request.getID())
          .build();
    }
  }

  /// @param requestTimeout how long a request can wait for admission to `lessor`
  public LeaseService(
      ServiceContext context,
      Lessor lessor,
      StoredLeases storedLeases,
      GrantPolicy grantPolicy,
      Duration requestTimeout) {
    this.writeExecutor = context.writes();
    this.lessor = new FairLessor(lessor, requestTimeout, context.nanoClock());
    this.headers = context.headers();
    this.access = context.access();
    this.loops = context.loops();
    this.pools = context.pools();
    this.storedLeases = storedLeases;
    this.grantPolicy = grantPolicy;
  }

  /// Releases the admission permits of slow keep-alives. Called a few times per second.
  public void tick(long nowNanos) {
    lessor.tick(nowNanos);
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
    Reply<LeaseGrantResponse> reply = Reply.to(observer);
    if (grantPolicy.isFull().getAsBoolean()) {
      reply.fail(GrpcErrors.TOO_MANY_LEASES);
      return;
    }
    writeExecutor.propose(
        LogCommand.newBuilder().setLeaseGrant(grantPolicy.withDefaults(request)),
        reply,
        (response, header) -> {
          LeaseGrantResponse granted = (LeaseGrantResponse) response;
          CallAccount.current().connection().activity().recordLease(granted.getID());
          return granted.toBuilder().setHeader(header).build();
        });
  }

  @Override
  public void leaseRevoke(
      LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
    Reply<LeaseRevokeResponse> reply = Reply.to(observer);
    writeExecutor.propose(
        LogCommand.newBuilder().setLeaseRevoke(request),
        reply,
        (result, header) -> LeaseRevokeResponse.newBuilder().setHeader(header).build());
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> observer) {
    Invariant.check(
        observer instanceof ServerCallStreamObserver<LeaseKeepAliveResponse>,
        "expected a ServerCallStreamObserver");
    return new KeepAliveStream(
        (ServerCallStreamObserver<LeaseKeepAliveResponse>) observer,
        lessor,
        headers,
        access,
        pools.leaseChecks(),
        loops.currentForLiveness());
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> observer) {
    Reply<LeaseTimeToLiveResponse> reply = Reply.to(observer);
    TimeToLiveCall call = new TimeToLiveCall(request, reply);
    access.runWhenCaughtUp(call::onCaughtUp, call::fail);
    lessor.timeToLive(new LeaseId(request.getID()), loops.current(), call);
  }

  private void respond(
      LeaseTimeToLiveRequest request, TimeToLiveResult ttl, Reply<LeaseTimeToLiveResponse> reply) {
    LeaseTimeToLiveResponse response = buildResponse(request.getID(), ttl);
    if (request.getKeys() && ttl instanceof TimeToLiveResult.Alive) {
      storedLeases.sendWithKeys(response, reply);
    } else {
      reply.send(response);
    }
  }

  private LeaseTimeToLiveResponse buildResponse(long id, TimeToLiveResult result) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder()
            .setHeader(headers.at(access.currentRevision()))
            .setID(id);
    return switch (result) {
      case TimeToLiveResult.Alive(var remaining, var granted) ->
          response.setTTL(remaining).setGrantedTTL(granted).build();
      case TimeToLiveResult.NotFound() -> response.setTTL(-1).build();
    };
  }

  @Override
  public void leaseLeases(
      LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> observer) {
    storedLeases.sendAll(Reply.to(observer));
  }

  /// Waits for two things at once: the TTL from the leader, and the local store, which has the
  /// revision, the keys and their permissions. Confined to the call's event loop.
  private final class TimeToLiveCall implements Lessor.Callback<TimeToLiveResult> {
    private final Context callContext = Context.current();
    private final LeaseTimeToLiveRequest request;
    private final Reply<LeaseTimeToLiveResponse> reply;
    private Optional<TimeToLiveResult> ttl = Optional.empty();
    private boolean isCaughtUp;
    private boolean hasFailed;

    TimeToLiveCall(LeaseTimeToLiveRequest request, Reply<LeaseTimeToLiveResponse> reply) {
      this.request = request;
      this.reply = reply;
    }

    void onCaughtUp() {
      isCaughtUp = true;
      respondIfComplete();
    }

    @Override
    public void onSuccess(TimeToLiveResult result) {
      ttl = Optional.of(result);
      respondIfComplete();
    }

    @Override
    public void onFailure(LeaseFailure failure) {
      fail(GrpcErrors.toStatus(failure));
    }

    void fail(Status status) {
      if (!hasFailed) {
        hasFailed = true;
        reply.fail(status);
      }
    }

    private void respondIfComplete() {
      if (isCaughtUp && !reply.isCancelled()) {
        ttl.ifPresent(result -> callContext.run(() -> respond(request, result, reply)));
      }
    }
  }
}
