package io.kvorum.e2e.bounds;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/// Completes a future with the first response of a stream, or with its error.
record FirstResponseObserver<T>(CompletableFuture<T> first) implements StreamObserver<T> {
  @Override
  public void onNext(T response) {
    first.complete(response);
  }

  @Override
  public void onError(Throwable error) {
    first.completeExceptionally(error);
  }

  @Override
  public void onCompleted() {}
}
