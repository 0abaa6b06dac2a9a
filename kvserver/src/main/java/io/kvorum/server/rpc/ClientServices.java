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
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.limits.RequestSizes;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Installs the interceptor chain on each client API service: [CallCounting], then [CallChecks],
/// then [RequestDecoding], which enforces the size limit and the method's [CallRule].
public final class ClientServices {
  private final AccessControl access;
  private final RequestDecoding decoding;
  private final CallChecks checks;
  private final CallMeters meters;
  private final LongSupplier nanoClock;

  /// @param inflaters the executor for request decompression
  public ClientServices(
      RequestSizes sizes,
      MemberStanding standing,
      LeaderRequiredStreams streams,
      CallStart start,
      Executor inflaters,
      CallMeters meters,
      LongSupplier nanoClock) {
    this.access = start.access();
    this.decoding = new RequestDecoding(sizes.decodedBytes(), access, inflaters, start.loops());
    this.checks = new CallChecks(standing, streams, start);
    this.meters = meters;
    this.nanoClock = nanoClock;
  }

  /// Binds only the given services, so that reflection lists exactly what this server implements.
  /// Calls to any other etcd service fail with `UNIMPLEMENTED`.
  public List<ServerServiceDefinition> bind(List<BindableService> served) {
    return served.stream().map(this::bind).toList();
  }

  /// Applies the same decoding limits to a service added by the transport, such as reflection.
  public ServerServiceDefinition decoding(ServerServiceDefinition service) {
    return decoding.under(service);
  }

  /// Returns an interceptor for every service on a port, including those added by the transport.
  /// With auth enabled, it rejects methods that have no [CallRule]. On a learner it also rejects
  /// health checks, as etcd does, so that health-checking clients pick another member.
  public ServerInterceptor portGate() {
    return new ServerInterceptor() {
      @Override
      public <Q, A> ServerCall.Listener<Q> interceptCall(
          ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (access.isOn()
            && CallRule.of(call.getMethodDescriptor().getFullMethodName()) == CallRule.MISSING) {
          return CallChecks.refused(call, GrpcErrors.statusOf(AuthRefusal.PERMISSION_DENIED));
        }
        return HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
                && checks.isRefusedByLearner(call)
            ? CallChecks.refused(call, GrpcErrors.NOT_FOR_LEARNERS)
            : next.startCall(call, headers);
      }
    };
  }

  /// Returns the tracer factory that makes calls resettable. It must be registered with the
  /// transport.
  public static ServerStreamTracer.Factory resets() {
    return new CallResets();
  }

  private ServerServiceDefinition bind(BindableService service) {
    ServerServiceDefinition decoded = decoding.under(service.bindService());
    return ServerInterceptors.intercept(
        decoded, checks, new CallCounting(decoded, meters, nanoClock));
  }
}
