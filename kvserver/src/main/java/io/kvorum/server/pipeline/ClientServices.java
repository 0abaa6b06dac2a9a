package io.kvorum.server.pipeline;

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
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.server.audit.AuditLog;
import io.kvorum.server.rpc.MethodAuthPolicy;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.net.EventLoops;
import io.kvorum.server.transport.net.ListenerSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Installs the interceptor chain on each client API service. A call passes through it in this
/// order:
///
/// 1. [TracingInterceptor], if tracing is enabled.
/// 2. [ReadinessInterceptor], for the state of the member.
/// 3. [#portInterceptor], for methods without a [MethodAuthPolicy] and health checks on a learner.
/// 4. [MetricsInterceptor].
/// 5. [CallValidationInterceptor], for the headers and the member's role.
/// 6. [CallStarter], which attaches the credentials.
/// 7. [RequestDecoder], for the size limit.
/// 8. [CallAdmission], for the client's share and the method's [MethodAuthPolicy].
public final class ClientServices {
  final LeaderRequiredStreams leaderStreams;
  private final RpcTable rpcs;
  private final AccessControl access;
  private final RequestDecoder decoder;
  private final CallValidationInterceptor validator;
  private final CallRecorder recorder;
  private final LongSupplier nanoClock;

  /// @param readIndex delays calls whose token this member has not applied yet
  public ClientServices(
      ServiceContext context,
      RequestSizes sizes,
      LinearizableReads.Barrier readIndex,
      CallRecorder recorder,
      Optional<AuditLog> auditLog) {
    EventLoops loops = context.loops();
    this.rpcs = context.rpcs();
    this.leaderStreams = new LeaderRequiredStreams(context.servingState(), loops);
    this.access = context.access();
    this.decoder =
        new RequestDecoder(
            rpcs,
            sizes.maxDecodedBytes(),
            access,
            context.pools().decompression(),
            loops,
            auditLog);
    this.validator =
        new CallValidationInterceptor(
            rpcs,
            context.servingState(),
            leaderStreams,
            new CallStarter(
                rpcs, access, new ReadIndexBarrier(readIndex, context.servingState(), loops)));
    this.recorder = recorder;
    this.nanoClock = context.nanoClock();
  }

  /// Returns the gRPC configuration that a port needs to serve `services`. Only these services are
  /// bound, so that reflection lists exactly what this server implements. Calls to any other etcd
  /// service fail with `UNIMPLEMENTED`.
  ///
  /// @param tracing present if tracing is enabled; runs first, so that rejected calls are also
  ///   traced
  /// @param readiness rejects the calls that the member does not serve yet
  /// @param tracers those of the port, which outlive the services
  public ListenerSpec.GrpcServices bind(
      List<BindableService> services,
      Optional<TracingInterceptor> tracing,
      ServerInterceptor readiness,
      List<ServerStreamTracer.Factory> tracers) {
    List<ServerInterceptor> interceptors = new ArrayList<>();
    tracing.ifPresent(interceptors::add);
    interceptors.add(readiness);
    interceptors.add(portInterceptor());
    return new ListenerSpec.GrpcServices(
        rpcs,
        services.stream().map(this::intercept).toList(),
        interceptors,
        tracers,
        decoder::wrap);
  }

  /// Closes the streams that require a leader if there has been none for too long. Called once per
  /// election timeout, from a single thread.
  public void onElectionTimeout() {
    leaderStreams.onElectionTimeout();
  }

  /// Returns an interceptor for every service on a port, including those added by the transport.
  /// With auth enabled, it rejects methods that have no [MethodAuthPolicy]. On a learner it also
  /// rejects health checks, as etcd does, so that health-checking clients pick another member.
  private ServerInterceptor portInterceptor() {
    return new ServerInterceptor() {
      @Override
      public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
          ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
        if (access.isEnabled()
            && rpcs.row(call.getMethodDescriptor()).auth() == MethodAuthPolicy.UNDEFINED) {
          return CallValidationInterceptor.reject(
              call, GrpcErrors.toStatus(AuthError.PERMISSION_DENIED));
        }
        return HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())
                && validator.isRejectedByLearner(call)
            ? CallValidationInterceptor.reject(call, GrpcErrors.NOT_SUPPORTED_FOR_LEARNER)
            : next.startCall(call, headers);
      }
    };
  }

  ServerServiceDefinition intercept(BindableService service) {
    ServerServiceDefinition definition = decoder.wrap(service.bindService());
    return ServerInterceptors.intercept(
        definition, validator, new MetricsInterceptor(definition, recorder, nanoClock));
  }
}
