package io.kvorum.server.grpc.call;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.kvorum.server.transport.MessageBody;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Allows the server to reset a call whose client does not read the answer. Closing such a call
/// with a status has no effect, because the status waits behind the queued answer.
///
/// gRPC resets a stream when the context of its call ends with a `TimeoutException`, but it offers
/// no way to end that context. This class therefore gives every KV and Watch call a context that
/// can be cancelled. The context also holds the [MessageBody] of the call.
public final class CallResets extends ServerStreamTracer.Factory {
  private static final Logger log = LoggerFactory.getLogger(CallResets.class);
  private static final Context.Key<Context.CancellableContext> RESETTABLE =
      Context.key("kvorum-reset");
  private static final Context.Key<MessageBody> BODY = Context.key("kvorum-body");

  private static final ServerStreamTracer RESETTABLE_CALL =
      new ServerStreamTracer() {
        @Override
        public Context filterContext(Context context) {
          Context.CancellableContext resettable = context.withCancellation();
          return resettable.withValues(
              RESETTABLE, resettable, BODY, MessageBody.ofOpeningCall().orElse(null));
        }
      };

  private static final ServerStreamTracer OTHER_CALL = new ServerStreamTracer() {};

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return fullMethodName.startsWith("etcdserverpb.KV/")
            || fullMethodName.startsWith("etcdserverpb.Watch/")
        ? RESETTABLE_CALL
        : OTHER_CALL;
  }

  /// Returns the context of the call that the current thread is handling, as an argument for
  /// [#reset].
  public static Optional<Context.CancellableContext> ofCurrentCall() {
    return Optional.ofNullable(RESETTABLE.get());
  }

  /// Returns the [MessageBody] of the call that the current thread is handling.
  public static Optional<MessageBody> bodyOfCurrentCall() {
    return Optional.ofNullable(BODY.get());
  }

  /// Returns an action that resets the call that the current thread is handling, on its event loop.
  /// The client takes this for a broken connection, so it resumes its watches.
  public static Runnable cutOffOfCurrentCall() {
    Optional<MessageBody> body = bodyOfCurrentCall();
    Optional<Context.CancellableContext> resettable = ofCurrentCall();
    return () -> {
      log.atWarn().log("reset a stream whose client reads large responses too slowly");
      body.ifPresent(MessageBody::reset);
      resettable.ifPresent(CallResets::reset);
    };
  }

  /// Resets the stream of the call and discards everything that is queued for it.
  public static void reset(Context.CancellableContext call) {
    call.cancel(new TimeoutException("the client took too long to read the answer"));
  }
}
