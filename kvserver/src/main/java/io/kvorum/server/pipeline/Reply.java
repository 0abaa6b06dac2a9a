package io.kvorum.server.pipeline;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.common.Invariant;
import io.kvorum.server.transport.net.CallStream;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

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
  private final Runnable preemptAction;
  private final Optional<CallStream> stream;
  private ApplyState applyState = ApplyState.UNKNOWN;
  private boolean hasBegun;
  private final AtomicReference<CloseState> closeState = new AtomicReference<>(STATE_OPEN);

  private Reply(ServerCallStreamObserver<RespT> call) {
    this.call = call;
    this.preemptAction = StreamResetTracer.preemptAction();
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

  /// Returns whether the response can be streamed with [#begin] and [#sendPiece], so that it is
  /// never in memory as a whole. That requires a network connection.
  public boolean canSendPieces() {
    return stream.isPresent();
  }

  /// Starts a response whose bytes follow through [#sendPiece].
  ///
  /// @param placeholder a message that reports the length of the whole response to gRPC, which
  ///   sends the message header, but that has no content of its own
  public void begin(RespT placeholder) {
    if (!call.isCancelled()) {
      hasBegun = true;
      stream.orElseThrow().sendPrefix(() -> call.onNext(placeholder));
    }
  }

  /// See [CallStream#write].
  public void sendPiece(ByteString piece, Runnable onWritten, Runnable onClosed) {
    stream.orElseThrow().write(piece, onWritten, onClosed);
  }

  /// Completes the call after its last piece.
  public void complete() {
    if (!call.isCancelled()) {
      call.onCompleted();
    }
  }

  /// Fails the call. If part of the response has been sent, the call is [preempted][#preempt]
  /// instead, because grpc-go would replace the status with an error that is not retried. The
  /// client then retries, and gets the status if the cause persists.
  public void fail(Status status) {
    if (hasBegun) {
      preempt();
    } else if (!call.isCancelled()) {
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

  /// Ends the call, even if its response is blocked by flow control. Thread-safe.
  public void preempt() {
    preemptAction.run();
  }
}
