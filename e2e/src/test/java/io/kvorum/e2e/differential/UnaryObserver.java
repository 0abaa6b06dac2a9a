package io.kvorum.e2e.differential;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/// Captures the response of a unary call.
final class UnaryObserver<M extends Message> implements StreamObserver<M> {
  private final CompletableFuture<RpcResult> response = new CompletableFuture<>();

  CompletableFuture<RpcResult> result() {
    return response;
  }

  @Override
  public void onNext(M message) {
    response.complete(new RpcResult.Success(message));
  }

  @Override
  public void onError(Throwable cause) {
    response.complete(RpcResult.failed(cause));
  }

  @Override
  public void onCompleted() {
    response.complete(new RpcResult.Failed(Status.Code.UNKNOWN, "call ended without a response"));
  }
}
