package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.common.Invariant;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/// Completes a unary call exactly once, with a message or an error. Nothing is sent if the client
/// has canceled the call. Not thread-safe: used by either the call's event loop or the pool thread
/// that runs its read.
public final class Reply<RespT> {
  /// Whether the call has closed, or the listener waiting for it to close.
  private sealed interface CloseState {
    record Open() implements CloseState {}

    record Listening(Runnable action) implements CloseState {}

    record Closed() implements CloseState {}
  }

  /// Whether the request is known to have taken effect.
  private enum ApplyState {
    UNKNOWN,
    APPLIED
  }

  private static final CloseState STATE_OPEN = new CloseState.Open();
  private static final CloseState STATE_CLOSED = new CloseState.Closed();

  private final ServerCallStreamObserver<RespT> call;
  private final Optional<Context.CancellableContext> cancellableContext;
  private final Optional<CallStream> stream;
  private ApplyState applyState = ApplyState.UNKNOWN;
  private final AtomicReference<CloseState> closeState = new AtomicReference<>(STATE_OPEN);

  private Reply(ServerCallStreamObserver<RespT> call) {
    this.call = call;
    this.cancellableContext = StreamResetTracer.currentContext();
    this.stream = StreamResetTracer.currentStream();
  }

  /// Creates the reply for a call. Must be called before the handler returns, because gRPC does not
  /// accept cancel or close handlers after that.
  public static <RespT> Reply<RespT> to(StreamObserver<RespT> observer) {
    Invariant.check(
        observer instanceof ServerCallStreamObserver<RespT>, "expected a ServerCallStreamObserver");
    Reply<RespT> reply = new Reply<>((ServerCallStreamObserver<RespT>) observer);
    reply.call.setOnCancelHandler(reply::handleClose);
    reply.call.setOnCloseHandler(reply::handleClose);
    return reply;
  }

  public void send(RespT response) {
    if (!call.isCancelled()) {
      call.onNext(response);
      call.onCompleted();
    }
  }

  /// Streams a response as it is built, subject to flow control.
  ///
  /// @param placeholder an empty placeholder that gives gRPC the length of the response
  /// @param bodyWriter writes the response directly to the HTTP/2 stream; may throw if the call
  ///   closes
  public void sendStreamed(RespT placeholder, Consumer<CallStream> bodyWriter) {
    if (!call.isCancelled()) {
      call.onNext(placeholder);
      bodyWriter.accept(stream.orElseThrow());
      call.onCompleted();
    }
  }

  public void fail(Status status) {
    if (!call.isCancelled()) {
      call.onError(
          (applyState == ApplyState.APPLIED ? toPostApplyStatus(status) : status)
              .asRuntimeException());
    }
  }

  /// Marks the request as applied. Any later error reports that the request took effect, and uses a
  /// status code that clients cannot mistake for a rejection.
  public void markApplied() {
    applyState = ApplyState.APPLIED;
  }

  private static Status toPostApplyStatus(Status status) {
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
    cancellableContext.ifPresent(StreamResetTracer::reset);
    if (stream.isPresent()) { // gRPC would retain the response while the socket is unwritable
      stream.get().schedule(Duration.ZERO, stream.get()::reset);
    }
  }
}
