package io.kvorum.server.service.lock;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.coordination.LeaderObserver;
import io.kvorum.client.core.coordination.QueuedKey;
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
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.service.lock.CallScopedStoreFactory.CallScopedStore;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Leader election for clients (etcd API: Election, spec/api.md §3.8).
final class ElectionService extends ElectionGrpc.ElectionImplBase {
  private final CallScopedStoreFactory stores;

  ElectionService(CallScopedStoreFactory stores) {
    this.stores = stores;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
    Reply<CampaignResponse> reply = Reply.to(observer);
    CallScopedStore store = stores.forCurrentCall();
    store.withLease(
        request.getLease(),
        reply,
        lease ->
            new QueuedCall<>(
                    store,
                    reply,
                    GrpcErrors.ELECTION_NOT_LEADER,
                    (candidate, enqueueHeader, ignored) ->
                        CampaignResponse.newBuilder()
                            .setHeader(enqueueHeader)
                            .setLeader(
                                LeaderKey.newBuilder()
                                    .setName(candidate.name())
                                    .setKey(candidate.key())
                                    .setRev(candidate.createRevision())
                                    .setLease(lease))
                            .build())
                .enqueue(request.getName(), lease, Optional.of(request.getValue())));
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
    Reply<ProclaimResponse> reply = Reply.to(observer);
    if (!request.hasLeader()) {
      reply.fail(GrpcErrors.LEADER_MISSING);
      return;
    }
    QueuedKey candidate = toQueuedKey(request.getLeader());
    CallScopedStore store = stores.forCurrentCall();
    store.withLease(
        request.getLeader().getLease(),
        reply,
        lease ->
            store.call(
                KVGrpc.getTxnMethod(),
                candidate.updateTxn(request.getValue(), lease).request(),
                reply,
                response -> {
                  if (response.getSucceeded()) {
                    reply.send(
                        ProclaimResponse.newBuilder().setHeader(response.getHeader()).build());
                  } else {
                    reply.fail(GrpcErrors.ELECTION_NOT_LEADER);
                  }
                }));
  }

  private static QueuedKey toQueuedKey(LeaderKey leader) {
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
        .forCurrentCall()
        .call(
            KVGrpc.getTxnMethod(),
            toQueuedKey(request.getLeader()).deleteTxn().request(),
            reply,
            response ->
                reply.send(ResignResponse.newBuilder().setHeader(response.getHeader()).build()));
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    Reply<LeaderResponse> reply = Reply.to(observer);
    stores
        .forCurrentCall()
        .call(
            KVGrpc.getRangeMethod(),
            QueuedKey.firstKeyRequest(request.getName()).request(),
            reply,
            result -> {
              if (result.getKvsCount() == 0) {
                reply.fail(GrpcErrors.ELECTION_NO_LEADER);
              } else {
                reply.send(toLeaderResponse(result));
              }
            });
  }

  private static LeaderResponse toLeaderResponse(RangeResponse result) {
    return LeaderResponse.newBuilder()
        .setHeader(result.getHeader())
        .setKv(result.getKvs(0))
        .build();
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    CallScopedStore store = stores.forCurrentCall();
    store.chargeWaiter(request.getName());
    new ObserveCall(
            (ServerCallStreamObserver<LeaderResponse>) observer,
            new LeaderObserver(store, request.getName()))
        .start();
  }

  /// An `Observe` call. Fetches the next leader or value only when the client is ready for it.
  /// Confined to the call's event loop.
  private static final class ObserveCall {
    private final ServerCallStreamObserver<LeaderResponse> call;
    private final LeaderObserver leaderObserver;
    private CompletableFuture<RangeResponse> next = CompletableFuture.completedFuture(null);
    private boolean isAuthenticated;

    ObserveCall(ServerCallStreamObserver<LeaderResponse> call, LeaderObserver leaderObserver) {
      this.call = call;
      this.leaderObserver = leaderObserver;
    }

    void start() {
      call.setOnCancelHandler(() -> next.cancel(false));
      call.setOnReadyHandler(this::requestNext);
      requestNext();
    }

    private void requestNext() {
      if (next.isDone() && call.isReady()) {
        next = leaderObserver.next();
        var unused = next.whenComplete(this::onResult);
      }
    }

    private void onResult(RangeResponse result, @Nullable Throwable failure) {
      if (call.isCancelled()) {
        return;
      }
      if (failure != null) {
        Status status =
            isAuthenticated
                ? CallScopedStoreFactory.toStatusAfterAuthentication(failure)
                : CallScopedStoreFactory.toStatus(failure);
        call.onError(status.asRuntimeException());
        return;
      }
      isAuthenticated = true;
      if (result.getKvsCount() > 0) {
        call.onNext(toLeaderResponse(result));
      }
      requestNext();
    }
  }
}
