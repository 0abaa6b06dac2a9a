package io.kvorum.server.pipeline;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.response.ResponseStream;
import io.kvorum.server.rpc.AuditPolicy;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.rpc.RpcTable.Trait;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Rejects the calls that a member does not serve in its current [ServerState] (spec/operations.md
/// §2.5).
///
/// A starting member serves a few methods even without a quorum, such as health checks and
/// serializable reads. That needs care: after a restart, the store can lack the last entries of the
/// log until a leader confirms that they are committed. The member would then return older keys
/// than it did before, or accept a permission that has been revoked. So those methods are served
/// only once the entries that they depend on have been applied again.
///
/// @param isAuthCurrent whether the member has caught up with its cluster before, and has applied
///   every auth change that was in its log at startup
/// @param mayReadKeys whether the member has applied all entries that were in its log at startup,
///   which a crash has not cut short (decision 35), and does not have to check its data for
///   corruption first
/// @param divertsClients whether the member serves, but cannot apply entries as the others can. It
///   then rejects the applications' calls that would wait for that, so that they retry elsewhere
public record ReadinessInterceptor(
    RpcTable rpcs,
    Supplier<ServerState> state,
    BooleanSupplier isAuthCurrent,
    BooleanSupplier mayReadKeys,
    BooleanSupplier divertsClients)
    implements ServerInterceptor {
  /// etcd's Go and Java clients retry a write on another endpoint only after this exact message,
  /// which tells them that it was not executed.
  static final Status NOT_EXECUTED =
      Status.UNAVAILABLE.withDescription("there is no connection available");

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    ServerState current = state.get();
    if (current.isServing() && !divertsClients.getAsBoolean()) {
      return next.startCall(call, headers);
    }
    RpcTable.Row row = rpcs.row(call.getMethodDescriptor());
    boolean isStreamedRead =
        call.getMethodDescriptor().getType() == MethodType.SERVER_STREAMING
            && row.is(Trait.APPLICATION)
            && row.audit() == AuditPolicy.IF_DENIED;
    return start(current, row, isStreamedRead ? new RefusableCall<>(call) : call, headers, next);
  }

  private <ReqT, RespT> ServerCall.Listener<ReqT> start(
      ServerState current,
      RpcTable.Row row,
      ServerCall<ReqT, RespT> call,
      Metadata headers,
      ServerCallHandler<ReqT, RespT> next) {
    if (current.isServing()) {
      return row.is(Trait.APPLICATION) && row.audit() != AuditPolicy.IF_DENIED
          ? CallValidationInterceptor.reject(call, NOT_EXECUTED)
          : next.startCall(call, headers);
    }
    boolean isWaiting = current instanceof ServerState.WaitingForQuorum;
    boolean needsNoQuorum =
        row.is(Trait.NO_QUORUM) || (row.is(Trait.NO_QUORUM_READ) && mayReadKeys.getAsBoolean());
    if (isAuthCurrent.getAsBoolean()
        && (row.is(Trait.IN_ANY_STATE) || (isWaiting && needsNoQuorum))) {
      return next.startCall(call, headers);
    }
    // Methods that are audited only if denied write no data, so clients can retry them after any
    // UNAVAILABLE status, and can be told the real reason. That is never `no leader`, after which
    // etcd's client gives up a watch.
    boolean isRead = row.audit() == AuditPolicy.IF_DENIED;
    return CallValidationInterceptor.reject(call, isRead ? statusOf(current) : NOT_EXECUTED);
  }

  /// etcd's client never retries a call with a stream of responses, such as `RangeStream`. But gRPC
  /// itself retries any call that the transport has refused.
  private static final class RefusableCall<ReqT, RespT>
      extends SimpleForwardingServerCall<ReqT, RespT> {
    private final ResponseStream stream = ResponseStream.current();
    private boolean hasResponded;

    RefusableCall(ServerCall<ReqT, RespT> call) {
      super(call);
    }

    @Override
    public void sendHeaders(Metadata headers) {
      hasResponded = true;
      super.sendHeaders(headers);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (hasResponded || status.getCode() != Status.Code.UNAVAILABLE || !stream.tryRefuse()) {
        super.close(status, trailers);
      }
    }
  }

  /// Returns the error that names a state.
  public static Status statusOf(ServerState state) {
    return Status.UNAVAILABLE.withDescription("kvorum: the member is " + state.description());
  }

  /// Returns a barrier that fails at once unless the member serves, so that clients move on.
  public LinearizableReads.Barrier guard(LinearizableReads.Barrier barrier) {
    return (loop, requirement, callback) -> {
      if (state.get().isServing() && !divertsClients.getAsBoolean()) {
        barrier.whenReady(loop, requirement, callback);
      } else {
        loop.execute(() -> callback.onFailure(ReadFailure.NO_LEADER));
      }
    };
  }
}
