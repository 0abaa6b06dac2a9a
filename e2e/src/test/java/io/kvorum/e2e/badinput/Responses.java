package io.kvorum.e2e.badinput;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;

/// Puts the messages of a stream into a queue. How the stream ends is ignored: a test that waits
/// for a missing message fails with a timeout.
record Responses<T>(BlockingQueue<T> queue) implements StreamObserver<T> {
  static <T> StreamObserver<T> into(BlockingQueue<T> queue) {
    return new Responses<>(queue);
  }

  @Override
  public void onNext(T message) {
    queue.add(message);
  }

  @Override
  public void onError(Throwable error) {
    // The reader then times out, and reports how far it came.
  }

  @Override
  public void onCompleted() {
    // The server ends these streams only after the client has ended them.
  }
}
