package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.ServerCall;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.EventLoops;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Decompresses a call's requests on a thread pool, one at a time. Subsequent messages and the
/// half-close are queued, so the delegate sees them in order. The queue is bounded because gRPC
/// only delivers requested messages.
///
/// Confined to the call's event loop.
final class InflatingListener<ReqT> extends SimpleForwardingServerCallListener<Decoded<ReqT>> {
  private final Executor executor;
  private final EventLoops loops;
  private final Queue<Runnable> pending = new ArrayDeque<>(0);
  private boolean isInflating;
  private boolean isClosed;

  InflatingListener(ServerCall.Listener<Decoded<ReqT>> next, Executor executor, EventLoops loops) {
    super(next);
    this.executor = executor;
    this.loops = loops;
  }

  @Override
  public void onMessage(Decoded<ReqT> message) {
    if (isInflating || !pending.isEmpty()) {
      pending.add(() -> accept(message));
    } else {
      accept(message);
    }
  }

  @Override
  public void onHalfClose() {
    if (isInflating || !pending.isEmpty()) {
      pending.add(super::onHalfClose);
    } else {
      super.onHalfClose();
    }
  }

  private void accept(Decoded<ReqT> message) {
    if (message instanceof Decoded.Compressed<ReqT>(var inflate)) {
      inflate(inflate);
    } else {
      super.onMessage(message);
    }
  }

  private void inflate(Supplier<Decoded<ReqT>> inflate) {
    isInflating = true;
    Executor loop = loops.current();
    // The event loop limits a connection's time while it reads from the socket. A few compressed
    // kilobytes can expand to megabytes, so handling the result has to count toward that limit too.
    Executor timeSliced = Context.current().fixedContextExecutor(CallStream.ofCurrentCall()::defer);
    executor.execute(() -> {
      if (!CallAccount.current().isFinished()) {
        Decoded<ReqT> message = inflate.get();
        loop.execute(() -> timeSliced.execute(() -> deliver(message)));
      }
    });
  }

  /// The handler may request another message, which gRPC delivers reentrantly. An event therefore
  /// stays in the queue while it is being handled, so that the new one is queued behind it.
  private void deliver(Decoded<ReqT> message) {
    if (isClosed) {
      return;
    }
    super.onMessage(message);
    isInflating = false;
    while (!isInflating && !pending.isEmpty()) {
      pending.element().run();
      pending.poll();
    }
  }

  @Override
  public void onCancel() {
    close();
    super.onCancel();
  }

  @Override
  public void onComplete() {
    close();
    super.onComplete();
  }

  private void close() {
    isClosed = true;
    pending.clear();
  }
}
