package io.kvorum.server.rpc;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.invariant.Invariant;
import io.kvorum.server.net.CallStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Completes a unary call exactly once, with a message or an error. Nothing is sent if the client
/// has canceled the call. Not thread-safe: used by either the call's event loop or the pool thread
/// that runs its read.
public final class Reply<A> {
  /// Whether the call has closed, or the listener waiting for it to close.
  private sealed interface End {
    record NotYet() implements End {}

    record Awaited(Runnable action) implements End {}

    record Reached() implements End {}
  }

  /// Whether the request is known to have taken effect.
  private enum Effect {
    OPEN,
    DONE
  }

  private static final End NOT_YET = new End.NotYet();
  private static final End REACHED = new End.Reached();

  private final ServerCallStreamObserver<A> call;
  private final Optional<Context.CancellableContext> resettable;
  private final Optional<CallStream> body;
  private Effect effect = Effect.OPEN;
  private final AtomicReference<End> end = new AtomicReference<>(NOT_YET);

  private Reply(ServerCallStreamObserver<A> call) {
    this.call = call;
    this.resettable = CallResets.ofCurrentCall();
    this.body = CallResets.streamOfCurrentCall();
  }

  /// Creates the reply for a call. Must be called before the handler returns, because gRPC does not
  /// accept cancel or close handlers after that.
  public static <A> Reply<A> to(StreamObserver<A> observer) {
    Invariant.check(observer instanceof ServerCallStreamObserver<A>, "a server call is expected");
    Reply<A> reply = new Reply<>((ServerCallStreamObserver<A>) observer);
    reply.call.setOnCancelHandler(reply::ended);
    reply.call.setOnCloseHandler(reply::ended);
    return reply;
  }

  public void send(A answer) {
    if (!call.isCancelled()) {
      call.onNext(answer);
      call.onCompleted();
    }
  }

  /// Streams a response as it is built, subject to flow control.
  ///
  /// @param announcement an empty placeholder that gives gRPC the length of the response
  /// @param bytes writes the response directly to the HTTP/2 stream; may throw if the call closes
  public void sendWhileMade(A announcement, Consumer<CallStream> bytes) {
    if (!call.isCancelled()) {
      call.onNext(announcement);
      bytes.accept(body.orElseThrow());
      call.onCompleted();
    }
  }

  public void fail(Status status) {
    if (!call.isCancelled()) {
      call.onError((effect == Effect.DONE ? withEffect(status) : status).asRuntimeException());
    }
  }

  /// Marks the request as applied. Any later error says so, and uses a status code that clients
  /// cannot mistake for a rejection.
  public void tookEffect() {
    effect = Effect.DONE;
  }

  private static Status withEffect(Status status) {
    return Status.UNAVAILABLE.withDescription(
        "kvorum: the request took effect, but its response failed: " + status.getDescription());
  }

  public boolean isCancelled() {
    return call.isCancelled();
  }

  /// Runs `action` when the call completes or is canceled, or immediately if it already has. At
  /// most one action can be registered.
  public void whenEnded(Runnable action) {
    if (!end.compareAndSet(NOT_YET, new End.Awaited(action))) {
      Invariant.check(end.get() instanceof End.Reached, "a close listener is already set");
      action.run();
    }
  }

  private void ended() {
    if (end.getAndSet(REACHED) instanceof End.Awaited(var action)) {
      action.run();
    }
  }

  /// Resets the call's HTTP/2 stream, even if the response is blocked by flow control.
  public void reset() {
    resettable.ifPresent(CallResets::reset);
    if (body.isPresent()) { // gRPC would retain the response while the socket is unwritable
      body.get().after(Duration.ZERO, body.get()::reset);
    }
  }
}
