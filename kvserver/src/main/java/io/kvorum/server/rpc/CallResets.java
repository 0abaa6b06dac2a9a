package io.kvorum.server.rpc;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.net.CallStream;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Allows the server to reset a call whose client does not read the answer. Closing such a call
/// with a status has no effect, because the status waits behind the queued answer.
///
/// gRPC resets a stream when the context of its call ends with a `TimeoutException`, but it offers
/// no way to end that context. This class therefore gives every call a context that can be
/// cancelled. The context also holds the [CallStream] of the call and its [CallAccount].
public final class CallResets extends ServerStreamTracer.Factory {
  private static final Logger log = LoggerFactory.getLogger(CallResets.class);

  private static final Context.Key<Context.CancellableContext> RESETTABLE =
      Context.key("kvorum-reset");

  private static final Context.Key<CallStream> STREAM = Context.key("kvorum-stream");

  private static final ServerStreamTracer RESETTABLE_CALL =
      new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          Context.CancellableContext resettable = context.withCancellation();
          Optional<CallStream> stream = CallStream.ofOpeningCall();
          return resettable.withValues(
              RESETTABLE,
              resettable,
              STREAM,
              stream.orElse(null),
              CallAccount.KEY,
              stream.map(CallStream::account).orElse(null));
        }
      };

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return RESETTABLE_CALL;
  }

  /// Returns the context of the call that the current thread is handling, as an argument for
  /// [#reset].
  public static Optional<Context.CancellableContext> ofCurrentCall() {
    return Optional.ofNullable(RESETTABLE.get());
  }

  /// Returns the [CallStream] of the call that the current thread is handling.
  public static Optional<CallStream> streamOfCurrentCall() {
    return Optional.ofNullable(STREAM.get());
  }

  /// Returns an action that resets the call that the current thread is handling, on its event loop.
  /// The client takes this for a broken connection, so it resumes its watches.
  public static Runnable cutOffOfCurrentCall() {
    Optional<CallStream> body = streamOfCurrentCall();
    Optional<Context.CancellableContext> resettable = ofCurrentCall();
    return () -> {
      log.atWarn().log("reset the stream of a slow consumer");
      body.ifPresent(CallStream::reset);
      resettable.ifPresent(CallResets::reset);
    };
  }

  /// Resets the stream of the call and discards everything that is queued for it.
  public static void reset(Context.CancellableContext call) {
    call.cancel(new TimeoutException("the client took too long to read the answer"));
  }
}
