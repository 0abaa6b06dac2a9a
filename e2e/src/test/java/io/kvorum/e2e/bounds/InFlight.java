package io.kvorum.e2e.bounds;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Limits the number of in-flight requests.
final class InFlight {
  private final int most;
  private final Semaphore free;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  InFlight(int most) {
    this.most = most;
    this.free = new Semaphore(most);
  }

  /// Blocks until another request can be sent, and returns the observer for its response.
  <T> StreamObserver<T> next() throws InterruptedException {
    free.acquire();
    return new StreamObserver<>() {
      @Override
      public void onNext(T answer) {}

      @Override
      public void onError(Throwable error) {
        failure.compareAndSet(null, error);
        free.release();
      }

      @Override
      public void onCompleted() {
        free.release();
      }
    };
  }

  /// Waits for all responses. Fails if any request failed.
  void finish() throws InterruptedException {
    free.acquire(most);
    Throwable error = failure.get();
    if (error != null) {
      throw new IllegalStateException("a request failed", error);
    }
  }
}
