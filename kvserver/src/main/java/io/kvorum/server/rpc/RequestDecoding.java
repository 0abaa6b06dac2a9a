package io.kvorum.server.rpc;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.net.CallStream;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.rpc.RequestMarshaller.Decoded;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Wraps a service so that its requests are decoded by [RequestMarshaller]. An oversized, too
/// deeply nested or malformed message never reaches the handler, and the client gets etcd's status
/// instead of a stream reset.
///
/// Also performs admission control: a call is attributed to its user, rejected if that client
/// exceeds its memory share, and given a [UnaryDeadline].
///
/// Each method's [CallRule] is enforced in both directions: unauthorized requests do not reach the
/// handler, and unauthorized responses do not reach the client.
///
/// The transport's message size limit must be higher than this class's. Otherwise the transport
/// rejects the message first, with a different error.
final class RequestDecoding {
  private static final String KEEP_ALIVE = LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName();

  /// gRPC's reflection service retains a request, outside any budget, until the client reads the
  /// response.
  private static final int MAX_REFLECTION_REQUEST_BYTES = 2 << 10;

  private final int maxRequestBytes;
  private final AccessControl access;
  private final Executor inflaters;
  private final EventLoops loops;

  /// @param inflaters the executor for request decompression
  RequestDecoding(int maxRequestBytes, AccessControl access, Executor inflaters, EventLoops loops) {
    this.inflaters = inflaters;
    this.loops = loops;
    this.maxRequestBytes = maxRequestBytes;
    this.access = access;
  }

  ServerServiceDefinition under(ServerServiceDefinition service) {
    ServiceDescriptor original = service.getServiceDescriptor();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(original.getName())
            .setSchemaDescriptor(original.getSchemaDescriptor());
    var methods = service.getMethods().stream().map(this::under).toList();
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder decoding = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(decoding::addMethod);
    return decoding.build();
  }

  private <Q, A> ServerMethodDefinition<Decoded<Q>, A> under(ServerMethodDefinition<Q, A> method) {
    MethodDescriptor<Q, A> original = method.getMethodDescriptor();
    MethodDescriptor<Decoded<Q>, A> decoding =
        original.toBuilder(marshaller(original), original.getResponseMarshaller()).build();
    CallRule rule = CallRule.of(original.getFullMethodName());
    DecodedCalls<Q, A> calls =
        new DecodedCalls<>(
            original, method.getServerCallHandler(), rule.atArrival(), rule.atAnswer(), access);
    return ServerMethodDefinition.create(
        decoding,
        (call, headers) ->
            new InflatingListener<>(calls.startCall(call, headers), inflaters, loops));
  }

  /// Creates the request marshaller for a generated method. The casts are safe because its requests
  /// are always protobuf messages.
  @SuppressWarnings("unchecked")
  private <Q> MethodDescriptor.Marshaller<Decoded<Q>> marshaller(MethodDescriptor<Q, ?> method) {
    var generated = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
    if (!(generated.getMessagePrototype() instanceof Message prototype)) {
      throw new IllegalArgumentException(method + " is not a protobuf method");
    }
    boolean isReflection = method.getFullMethodName().startsWith("grpc.reflection.");
    int maxBytes = isReflection ? MAX_REFLECTION_REQUEST_BYTES : maxRequestBytes;
    return (MethodDescriptor.Marshaller<Decoded<Q>>)
        (MethodDescriptor.Marshaller<?>) new RequestMarshaller(prototype, maxBytes);
  }

  /// Returns whether calls to a method are admitted even if the client exceeds its share.
  private static boolean isForLiveness(MethodDescriptor<?, ?> method) {
    return method.getFullMethodName().equals(KEEP_ALIVE)
        || ClusterGrpc.SERVICE_NAME.equals(method.getServiceName())
        || HealthGrpc.SERVICE_NAME.equals(method.getServiceName());
  }

  /// Passes only decoded, authorized requests to a handler, and only authorized responses to the
  /// client.
  ///
  /// @param arrival the access required for each request
  /// @param answer the access required for each response
  private record DecodedCalls<Q, A>(
      MethodDescriptor<Q, A> method,
      ServerCallHandler<Q, A> handler,
      RequiredAccess arrival,
      RequiredAccess answer,
      AccessControl access)
      implements ServerCallHandler<Decoded<Q>, A> {

    @Override
    public ServerCall.Listener<Decoded<Q>> startCall(
        ServerCall<Decoded<Q>, A> call, Metadata headers) {
      CallAccount account = CallAccount.current();
      access.identify(account);
      if (!account.connection().admits(0) && !isForLiveness(method)) {
        return CallChecks.refused(call, GrpcErrors.TOO_MANY_REQUESTS);
      }
      RevocableCall<Q, A> plain = new RevocableCall<>(call, method, judge(answer));
      DecodedListener<Q, A> listener =
          new DecodedListener<>(plain, handler.startCall(plain, headers), judge(arrival), account);
      Optional<CallStream> stream = CallResets.streamOfCurrentCall();
      if (stream.isPresent()) {
        listener.guard(stream.get());
      }
      return listener;
    }

    /// Returns a reusable authorization check for the current call. The client's token is allowed
    /// to expire during a server stream, such as a backup.
    private Supplier<Optional<Status>> judge(RequiredAccess required) {
      if (required.equals(RequiredAccess.NOTHING)) {
        return Optional::empty;
      }
      Caller current = Caller.ofCurrentCall();
      boolean lasts = method.getType() == MethodDescriptor.MethodType.SERVER_STREAMING;
      Caller caller = lasts ? access.lasting(current) : current;
      return () -> access.refusal(caller, required).map(GrpcErrors::statusOf);
    }
  }

  /// Closes the call on the first undecodable or unauthorized request, or unauthorized response.
  /// The handler sees this as a client cancellation.
  private static final class DecodedListener<Q, A> extends ServerCall.Listener<Decoded<Q>> {
    private final RevocableCall<Q, A> call;
    private final ServerCall.Listener<Q> handler;
    private final Supplier<Optional<Status>> refusal;
    private final CallAccount account;
    private Optional<UnaryDeadline> deadline = Optional.empty();
    private boolean isCancelled;

    DecodedListener(
        RevocableCall<Q, A> call,
        ServerCall.Listener<Q> handler,
        Supplier<Optional<Status>> refusal,
        CallAccount account) {
      this.call = call;
      this.handler = handler;
      this.refusal = refusal;
      this.account = account;
    }

    /// Fails the call if its requests exceed the budget or time out.
    void guard(CallStream stream) {
      Context context = Context.current();
      if (hasOneRequest()) {
        Runnable timedOut = () -> context.run(() -> refuse(GrpcErrors.REQUEST_INCOMPLETE));
        deadline = Optional.of(new UnaryDeadline(stream, call::isClosed, timedOut));
      }
      stream.onRejected(reason -> context.run(() -> refuse(statusOf(reason))));
    }

    private static Status statusOf(CallStream.Rejection reason) {
      return switch (reason) {
        case OVER_BUDGET -> GrpcErrors.TOO_MANY_REQUESTS;
        case TIMED_OUT -> GrpcErrors.REQUEST_INCOMPLETE;
      };
    }

    private boolean hasOneRequest() {
      return call.getMethodDescriptor().getType().clientSendsOneMessage();
    }

    @Override
    public void onMessage(Decoded<Q> message) {
      if (call.isRevoked()) {
        return;
      }
      switch (message) {
        case Decoded.Message<Q>(var request, long chargedBytes) -> {
          Optional<Status> why = refusal.get();
          if (why.isPresent()) {
            refuse(why.get());
          } else {
            handler.onMessage(request);
          }
          if (!hasOneRequest()) {
            account.charge(-chargedBytes); // the handler charges for whatever it retains
          }
        }
        case Decoded.Unreadable<Q>(var status) -> refuse(status);
        case Decoded.Compressed<Q> compressed -> throw new IllegalStateException("not inflated");
      }
    }

    private void refuse(Status status) {
      call.revoke(status);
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
      deadline.ifPresent(UnaryDeadline::requestArrived);
      if (!call.isRevoked()) {
        handler.onHalfClose();
      }
    }

    @Override
    public void onReady() {
      if (!call.isRevoked()) {
        handler.onReady();
      }
    }

    @Override
    public void onCancel() {
      cancel();
    }

    @Override
    public void onComplete() {
      if (call.isRevoked()) {
        cancel();
      } else {
        handler.onComplete();
      }
    }
  }
}
