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

/// Answers one unary call, once, with a message or with an error. If the client has cancelled the
/// call, nothing is sent. One thread may use it at a time: the event loop of the call, or the pool
/// thread that reads for the call.
public final class Reply<A> {
  /// Whether the call has ended, and which action waits for its end.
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

  /// Creates the reply to a call. The handler must do this before it returns, because gRPC does not
  /// accept listeners for the end of the call later.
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

  /// Sends an answer while it is being made, as fast as the client reads it.
  ///
  /// @param announcement tells gRPC the length of the answer, but contains none of its bytes
  /// @param bytes writes the answer directly to the HTTP/2 stream. It may throw if the call ends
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

  /// Records that the request has taken effect. If its answer fails later, the client receives an
  /// error that says so, with a code that no client mistakes for a refused request.
  public void tookEffect() {
    effect = Effect.DONE;
  }

  private static Status withEffect(Status status) {
    return Status.UNAVAILABLE.withDescription(
        "kvorum: the request took effect, but has no answer: " + status.getDescription());
  }

  public boolean isCancelled() {
    return call.isCancelled();
  }

  /// Runs `action` once the answer has been sent or the call has ended otherwise, and immediately
  /// if that has already happened. Each call accepts one action.
  public void whenEnded(Runnable action) {
    if (!end.compareAndSet(NOT_YET, new End.Awaited(action))) {
      Invariant.check(end.get() instanceof End.Reached, "the end of the call is awaited already");
      action.run();
    }
  }

  private void ended() {
    if (end.getAndSet(REACHED) instanceof End.Awaited(var action)) {
      action.run();
    }
  }

  /// Resets the stream of the call. This works even if the answer is queued because the client does
  /// not read it.
  public void reset() {
    resettable.ifPresent(CallResets::reset);
    if (body.isPresent()) { // gRPC alone would keep the answer while the socket is full
      body.get().after(Duration.ZERO, body.get()::reset);
    }
  }
}
