package io.kvorum.admin.clients;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import io.kvorum.server.response.ResponseStream;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Reports the messages of one call to the [LoadRecorder].
///
/// gRPC tells a tracer the size of each message but not its content, and an interceptor the content
/// but not the size. This class receives both, and pairs them. A response is counted under the
/// prefix of the call's latest request.
///
/// Confined to the call's event loop, except that any thread can send a response.
final class CallTracer extends ServerStreamTracer {
  static final Context.Key<CallTracer> KEY = Context.key("kvorum-load-tracer");

  /// The bytes that other threads send are recorded once they reach this size, or when the call
  /// closes. With a much smaller value, most responses would cost an extra task on the event loop.
  /// With a much larger one, a slow stream would show up in `Top` late, and in bursts.
  private static final long FLUSH_BYTES = 256 << 10;

  private final LoadRecorder recorder;
  private final Thread loopThread = Thread.currentThread();
  private final AtomicLong unrecordedSentBytes = new AtomicLong();
  private @Nullable CallAccount account; // null until the call has a context
  private @Nullable ByteString prefix; // null unless the request has a key
  private long unrecordedReceivedBytes;
  private boolean hasRequest;

  CallTracer(LoadRecorder recorder) {
    this.recorder = recorder;
  }

  @Override
  public Context filterContext(Context context) {
    account = CallAccount.KEY.get(context);
    ResponseStream.trace(context, this);
    return context.withValue(KEY, this);
  }

  @Override
  public void inboundWireSize(long bytes) {
    unrecordedReceivedBytes += bytes;
  }

  /// Called when a decoded request reaches its service.
  void onRequest(Object request) {
    prefix = RequestClassifier.prefix(request);
    recordRequest(RequestClassifier.kind(request));
  }

  @Override
  public void outboundWireSize(long bytes) {
    if (Thread.currentThread().equals(loopThread)) {
      record(MessageKind.RESPONSE, bytes);
    } else if (unrecordedSentBytes.addAndGet(bytes) >= FLUSH_BYTES) {
      long batchBytes = unrecordedSentBytes.getAndSet(0);
      Objects.requireNonNull(account)
          .connection()
          .activity()
          .loop()
          .execute(() -> record(MessageKind.RESPONSE, batchBytes));
    }
  }

  /// Also counts a call that was rejected before it reached its service, so that a client that
  /// retries in a tight loop shows up.
  @Override
  public void streamClosed(Status status) {
    if (!hasRequest) {
      recordRequest(MessageKind.OTHER_REQUEST);
    }
    if (unrecordedSentBytes.get() > 0) {
      record(MessageKind.RESPONSE, unrecordedSentBytes.getAndSet(0));
    }
  }

  private void recordRequest(MessageKind kind) {
    hasRequest = true;
    record(kind, unrecordedReceivedBytes);
    unrecordedReceivedBytes = 0;
  }

  private void record(MessageKind kind, long bytes) {
    if (account != null) {
      recorder.record(account, prefix, kind, bytes);
    }
  }
}
