package io.kvorum.standby;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyResponse;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.StandbyError;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.standby.StandbyCommands;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.RevisionBump;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.rpc.MethodAuthPolicy;
import io.kvorum.server.rpc.RpcTable;
import java.util.Optional;

/// Serves `kvorum.v1.Standby`, and intercepts the calls to other services that a standby cannot
/// serve. Runs on the call's event loop.
///
/// `Promote` only writes the operator's request to the log. The state machine handles the requests
/// that do not involve the source, and the leader's [FollowSession] carries out the others.
///
/// Writes need no interceptor, because the state machine rejects them. This one is for the calls
/// that never reach the log, such as reads and keep-alives.
record StandbyService(ServiceContext context, Standby standby)
    implements StandbyGrpc.AsyncService, ServerInterceptor {
  @Override
  public void status(StandbyRequest request, StreamObserver<StandbyResponse> observer) {
    Reply<StandbyResponse> reply = Reply.to(observer);
    context
        .reads()
        .runLinearizable(
            reply,
            () ->
                reply.send(
                    StandbyResponse.newBuilder()
                        .setStatus(standby.status())
                        .setHeader(context.headers().at(context.store().currentRevision()))
                        .build()));
  }

  @Override
  public void promote(PromoteRequest request, StreamObserver<StandbyResponse> observer) {
    Reply<StandbyResponse> reply = Reply.to(observer);
    long bump = request.getRevisionBump();
    if (request.getAction() == PromoteRequest.Action.UNRECOGNIZED) {
      reply.fail(Status.INVALID_ARGUMENT.withDescription("kvorum: unknown action"));
    } else if ((request.getAction() == PromoteRequest.Action.FORCE
            || request.getAction() == PromoteRequest.Action.COMMIT_UNCONFIRMED)
        && (bump < 1 || bump > RevisionBump.MAX)) {
      reply.fail(
          Status.INVALID_ARGUMENT.withDescription(
              "kvorum: the revision bump must be between 1 and 2^60"));
    } else {
      PromoteRequest known =
          PromoteRequest.newBuilder()
              .setAction(request.getAction())
              .setAttempt(request.getAttempt())
              .setRevisionBump(bump)
              .build(); // without unknown fields, which would enter the log
      context
          .writes()
          .propose(
              LogCommand.newBuilder().setPromotion(known),
              reply,
              (record, header) ->
                  StandbyResponse.newBuilder()
                      .setHeader(header)
                      .setStatus(Standby.toStatus((StandbyRecord) record, header.getRevision()))
                      .build());
    }
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    boolean lacksUsers = standby.lacksUsers();
    ClusterState cluster = context.clusterState().get();
    Optional<StandbyError> error =
        lacksUsers || cluster.isStandby()
            ? check(context.rpcs().row(call.getMethodDescriptor()), cluster)
            : Optional.empty();
    if (error.isEmpty()) {
      return next.startCall(call, headers);
    }
    call.close(GrpcErrors.toStatus(new Rejection.Standby(error.get())), new Metadata());
    return new ServerCall.Listener<>() {};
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
}
