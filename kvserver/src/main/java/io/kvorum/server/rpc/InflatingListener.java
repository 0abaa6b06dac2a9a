package io.kvorum.server.rpc;

import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.ServerCall;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.rpc.RequestMarshaller.Decoded;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Inflates the compressed requests of a call on a pool, one at a time. Later messages and the end
/// of the input wait, so the next listener sees them in order. Only requested messages arrive here,
/// which bounds how many can wait.
///
/// Owned by the event loop of the call.
final class InflatingListener<Q> extends SimpleForwardingServerCallListener<Decoded<Q>> {
  private final Executor threads;
  private final EventLoops loops;
  private final Queue<Runnable> waiting = new ArrayDeque<>(0);
  private boolean isInflating;
  private boolean hasEnded;

  InflatingListener(ServerCall.Listener<Decoded<Q>> next, Executor threads, EventLoops loops) {
    super(next);
    this.threads = threads;
    this.loops = loops;
  }

  @Override
  public void onMessage(Decoded<Q> message) {
    if (isInflating || !waiting.isEmpty()) {
      waiting.add(() -> accept(message));
    } else {
      accept(message);
    }
  }

  @Override
  public void onHalfClose() {
    if (isInflating || !waiting.isEmpty()) {
      waiting.add(super::onHalfClose);
    } else {
      super.onHalfClose();
    }
  }

  private void accept(Decoded<Q> message) {
    if (message instanceof Decoded.Compressed<Q>(var inflate)) {
      inflate(inflate);
    } else {
      super.onMessage(message);
    }
  }

  private void inflate(Supplier<Decoded<Q>> inflate) {
    isInflating = true;
    Executor loop = Context.current().fixedContextExecutor(loops.current());
    threads.execute(
        () -> {
          if (!CallAccount.current().hasEnded()) {
            Decoded<Q> message = inflate.get();
            loop.execute(() -> deliver(message));
          }
        });
  }

  /// The handler may request another message, which gRPC then delivers at once. So an event stays
  /// in the queue while it is handled, and the new one lines up behind it.
  private void deliver(Decoded<Q> message) {
    if (hasEnded) {
      return;
    }
    super.onMessage(message);
    isInflating = false;
    while (!isInflating && !waiting.isEmpty()) {
      waiting.element().run();
      waiting.poll();
    }
  }

  @Override
  public void onCancel() {
    end();
    super.onCancel();
  }

  @Override
  public void onComplete() {
    end();
    super.onComplete();
  }

  private void end() {
    hasEnded = true;
    waiting.clear();
  }
}
