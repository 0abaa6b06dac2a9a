package io.kvorum.server.lock;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.coordination.Observation;
import io.kvorum.client.coordination.QueuedKey;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.election.CampaignResponse;
import io.kvorum.proto.election.ElectionGrpc;
import io.kvorum.proto.election.LeaderKey;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.election.LeaderResponse;
import io.kvorum.proto.election.ProclaimRequest;
import io.kvorum.proto.election.ProclaimResponse;
import io.kvorum.proto.election.ResignRequest;
import io.kvorum.proto.election.ResignResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.server.lock.CallerStores.CallerStore;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Leader election for clients (etcd API: Election, spec/api.md §3.8).
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
  private final CallerStores stores;

  public ElectionService(CallerStores stores) {
    this.stores = stores;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
    Reply<CampaignResponse> reply = Reply.to(observer);
    CallerStore store = stores.ofCurrentCall();
    store.withLease(
        request.getLease(),
        reply,
        lease ->
            new QueuedCall<>(
                    store,
                    reply,
                    GrpcErrors.NOT_ELECTED,
                    (own, entered, ignored) ->
                        CampaignResponse.newBuilder()
                            .setHeader(entered)
                            .setLeader(
                                LeaderKey.newBuilder()
                                    .setName(own.name())
                                    .setKey(own.key())
                                    .setRev(own.createRevision())
                                    .setLease(lease))
                            .build())
                .enter(request.getName(), lease, Optional.of(request.getValue())));
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
    Reply<ProclaimResponse> reply = Reply.to(observer);
    if (!request.hasLeader()) {
      reply.fail(GrpcErrors.LEADER_MISSING);
      return;
    }
    QueuedKey own = keyOf(request.getLeader());
    CallerStore store = stores.ofCurrentCall();
    store.withLease(
        request.getLeader().getLease(),
        reply,
        lease ->
            store.call(
                KVGrpc.getTxnMethod(),
                own.update(request.getValue(), lease).request(),
                reply,
                answer -> {
                  if (answer.getSucceeded()) {
                    reply.send(ProclaimResponse.newBuilder().setHeader(answer.getHeader()).build());
                  } else {
                    reply.fail(GrpcErrors.NOT_ELECTED);
                  }
                }));
  }

  private static QueuedKey keyOf(LeaderKey leader) {
    return new QueuedKey(leader.getName(), leader.getKey(), leader.getRev());
  }

  /// Succeeds even if the caller is not the leader.
  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> observer) {
    Reply<ResignResponse> reply = Reply.to(observer);
    if (!request.hasLeader()) {
      reply.fail(GrpcErrors.LEADER_MISSING);
      return;
    }
    stores
        .ofCurrentCall()
        .call(
            KVGrpc.getTxnMethod(),
            keyOf(request.getLeader()).removal().request(),
            reply,
            answer ->
                reply.send(ResignResponse.newBuilder().setHeader(answer.getHeader()).build()));
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    Reply<LeaderResponse> reply = Reply.to(observer);
    stores
        .ofCurrentCall()
        .call(
            KVGrpc.getRangeMethod(),
            QueuedKey.first(request.getName()).request(),
            reply,
            found -> {
              if (found.getKvsCount() == 0) {
                reply.fail(GrpcErrors.NOBODY_ELECTED);
              } else {
                reply.send(response(found));
              }
            });
  }

  private static LeaderResponse response(RangeResponse found) {
    return LeaderResponse.newBuilder().setHeader(found.getHeader()).setKv(found.getKvs(0)).build();
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    CallerStore store = stores.ofCurrentCall();
    store.chargeWaiting(request.getName());
    new ObserveCall(
            (ServerCallStreamObserver<LeaderResponse>) observer,
            new Observation(store, request.getName()))
        .start();
  }

  /// An `Observe` call. Fetches the next leader or value only when the client is ready for it.
  /// Confined to the call's event loop.
  private static final class ObserveCall {
    private final ServerCallStreamObserver<LeaderResponse> call;
    private final Observation observation;
    private CompletableFuture<RangeResponse> next = CompletableFuture.completedFuture(null);
    private boolean isAccepted;

    ObserveCall(ServerCallStreamObserver<LeaderResponse> call, Observation observation) {
      this.call = call;
      this.observation = observation;
    }

    void start() {
      call.setOnCancelHandler(() -> next.cancel(false));
      call.setOnReadyHandler(this::ask);
      ask();
    }

    private void ask() {
      if (next.isDone() && call.isReady()) {
        next = observation.next();
        var unused = next.whenComplete(this::heard);
      }
    }

    private void heard(RangeResponse found, @Nullable Throwable failure) {
      if (call.isCancelled()) {
        return;
      }
      if (failure != null) {
        Status status =
            isAccepted ? CallerStores.statusOfAccepted(failure) : CallerStores.statusOf(failure);
        call.onError(status.asRuntimeException());
        return;
      }
      isAccepted = true;
      if (found.getKvsCount() > 0) {
        call.onNext(response(found));
      }
      ask();
    }
  }
}
