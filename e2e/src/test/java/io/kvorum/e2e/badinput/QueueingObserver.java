package io.kvorum.e2e.badinput;

import io.grpc.stub.StreamObserver;
import java.util.concurrent.BlockingQueue;

/// Adds the messages of a stream to a queue. Stream termination is ignored: a test that waits for a
/// missing message times out.
record QueueingObserver<T>(BlockingQueue<T> queue) implements StreamObserver<T> {
  static <T> StreamObserver<T> into(BlockingQueue<T> queue) {
    return new QueueingObserver<>(queue);
  }

  @Override
  public void onNext(T message) {
    queue.add(message);
  }

  @Override
  public void onError(Throwable error) {
    // The reader times out and reports how far it got.
  }

  @Override
  public void onCompleted() {
    // The server closes these streams only after the client does.
  }
}
