package io.kvorum.server.pipeline;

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
import io.kvorum.server.pipeline.CallRecorder.MethodRecorder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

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
    MeteredCall<ReqT, RespT> meteredCall = new MeteredCall<>(call, recorder, nanoClock);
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

  /// Returns the method type declared in the proto file. The descriptor's type can differ, because
  /// [KvService] registers some unary methods as streaming.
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
      extends SimpleForwardingServerCall<ReqT, RespT> {
    private final MethodRecorder recorder;
    private final LongSupplier nanoClock;
    private final long startNanos;
    private final AtomicBoolean completed = new AtomicBoolean();

    MeteredCall(ServerCall<ReqT, RespT> call, MethodRecorder recorder, LongSupplier nanoClock) {
      super(call);
      this.recorder = recorder;
      this.nanoClock = nanoClock;
      this.startNanos = nanoClock.getAsLong();
    }

    @Override
    public void sendMessage(RespT message) {
      recorder.recordMessageSent();
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      recordCompletion(status.getCode());
      super.close(status, trailers);
    }

    void recordCompletion(Status.Code code) {
      if (completed.compareAndSet(false, true)) {
        recorder.recordHandled(goName(code), nanoClock.getAsLong() - startNanos);
      }
    }
  }
}
