package io.kvorum.server.response;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StreamTracer;
import io.kvorum.server.admission.CallAccount;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// The transport's end of one call, to which a [ResponseSender] writes. Confined to the call's
/// event loop, unless a method says otherwise.
///
/// The bytes of a message bypass the call's interceptors, which must still be able to count,
/// authorize, or drop it. So the sender first *announces* the message, by sending them a
/// placeholder. The transport's `ServerCall` receives that last, and [takes][#takeAnnouncement] it
/// instead of sending it.
public abstract class ResponseStream {
  private static final Context.Key<ResponseStream> KEY = Context.key("kvorum-stream");

  private @Nullable MessageSize announced; // while its placeholder passes the interceptors
  private volatile boolean isApplied;
  private volatile @Nullable Executor compressionPool; // null unless responses are compressed
  private final List<StreamTracer> tracers = new ArrayList<>(2);

  /// The size of a message.
  ///
  /// @param keyValues see [Piece.Part]
  public record MessageSize(int bytes, long keyValues) {
    public static final MessageSize NONE = new MessageSize(0, 0);
  }

  /// Returns the stream of the current call.
  public static ResponseStream current() {
    return Objects.requireNonNull(KEY.get(), "not in the context of a call");
  }

  /// Returns a context for this stream's call.
  public final Context addTo(Context context) {
    return context.withValues(KEY, this, CallAccount.KEY, account());
  }

  /// Returns the account that the call is charged to. Thread-safe.
  public abstract CallAccount account();

  /// Returns the call's event loop. Thread-safe.
  public abstract Executor loop();

  /// Writes the next bytes of a message, subject to flow control, and releases their buffers.
  ///
  /// @param onDone is told the number of bytes whenever some have been sent, or discarded because
  ///   the stream has closed
  protected abstract void write(Piece.Part part, IntConsumer onDone);

  /// Ends the call at once, discards unsent data, and cancels its handler.
  ///
  /// @param status what the client receives, if it can still be reached
  protected abstract void abort(Status status);

  /// Returns whether the transport passes on the flag that marks a message as compressed.
  protected boolean supportsCompression() {
    return false;
  }

  /// Has each message compressed with gzip on `pool`, if it is all in one piece. Must be called
  /// before the call's handler starts. Returns false if the transport does not support that.
  public final boolean tryCompress(Executor pool) {
    if (supportsCompression()) {
      Context call = Context.current();
      compressionPool = task -> call.run(() -> pool.execute(task));
    }
    return supportsCompression();
  }

  /// Thread-safe.
  final Optional<Executor> compressionPool() {
    return Optional.ofNullable(compressionPool);
  }

  /// Ends a call that has had no effect and no response, in a way that makes gRPC's client send it
  /// to another member. Returns false if the transport has no such way. Thread-safe.
  public boolean tryRefuse() {
    return false;
  }

  protected boolean isFinished() {
    return account().isFinished();
  }

  /// Ends the call even if its client is not reading, unless it has finished. Thread-safe.
  public final void interrupt(Interruption cause) {
    loop()
        .execute(() -> {
          if (!isFinished()) {
            account().recordRefusal(cause.reason);
            abort(toClientStatus(cause.status()));
          }
        });
  }

  /// Ends the call, because what it holds is needed for other clients. Thread-safe.
  public final void preempt() {
    interrupt(Interruption.PREEMPTED);
  }

  /// Records that the request has taken effect, which any later error then says. Thread-safe.
  public final void markApplied() {
    isApplied = true;
  }

  /// Returns the status for a failure. Once the request has taken effect, it has a code that
  /// clients cannot mistake for a rejection. Thread-safe.
  public final Status toClientStatus(Status failure) {
    return isApplied
        ? Status.UNAVAILABLE.withDescription(
            "kvorum: the request took effect, but its response failed: " + failure.getDescription())
        : failure;
  }

  /// Has a call's tracer told the size of each announced message, as gRPC does for the others.
  public static void trace(Context call, StreamTracer tracer) {
    ResponseStream stream = KEY.get(call);
    if (stream != null) {
      stream.tracers.add(tracer);
    }
  }

  /// Returns the real size of the message that an interceptor is sending, if it is a placeholder.
  public static Optional<MessageSize> announcedSize(Context call) {
    return Optional.ofNullable(KEY.get(call)).map(stream -> stream.announced);
  }

  /// Returns whether the placeholder has reached the transport.
  final boolean announce(MessageSize size, Runnable sendPlaceholder) {
    announced = size;
    sendPlaceholder.run();
    boolean hasArrived = announced == null;
    announced = null;
    if (hasArrived) {
      tracers.forEach(tracer -> tracer.outboundWireSize(size.bytes()));
    }
    return hasArrived;
  }

  /// Returns whether the message that the transport's call has just been given is a placeholder. A
  /// call without a sender may ask from any thread.
  public final boolean takeAnnouncement() {
    boolean isPlaceholder = announced != null;
    announced = null;
    return isPlaceholder;
  }
}
