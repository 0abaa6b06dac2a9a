package io.kvorum.server.pipeline;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.common.Invariant;
import io.kvorum.server.response.ResponseSender;
import io.kvorum.server.response.ResponseSource;
import io.kvorum.server.response.ResponseStream;
import java.util.concurrent.atomic.AtomicReference;

/// Completes a call with a single request exactly once: with a small message, a [ResponseSource],
/// or an error. Nothing is sent if the client has canceled the call. Not thread-safe: used by
/// either the call's event loop or the pool thread that runs its read.
public final class Reply<RespT> {
  /// Whether the call has closed, or the listener waiting for it to close.
  private sealed interface CloseState {
    record Open() implements CloseState {}

    record Listening(Runnable action) implements CloseState {}

    record Closed() implements CloseState {}
  }

  private static final CloseState STATE_OPEN = new CloseState.Open();
  private static final CloseState STATE_CLOSED = new CloseState.Closed();

  private final ServerCallStreamObserver<RespT> call;
  private final ResponseStream stream = ResponseStream.current();
  private final AtomicReference<CloseState> closeState = new AtomicReference<>(STATE_OPEN);

  private Reply(ServerCallStreamObserver<RespT> call) {
    this.call = call;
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

  /// Sends the messages of `source` as fast as the client reads them, and closes it. Must be called
  /// on the event loop.
  ///
  /// @param placeholder what the call's interceptors see in place of each message
  public void send(ResponseSource source, RespT placeholder) {
    ResponseSender sender =
        new ResponseSender(stream, () -> call.onNext(placeholder), this::close, () -> {});
    onClose(sender::close);
    sender.send(source);
    sender.finish(Status.OK);
  }

  public void fail(Status status) {
    close(stream.toClientStatus(status));
  }

  private void close(Status status) {
    if (call.isCancelled()) {
      return;
    }
    if (status.isOk()) {
      call.onCompleted();
    } else {
      call.onError(status.asRuntimeException());
    }
  }

  /// See [ResponseStream#markApplied].
  public void markApplied() {
    stream.markApplied();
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
}
