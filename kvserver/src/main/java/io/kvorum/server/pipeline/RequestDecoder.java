package io.kvorum.server.pipeline;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.command.AuthError;
import io.kvorum.server.pipeline.RequestMarshaller.Decoded;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.Refusals;
import io.kvorum.server.pipeline.api.MethodAuthPolicy;
import io.kvorum.server.pipeline.api.RpcTable;
import io.kvorum.server.pipeline.audit.AuditLog;
import io.kvorum.server.transport.net.CallStream;
import io.kvorum.server.transport.net.EventLoops;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Wraps a service so that its requests are decoded by [RequestMarshaller]. An oversized, too
/// deeply nested or malformed message never reaches the handler, and the client gets etcd's status
/// instead of a stream reset.
///
/// Also performs admission control: a call is attributed to its user, rejected if that client
/// exceeds its share of memory or connections, and given a [StallDetector].
///
/// Each method's [MethodAuthPolicy] is enforced in both directions: unauthorized requests do not
/// reach the handler, and unauthorized responses do not reach the client. If the audit log is
/// enabled, an [AuditedCall] observes the result.
///
/// The transport's message size limit must be higher than this class's. Otherwise the transport
/// rejects the message first, with a different error.
final class RequestDecoder {

  /// The limit for the services that gRPC's library implements. Reflection retains a request,
  /// outside any budget, until the client reads the response. Health checks echo an unknown
  /// service's name in the trailers, which flow control does not limit.
  private static final int MAX_BUILT_IN_REQUEST_BYTES = 2 << 10;

  private final RpcTable rpcs;
  private final int maxRequestBytes;
  private final AccessControl access;
  private final Executor decompressionExecutor;
  private final EventLoops loops;
  private final Optional<AuditLog> auditLog;

  /// @param decompressionExecutor the executor for request decompression
  RequestDecoder(
      RpcTable rpcs,
      int maxRequestBytes,
      AccessControl access,
      Executor decompressionExecutor,
      EventLoops loops,
      Optional<AuditLog> auditLog) {
    this.rpcs = rpcs;
    this.auditLog = auditLog;
    this.decompressionExecutor = decompressionExecutor;
    this.loops = loops;
    this.maxRequestBytes = maxRequestBytes;
    this.access = access;
  }

  ServerServiceDefinition wrap(ServerServiceDefinition service) {
    ServiceDescriptor original = service.getServiceDescriptor();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(original.getName())
            .setSchemaDescriptor(original.getSchemaDescriptor());
    var methods = service.getMethods().stream().map(this::wrap).toList();
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder wrapped = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(wrapped::addMethod);
    return wrapped.build();
  }

  private <ReqT, RespT> ServerMethodDefinition<Decoded<ReqT>, RespT> wrap(
      ServerMethodDefinition<ReqT, RespT> method) {
    MethodDescriptor<ReqT, RespT> original = method.getMethodDescriptor();
    MethodDescriptor<Decoded<ReqT>, RespT> wrapped =
        original.toBuilder(marshaller(original), original.getResponseMarshaller()).build();
    RpcTable.Row row = rpcs.row(original);
    ServerCallHandler<Decoded<ReqT>, RespT> decoding =
        new DecodingCallHandler<>(original, method.getServerCallHandler(), row, access);
    ServerCallHandler<Decoded<ReqT>, RespT> callHandler =
        auditLog.map(log -> AuditedCall.intercept(decoding, row, log, access)).orElse(decoding);
    return ServerMethodDefinition.create(
        wrapped,
        (call, headers) ->
            new InflatingListener<>(
                callHandler.startCall(call, headers), decompressionExecutor, loops));
  }

  /// Creates the request marshaller for a generated method. The casts are safe because its requests
  /// are always protobuf messages.
  @SuppressWarnings("unchecked")
  private <ReqT> MethodDescriptor.Marshaller<Decoded<ReqT>> marshaller(
      MethodDescriptor<ReqT, ?> method) {
    var prototypeMarshaller =
        (MethodDescriptor.PrototypeMarshaller<ReqT>) method.getRequestMarshaller();
    if (!(prototypeMarshaller.getMessagePrototype() instanceof Message prototype)) {
      throw new IllegalArgumentException(method + " is not a protobuf method");
    }
    boolean isBuiltIn = method.getFullMethodName().startsWith("grpc.");
    int maxBytes = isBuiltIn ? MAX_BUILT_IN_REQUEST_BYTES : maxRequestBytes;
    return (MethodDescriptor.Marshaller<Decoded<ReqT>>)
        (MethodDescriptor.Marshaller<?>) new RequestMarshaller(prototype, maxBytes);
  }

  /// Passes only decoded, authorized requests to a handler, and only authorized responses to the
  /// client.
  private record DecodingCallHandler<ReqT, RespT>(
      MethodDescriptor<ReqT, RespT> method,
      ServerCallHandler<ReqT, RespT> handler,
      RpcTable.Row row,
      AccessControl access)
      implements ServerCallHandler<Decoded<ReqT>, RespT> {

    @Override
    public ServerCall.Listener<Decoded<ReqT>> startCall(
        ServerCall<Decoded<ReqT>, RespT> call, Metadata headers) {
      CallAccount account = CallAccount.current();
      access.attributeToUser(account);
      if (row.is(RpcTable.Trait.APPLICATION) && !account.connection().tryEstablish()) {
        return CallValidationInterceptor.reject(call, GrpcErrors.TOO_MANY_CONNECTIONS);
      }
      // The transport has already charged for the call, so this only checks the client's share.
      if (!row.is(RpcTable.Trait.CRITICAL) && !account.tryCharge(0)) {
        return CallValidationInterceptor.reject(call, GrpcErrors.TOO_MANY_REQUESTS);
      }
      AbortableCall<ReqT, RespT> abortable =
          new AbortableCall<>(call, method, authorizationCheck(row.auth().responseAccess()));
      DecodingListener<ReqT, RespT> listener =
          new DecodingListener<>(
              abortable, handler.startCall(abortable, headers), requestCheck(), account);
      Optional<CallStream> stream = StreamResetTracer.currentStream();
      if (stream.isPresent()) {
        listener.enforceLimits(stream.get(), row.is(RpcTable.Trait.LONG_LIVED));
      }
      return listener;
    }

    private Supplier<Optional<Status>> requestCheck() {
      return row.is(RpcTable.Trait.CURRENT_TOKEN) && access.hasStaleToken()
          ? () -> Optional.of(GrpcErrors.toStatus(AuthError.OLD_REVISION))
          : authorizationCheck(row.auth().requestAccess());
    }

    /// Returns a reusable authorization check for the current call. The client's token is allowed
    /// to expire during a server stream, such as a backup.
    private Supplier<Optional<Status>> authorizationCheck(RequiredAccess requiredAccess) {
      if (requiredAccess.equals(RequiredAccess.NONE)) {
        return Optional::empty;
      }
      ClientCredentials current = ClientCredentials.current();
      boolean isStreaming = method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING;
      ClientCredentials clientCredentials =
          isStreaming ? access.longLivedCredentials(current) : current;
      return () -> access.authorize(clientCredentials, requiredAccess).map(GrpcErrors::toStatus);
    }
  }

  /// Closes the call on the first undecodable or unauthorized request, or unauthorized response.
  /// The handler sees this as a client cancellation.
  private static final class DecodingListener<ReqT, RespT>
      extends ServerCall.Listener<Decoded<ReqT>> {
    private final AbortableCall<ReqT, RespT> call;
    private final ServerCall.Listener<ReqT> handler;
    private final Supplier<Optional<Status>> requestCheck;
    private final CallAccount account;
    private Runnable afterRequest = () -> {};
    private boolean isHalfClosed;
    private boolean isCancelled;

    DecodingListener(
        AbortableCall<ReqT, RespT> call,
        ServerCall.Listener<ReqT> handler,
        Supplier<Optional<Status>> requestCheck,
        CallAccount account) {
      this.call = call;
      this.handler = handler;
      this.requestCheck = requestCheck;
      this.account = account;
    }

    /// Arranges for the call to fail if the transport has no memory for its requests, or if it
    /// stalls.
    ///
    /// A large request normally keeps its reserved memory until the call ends. A call that can stay
    /// open indefinitely releases it as soon as the handler has seen the request.
    void enforceLimits(CallStream stream, boolean isLongLived) {
      Context context = Context.current();
      if (isLongLived || !clientSendsOneMessage()) {
        afterRequest = stream::releaseRequest;
      }
      stream.onTick(
          new StallDetector(
                  stream,
                  () -> clientSendsOneMessage() && !isHalfClosed,
                  StreamResetTracer.abortAction(Refusals.Reason.STALLED, GrpcErrors.STALLED))
              ::tick);
      stream.onRejected(reason -> context.run(() -> reject(toStatus(reason))));
    }

    private static Status toStatus(CallStream.Rejection reason) {
      return switch (reason) {
        case OVER_BUDGET -> GrpcErrors.TOO_MANY_REQUESTS;
        case PREEMPTED -> GrpcErrors.PREEMPTED;
      };
    }

    private boolean clientSendsOneMessage() {
      return call.getMethodDescriptor().getType().clientSendsOneMessage();
    }

    @Override
    public void onMessage(Decoded<ReqT> message) {
      if (call.isAborted()) {
        return;
      }
      switch (message) {
        case Decoded.Message<ReqT>(var request, long chargedBytes) -> {
          Optional<Status> denial = requestCheck.get();
          if (denial.isPresent()) {
            reject(denial.get());
          } else {
            runOrReject(() -> handler.onMessage(request));
          }
          afterRequest.run();
          if (!clientSendsOneMessage()) {
            account.charge(-chargedBytes); // the handler charges for whatever it retains
          }
        }
        case Decoded.Invalid<ReqT>(var status) -> reject(status);
        case Decoded.Compressed<ReqT> compressed ->
            throw new IllegalStateException("unexpected compressed message");
      }
    }

    private void runOrReject(Runnable event) {
      try {
        event.run();
      } catch (RuntimeException | StackOverflowError e) {
        reject(UnexpectedFailures.toStatus(e));
      }
    }

    private void reject(Status status) {
      call.abort(status);
      cancel();
    }

    private void cancel() {
      if (!isCancelled) {
        isCancelled = true;
        handler.onCancel();
      }
    }

    @Override
    public void onHalfClose() {
      isHalfClosed = true;
      if (!call.isAborted()) {
        runOrReject(handler::onHalfClose);
      }
    }

    @Override
    public void onReady() {
      if (!call.isAborted()) {
        runOrReject(handler::onReady);
      }
    }

    @Override
    public void onCancel() {
      Deadline limit = Context.current().getDeadline();
      if (limit != null && limit.isExpired() && !call.isClosed()) {
        Status status = Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
        StreamResetTracer.currentStream().ifPresent(stream -> stream.sendStatusBeforeReset(status));
      }
      cancel();
    }

    @Override
    public void onComplete() {
      if (call.isAborted()) {
        cancel();
      } else {
        handler.onComplete();
      }
    }
  }
}
