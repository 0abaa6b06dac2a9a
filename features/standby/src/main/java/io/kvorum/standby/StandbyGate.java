package io.kvorum.standby;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.proto.election.LeaderRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.StandbyError;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.standby.StandbyCommands;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.rpc.MethodAuthPolicy;
import io.kvorum.server.rpc.RpcTable;
import java.util.Optional;
import java.util.stream.Stream;

/// Refuses the calls that a standby cannot serve. Runs on the call's event loop.
///
/// Writes need no interceptor, because the state machine rejects them. This one is for the calls
/// that never reach the log, such as reads and keep-alives.
record StandbyGate(ServiceContext context, Standby standby) implements ServerInterceptor {
  private static final Status OUTDATED_USERS =
      Status.UNAVAILABLE.withDescription("kvorum: " + Standby.OUTDATED_USERS);
  private static final Status NOT_FOLLOWING =
      Status.UNAVAILABLE.withDescription(
          "kvorum: the standby does not follow its source, and serves only serializable reads");

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    boolean lacksUsers = standby.lacksUsers();
    ClusterState cluster = context.clusterState().get();
    if (!lacksUsers && !cluster.isStandby()) {
      return next.startCall(call, headers);
    }
    RpcTable.Row row = context.rpcs().row(call.getMethodDescriptor());
    boolean needsUsers =
        !row.is(RpcTable.Trait.WITHOUT_USERS)
            && !StandbyGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName());
    var guarded = new GuardedCall<>(call, needsUsers);
    Optional<Status> refusal =
        check(row, cluster)
            .map(error -> GrpcErrors.toStatus(new Rejection.Standby(error)))
            .or(guarded::checkUsers);
    if (refusal.isPresent()) {
      call.close(refusal.get(), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return guarded.guard(next.startCall(guarded, headers));
  }

  /// Returns why a standby must reject a call, if it must. There are three reasons:
  ///
  /// - It has not copied the source's users yet, and so cannot authorize the call.
  /// - The call renews a lease or asks for its remaining TTL. A standby tracks no deadlines,
  ///   because leases expire on the source.
  /// - The call reads keys, and the copy is incomplete.
  private Optional<StandbyError> check(RpcTable.Row row, ClusterState cluster) {
    if (cluster.standby().filter(StandbyRecord::hasSnapshot).isEmpty()) {
      return row.is(RpcTable.Trait.WITHOUT_USERS)
          ? Optional.empty()
          : Optional.of(StandbyError.COPYING);
    }
    if (row.is(RpcTable.Trait.NEEDS_DEADLINES)) {
      boolean isPromoting = StandbyCommands.isPromoting(cluster.standby().orElseThrow().getPhase());
      return Optional.of(isPromoting ? StandbyError.PROMOTING : StandbyError.READ_ONLY);
    }
    boolean readsCopy =
        row.auth() == MethodAuthPolicy.ON_READ && !row.is(RpcTable.Trait.IN_ANY_STATE);
    return readsCopy && cluster.isCopying() ? Optional.of(StandbyError.COPYING) : Optional.empty();
  }

  /// Returns why a request must be refused, if it must.
  ///
  /// A promotion ends the refusal of clients. If anyone may ask for one, it must therefore not be
  /// forced while the source is alive. A planned one cannot get that far without the source's
  /// users.
  private Optional<Status> checkRequest(Object request) {
    if (request instanceof PromoteRequest promote
        && promote.getAction() == PromoteRequest.Action.FORCE
        && standby.hasOutdatedUsers()
        && !context.access().isEnabled()
        && !standby.hasLostSource()) {
      return Optional.of(OUTDATED_USERS);
    }
    return isLinearizableRead(request) && standby.isStale()
        ? Optional.of(NOT_FOLLOWING)
        : Optional.empty();
  }

  private static boolean isLinearizableRead(Object request) {
    return switch (request) {
      case RangeRequest range -> !range.getSerializable();
      case TxnRequest txn ->
          !Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
              .allMatch(operation -> operation.getRequestRange().getSerializable());
      default -> request instanceof LeaderRequest;
    };
  }

  /// A call whose every message is checked, because a stream can be older than the reason to refuse
  /// it. Its handler sees a refusal as a cancellation.
  private final class GuardedCall<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
    private final boolean needsUsers;
    private volatile boolean isClosed;
    private volatile boolean isRefused;

    GuardedCall(ServerCall<ReqT, RespT> call, boolean needsUsers) {
      super(call);
      this.needsUsers = needsUsers;
    }

    Optional<Status> checkUsers() {
      return needsUsers && standby.hasOutdatedUsers()
          ? Optional.of(OUTDATED_USERS)
          : Optional.empty();
    }

    private void refuse(Status status) {
      close(status, new Metadata());
      isRefused = true;
    }

    @Override
    public void sendHeaders(Metadata headers) {
      if (!isRefused) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(RespT message) {
      checkUsers().ifPresent(this::refuse);
      if (!isRefused) {
        super.sendMessage(message);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!isClosed) {
        isClosed = true;
        super.close(status, trailers);
      }
    }

    @Override
    public boolean isCancelled() {
      return isRefused || super.isCancelled();
    }

    ServerCall.Listener<ReqT> guard(ServerCall.Listener<ReqT> handler) {
      return new SimpleForwardingServerCallListener<>(handler) {
        @Override
        public void onMessage(ReqT request) {
          checkUsers().or(() -> checkRequest(request)).ifPresent(status -> refuse(status));
          if (!isRefused) {
            super.onMessage(request);
          }
        }

        @Override
        public void onHalfClose() {
          if (!isRefused) {
            super.onHalfClose();
          }
        }

        @Override
        public void onComplete() {
          if (isRefused) {
            super.onCancel();
          } else {
            super.onComplete();
          }
        }
      };
    }
  }
}
