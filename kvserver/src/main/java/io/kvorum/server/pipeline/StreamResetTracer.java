package io.kvorum.server.pipeline;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.transport.net.CallStream;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets the server reset the stream of a slow consumer. Closing such a call with a status has no
/// effect, because the trailers are queued behind the unread response.
///
/// gRPC resets a stream when the call's context is canceled with a `TimeoutException`, but offers
/// no way to cancel that context. This tracer therefore gives every call a cancellable context,
/// which also carries the call's [CallStream] and [CallAccount].
public final class StreamResetTracer extends ServerStreamTracer.Factory {
  private static final Logger log = LoggerFactory.getLogger(StreamResetTracer.class);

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

  /// Returns the current call's cancellable context, to be passed to [#reset].
  public static Optional<Context.CancellableContext> currentContext() {
    return Optional.ofNullable(CANCELLABLE_CONTEXT.get());
  }

  /// Returns the current call's [CallStream].
  public static Optional<CallStream> currentStream() {
    return Optional.ofNullable(STREAM.get());
  }

  /// Returns an executor that [defers][CallStream#defer] tasks of the current call, or runs them at
  /// once if the call has no stream. It must be used on the call's event loop.
  public static Executor currentTurns() {
    return currentStream().<Executor>map(stream -> stream::defer).orElse(Runnable::run);
  }

  /// Returns an action that resets the current call, on its event loop. The client treats this as a
  /// broken connection and resumes its watches.
  public static Runnable resetAction() {
    Optional<CallStream> callStream = currentStream();
    Optional<Context.CancellableContext> cancellableContext = currentContext();
    return () -> {
      log.atWarn().log("resetting stream of slow consumer");
      callStream.ifPresent(CallStream::reset);
      cancellableContext.ifPresent(StreamResetTracer::reset);
    };
  }

  /// Resets the call's stream and discards all data queued for it.
  public static void reset(Context.CancellableContext call) {
    call.cancel(new TimeoutException("the client took too long to read the response"));
  }
}
