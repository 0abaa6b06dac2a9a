package io.kvorum.server.rpc;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.replica.state.ServingState;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Installs the interceptor chain on each client API service: [MetricsInterceptor], then
/// [CallValidationInterceptor], then [RequestDecoder], which enforces the size limit and the
/// method's [MethodAuthPolicy].
public final class ClientServices {
  private final AccessControl access;
  private final RequestDecoder decoding;
  private final CallValidationInterceptor checks;
  private final CallRecorder meters;
  private final LongSupplier nanoClock;

  /// @param decompressionExecutor the executor for request decompression
  public ClientServices(
      RequestSizes sizes,
      ServingState standing,
      LeaderRequiredStreams streams,
      CallStarter start,
      Executor decompressionExecutor,
      CallRecorder meters,
      LongSupplier nanoClock) {
    this.access = start.access();
    this.decoding =
        new RequestDecoder(sizes.decodedBytes(), access, decompressionExecutor, start.loops());
    this.checks = new CallValidationInterceptor(standing, streams, start);
    this.meters = meters;
    this.nanoClock = nanoClock;
  }

  /// Binds only the given services, so that reflection lists exactly what this server implements.
  /// Calls to any other etcd service fail with `UNIMPLEMENTED`.
  public List<ServerServiceDefinition> bind(List<BindableService> services) {
    return services.stream().map(this::bind).toList();
  }

  /// Applies the same decoding limits to a service added by the transport, such as reflection.
  public ServerServiceDefinition withDecodingLimits(ServerServiceDefinition service) {
    return decoding.wrap(service);
  }

  /// Returns an interceptor for every service on a port, including those added by the transport.
  /// With auth enabled, it rejects methods that have no [MethodAuthPolicy]. On a learner it also
  /// rejects health checks, as etcd does, so that health-checking clients pick another member.
  public ServerInterceptor portInterceptor() {
    return new ServerInterceptor() {
      @Override
      public <Q, A> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (access.isEnabled()
            && MethodAuthPolicy.of(call.getMethodDescriptor().getFullMethodName())
                == MethodAuthPolicy.UNDEFINED) {
          return CallValidationInterceptor.reject(
              call, GrpcErrors.statusOf(AuthError.PERMISSION_DENIED));
        }
        return HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
                && checks.isRejectedByLearner(call)
            ? CallValidationInterceptor.reject(call, GrpcErrors.NOT_SUPPORTED_FOR_LEARNER)
            : next.startCall(call, headers);
      }
    };
  }

  /// Returns the tracer factory that makes calls resettable. It must be registered with the
  /// transport.
  public static ServerStreamTracer.Factory resetTracerFactory() {
    return new StreamResetTracer();
  }

  private ServerServiceDefinition bind(BindableService service) {
    ServerServiceDefinition decoded = decoding.wrap(service.bindService());
    return ServerInterceptors.intercept(
        decoded, checks, new MetricsInterceptor(decoded, meters, nanoClock));
  }
}
