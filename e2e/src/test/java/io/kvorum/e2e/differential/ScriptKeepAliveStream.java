package io.kvorum.e2e.differential;

import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A script's keep-alive stream. Responses arrive in request order (spec/api.md §3.4).
final class ScriptKeepAliveStream implements StreamObserver<LeaseKeepAliveResponse> {
  private final Queue<CompletableFuture<RpcResult>> pending = new ConcurrentLinkedQueue<>();
  private final StreamObserver<LeaseKeepAliveRequest> requests;

  ScriptKeepAliveStream(LeaseGrpc.LeaseStub leases) {
    requests = leases.leaseKeepAlive(this);
  }

  CompletableFuture<RpcResult> send(LeaseKeepAliveRequest request) {
    CompletableFuture<RpcResult> response = new CompletableFuture<>();
    pending.add(response);
    requests.onNext(request);
    return response;
  }

  private void complete(RpcResult rpcResult) {
    CompletableFuture<RpcResult> next = pending.poll();
    if (next != null) {
      next.complete(rpcResult);
    }
  }

  @Override
  public void onNext(LeaseKeepAliveResponse response) {
    complete(new RpcResult.Success(response));
  }

  @Override
  public void onError(Throwable cause) {
    complete(RpcResult.failed(cause));
  }

  @Override
  public void onCompleted() {}
}
