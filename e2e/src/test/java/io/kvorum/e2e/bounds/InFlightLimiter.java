package io.kvorum.e2e.bounds;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Limits the number of in-flight requests.
final class InFlightLimiter {
  private final int maxInFlight;
  private final Semaphore permits;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  InFlightLimiter(int maxInFlight) {
    this.maxInFlight = maxInFlight;
    this.permits = new Semaphore(maxInFlight);
  }

  /// Blocks until another request can be sent, and returns the observer for its response.
  <T> StreamObserver<T> next() throws InterruptedException {
    permits.acquire();
    return new StreamObserver<>() {
      @Override
      public void onNext(T response) {}

      @Override
      public void onError(Throwable error) {
        failure.compareAndSet(null, error);
        permits.release();
      }

      @Override
      public void onCompleted() {
        permits.release();
      }
    };
  }

  /// Waits for all responses. Fails if any request failed.
  void finish() throws InterruptedException {
    permits.acquire(maxInFlight);
    Throwable error = failure.get();
    if (error != null) {
      throw new IllegalStateException("a request failed", error);
    }
  }
}
