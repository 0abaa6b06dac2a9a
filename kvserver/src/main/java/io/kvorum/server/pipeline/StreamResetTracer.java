package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.Refusals;
import io.kvorum.server.transport.net.CallStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;

/// Lets the server end a call whose client is not reading. Closing such a call with a status has no
/// effect, because the trailers are queued behind the unread response.
///
/// gRPC resets a stream when the call's context is canceled with a `TimeoutException`, but offers
/// no way to cancel that context. This tracer therefore gives every call a cancellable context,
/// which also carries the call's [CallStream] and [CallAccount].
public final class StreamResetTracer extends ServerStreamTracer.Factory {
  private static final Context.Key<Context.CancellableContext> CANCELLABLE_CONTEXT =
      Context.key("kvorum-reset");

  private static final Context.Key<CallStream> STREAM = Context.key("kvorum-stream");

  private static final ServerStreamTracer TRACER =
      new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          Context.CancellableContext cancellableContext = context.withCancellation();
          Optional<CallStream> stream = CallStream.current();
          return cancellableContext.withValues(
              CANCELLABLE_CONTEXT,
              cancellableContext,
              STREAM,
              stream.orElse(null),
              CallAccount.KEY,
              stream.map(CallStream::account).orElse(null));
        }
      };

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return TRACER;
  }

  /// Returns the current call's [CallStream].
  public static Optional<CallStream> currentStream() {
    return Optional.ofNullable(STREAM.get());
  }

  /// Returns `context` without its stream, for a call that a handler makes within the process.
  public static Context withoutStream(Context context) {
    return context.withValues(STREAM, null, CANCELLABLE_CONTEXT, null);
  }

  /// Returns an executor that runs tasks in the next time slice that the event loop gives to the
  /// current call's connection, and counts their running time toward that slice
  /// ([CallStream#defer]). If the call has no stream, tasks run at once. The executor must be used
  /// on the call's event loop.
  public static Executor currentTurns() {
    return currentStream().<Executor>map(stream -> stream::defer).orElse(Runnable::run);
  }

  /// Returns a thread-safe action that ends the current call, because what it has pinned is needed
  /// for other clients.
  public static Runnable preemptAction() {
    return abortAction(Refusals.Reason.PREEMPTED, GrpcErrors.PREEMPTED);
  }

  /// Returns a thread-safe action that [aborts][CallStream#abort] the current call, and discards
  /// all data queued for it. It does nothing if the call has no stream, or has finished.
  static Runnable abortAction(Refusals.Reason reason, Status status) {
    CallStream stream = STREAM.get();
    Context.CancellableContext context = CANCELLABLE_CONTEXT.get();
    if (stream == null) {
      return () -> {};
    }
    return () ->
        stream.schedule(
            Duration.ZERO,
            () -> {
              if (!stream.account().isFinished()) {
                stream.account().recordRefusal(reason);
                stream.abort(status);
                context.cancel(new TimeoutException(status.getDescription()));
              }
            });
  }
}
