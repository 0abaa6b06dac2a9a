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
  private sealed interface CloseState {
    record Open() implements CloseState {}

    record Listening(Runnable action) implements CloseState {}

    record Closed() implements CloseState {}
  }

  /// Whether the request is known to have taken effect.
  private enum Effect {
    UNKNOWN,
    APPLIED
  }

  private static final CloseState STATE_OPEN = new CloseState.Open();
  private static final CloseState STATE_CLOSED = new CloseState.Closed();

  private final ServerCallStreamObserver<A> call;
  private final Optional<Context.CancellableContext> resettable;
  private final Optional<CallStream> body;
  private Effect effect = Effect.UNKNOWN;
  private final AtomicReference<CloseState> closeState = new AtomicReference<>(STATE_OPEN);

  private Reply(ServerCallStreamObserver<A> call) {
    this.call = call;
    this.resettable = StreamResetTracer.currentContext();
    this.body = StreamResetTracer.currentStream();
  }

  /// Creates the reply for a call. Must be called before the handler returns, because gRPC does not
  /// accept cancel or close handlers after that.
  public static <A> Reply<A> to(StreamObserver<A> observer) {
    Invariant.check(
        observer instanceof ServerCallStreamObserver<A>, "expected a ServerCallStreamObserver");
    Reply<A> reply = new Reply<>((ServerCallStreamObserver<A>) observer);
    reply.call.setOnCancelHandler(reply::handleClose);
    reply.call.setOnCloseHandler(reply::handleClose);
    return reply;
  }

  public void send(A response) {
    if (!call.isCancelled()) {
      call.onNext(response);
      call.onCompleted();
    }
  }

  /// Streams a response as it is built, subject to flow control.
  ///
  /// @param placeholder an empty placeholder that gives gRPC the length of the response
  /// @param bytes writes the response directly to the HTTP/2 stream; may throw if the call closes
  public void sendStreamed(A placeholder, Consumer<CallStream> bytes) {
    if (!call.isCancelled()) {
      call.onNext(placeholder);
      bytes.accept(body.orElseThrow());
      call.onCompleted();
    }
  }

  public void fail(Status status) {
    if (!call.isCancelled()) {
      call.onError(
          (effect == Effect.APPLIED ? failedAfterApply(status) : status).asRuntimeException());
    }
  }

  /// Marks the request as applied. Any later error says so, and uses a status code that clients
  /// cannot mistake for a rejection.
  public void markApplied() {
    effect = Effect.APPLIED;
  }

  private static Status failedAfterApply(Status status) {
    return Status.UNAVAILABLE.withDescription(
        "kvorum: the request took effect, but its response failed: " + status.getDescription());
  }

  public boolean isCancelled() {
    return call.isCancelled();
  }

  /// Runs `action` when the call completes or is canceled, or immediately if it already has. At
  /// most one action can be registered.
  public void onClose(Runnable action) {
    if (!closeState.compareAndSet(STATE_OPEN, new CloseState.Listening(action))) {
      Invariant.check(
          closeState.get() instanceof CloseState.Closed, "a close listener is already set");
      action.run();
    }
  }

  private void handleClose() {
    if (closeState.getAndSet(STATE_CLOSED) instanceof CloseState.Listening(var action)) {
      action.run();
    }
  }

  /// Resets the call's HTTP/2 stream, even if the response is blocked by flow control.
  public void reset() {
    resettable.ifPresent(StreamResetTracer::reset);
    if (body.isPresent()) { // gRPC would retain the response while the socket is unwritable
      body.get().schedule(Duration.ZERO, body.get()::reset);
    }
  }
}
