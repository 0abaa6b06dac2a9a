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

/// Wraps each service of the client API. A call first passes [CallCounting], then [CallChecks],
/// then [RequestDecoding], which enforces the size limit and the [CallRule] of the method.
public final class ClientServices {
  private final AccessControl access;
  private final RequestDecoding decoding;
  private final CallChecks checks;
  private final CallMeters meters;
  private final LongSupplier nanoClock;

  /// @param inflaters decompresses requests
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

  /// Binds the given services and no others, so that reflection lists exactly what this server
  /// offers. gRPC answers calls to the other services of etcd's API with `UNIMPLEMENTED`.
  public List<ServerServiceDefinition> bind(List<BindableService> served) {
    return served.stream().map(this::bind).toList();
  }

  /// Makes a service that the transport adds, such as reflection, decode its requests within the
  /// same limits as the others.
  public ServerServiceDefinition decoding(ServerServiceDefinition service) {
    return decoding.under(service);
  }

  /// Returns an interceptor for all services of a port, including those that the transport adds. It
  /// refuses methods without a [CallRule] if access control is on. On a learner it refuses health
  /// checks, as etcd does, so clients that check the health choose another member.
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

  /// Returns what makes calls resettable. It must be registered with the transport that serves
  /// them.
  public static ServerStreamTracer.Factory resets() {
    return new CallResets();
  }

  private ServerServiceDefinition bind(BindableService service) {
    ServerServiceDefinition decoded = decoding.under(service.bindService());
    return ServerInterceptors.intercept(
        decoded, checks, new CallCounting(decoded, meters, nanoClock));
  }
}
