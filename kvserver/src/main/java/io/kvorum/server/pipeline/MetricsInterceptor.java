package io.kvorum.server.pipeline;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.CallRecorder.CallDetails;
import io.kvorum.server.pipeline.CallRecorder.MethodRecorder;
import io.kvorum.server.response.ResponseStream;
import io.kvorum.server.response.ResponseStream.MessageSize;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Records metrics for the calls to one service. It also counts those that
/// [CallValidationInterceptor] rejects, but not those that are rejected earlier in [the
/// chain][ClientServices], such as while the member is starting.
final class MetricsInterceptor implements ServerInterceptor {
  private static final String UNARY = "unary";
  private static final Metadata.Key<String> CLIENT_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private final Map<String, MethodEntry> methods = new LinkedHashMap<>();
  private final CallRecorder callRecorder;
  private final LongSupplier nanoClock;

  /// @param requestType the request type in etcd's client metrics: `unary` or `stream`
  private record MethodEntry(MethodRecorder recorder, String requestType) {}

  MetricsInterceptor(
      ServerServiceDefinition service, CallRecorder callRecorder, LongSupplier nanoClock) {
    this.callRecorder = callRecorder;
    this.nanoClock = nanoClock;
    for (var method : service.getMethods()) {
      MethodDescriptor<?, ?> descriptor = method.getMethodDescriptor();
      String type = typeName(descriptor);
      methods.put(
          descriptor.getFullMethodName(),
          new MethodEntry(
              callRecorder.forMethod(
                  type,
                  service.getServiceDescriptor().getName(),
                  String.valueOf(descriptor.getBareMethodName())),
              type.equals(UNARY) ? UNARY : "stream"));
    }
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    MethodEntry method =
        Objects.requireNonNull(methods.get(call.getMethodDescriptor().getFullMethodName()));
    MethodRecorder recorder = method.recorder();
    MeteredCall<ReqT, RespT> meteredCall = new MeteredCall<>(call, method, nanoClock);
    recorder.recordStarted();
    callRecorder.recordClientRequest(
        method.requestType(), Objects.requireNonNullElse(headers.get(CLIENT_VERSION), "unknown"));
    return new SimpleForwardingServerCallListener<>(next.startCall(meteredCall, headers)) {
      @Override
      public void onMessage(ReqT message) {
        recorder.recordMessageReceived();
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        meteredCall.recordCompletion(Status.Code.CANCELLED);
        super.onCancel();
      }
    };
  }

  /// Returns the method type declared in the proto file.
  private static String typeName(MethodDescriptor<?, ?> method) {
    if (!(method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema)) {
      throw new IllegalArgumentException(method + " has no proto descriptor");
    }
    boolean isClientStreaming = schema.getMethodDescriptor().isClientStreaming();
    if (schema.getMethodDescriptor().isServerStreaming()) {
      return isClientStreaming ? "bidi_stream" : "server_stream";
    }
    return isClientStreaming ? "client_stream" : UNARY;
  }

  /// Returns the Go name of a status code, as used in etcd's metrics.
  static String goName(Status.Code code) {
    return switch (code) {
      case OK -> "OK";
      case CANCELLED -> "Canceled";
      case UNKNOWN -> "Unknown";
      case INVALID_ARGUMENT -> "InvalidArgument";
      case DEADLINE_EXCEEDED -> "DeadlineExceeded";
      case NOT_FOUND -> "NotFound";
      case ALREADY_EXISTS -> "AlreadyExists";
      case PERMISSION_DENIED -> "PermissionDenied";
      case RESOURCE_EXHAUSTED -> "ResourceExhausted";
      case FAILED_PRECONDITION -> "FailedPrecondition";
      case ABORTED -> "Aborted";
      case OUT_OF_RANGE -> "OutOfRange";
      case UNIMPLEMENTED -> "Unimplemented";
      case INTERNAL -> "Internal";
      case UNAVAILABLE -> "Unavailable";
      case DATA_LOSS -> "DataLoss";
      case UNAUTHENTICATED -> "Unauthenticated";
    };
  }

  /// Counts sent messages and records completion exactly once, whether the handler closes the call
  /// or the client cancels it.
  private static final class MeteredCall<ReqT, RespT>
      extends SimpleForwardingServerCall<ReqT, RespT> implements CallDetails {
    private final MethodRecorder recorder;
    private final boolean isUnary;
    private final LongSupplier nanoClock;
    private final long startNanos;
    private final Context context = Context.current();
    private final CallAccount account = CallAccount.current();
    private final AtomicBoolean completed = new AtomicBoolean();

    // Only of a unary call.
    private volatile long responseNanos = Long.MAX_VALUE;
    private volatile MessageSize responseSize = MessageSize.NONE;

    MeteredCall(ServerCall<ReqT, RespT> call, MethodEntry method, LongSupplier nanoClock) {
      super(call);
      this.recorder = method.recorder();
      this.isUnary = method.requestType().equals(UNARY);
      this.nanoClock = nanoClock;
      this.startNanos = nanoClock.getAsLong();
    }

    @Override
    public void sendMessage(RespT message) {
      recorder.recordMessageSent();
      if (isUnary) {
        responseNanos = nanoClock.getAsLong() - startNanos;
        responseSize = ResponseStream.announcedSize(context).orElseGet(() -> sizeOf(message));
      }
      super.sendMessage(message);
    }

    private static MessageSize sizeOf(Object message) {
      return new MessageSize(
          message instanceof MessageLite whole ? whole.getSerializedSize() : 0,
          message instanceof RangeResponse range ? range.getKvsCount() : 0);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      // gRPC learns a little later that a client has hung up, and a response fails meanwhile.
      boolean isAbandoned = !status.isOk() && account.connection().isDisconnected();
      recordCompletion(isAbandoned ? Status.Code.CANCELLED : status.getCode());
      super.close(status, trailers);
    }

    void recordCompletion(Status.Code code) {
      if (completed.compareAndSet(false, true)) {
        long nanos = nanoClock.getAsLong() - startNanos;
        recorder.recordHandled(goName(code), nanos);
        if (isUnary) {
          recorder.recordUnaryCall(goName(code), nanos, this);
          account.setRequest(null);
        }
      }
    }

    @Override
    public String remote() {
      return account.connection().activity().address();
    }

    @Override
    public @Nullable Object request() {
      return account.request();
    }

    @Override
    public long responseNanos() {
      return responseNanos;
    }

    @Override
    public int responseBytes() {
      return responseSize.bytes();
    }

    @Override
    public long responseKeyValues() {
      return responseSize.keyValues();
    }
  }
}
