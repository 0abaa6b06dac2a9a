package io.kvorum.server.service.lock;

import io.grpc.stub.StreamObserver;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.lock.LockGrpc;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.proto.lock.LockResponse;
import io.kvorum.proto.lock.UnlockRequest;
import io.kvorum.proto.lock.UnlockResponse;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.service.lock.CallScopedStoreFactory.CallScopedStore;
import java.util.Optional;

/// Named distributed locks (etcd API: Lock, spec/api.md §3.8).
final class LockService extends LockGrpc.LockImplBase {
  private final CallScopedStoreFactory stores;

  LockService(CallScopedStoreFactory stores) {
    this.stores = stores;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
    Reply<LockResponse> reply = Reply.to(observer);
    CallScopedStore store = stores.forCurrentCall();
    store.withLease(
        request.getLease(),
        reply,
        lease ->
            new QueuedCall<>(
                    store,
                    reply,
                    GrpcErrors.LOCK_EXPIRED,
                    (lockKey, ignored, acquireHeader) ->
                        LockResponse.newBuilder()
                            .setHeader(acquireHeader)
                            .setKey(lockKey.key())
                            .build())
                .enqueue(request.getName(), lease, Optional.empty()));
  }

  /// Deletes the key regardless of who created it.
  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
    Reply<UnlockResponse> reply = Reply.to(observer);
    stores
        .forCurrentCall()
        .call(
            KVGrpc.getDeleteRangeMethod(),
            Delete.of(RequestRange.key(request.getKey())).request(),
            reply,
            response ->
                reply.send(UnlockResponse.newBuilder().setHeader(response.getHeader()).build()));
  }
}
