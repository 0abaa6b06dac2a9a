package io.kvorum.standby;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.proto.standby.StandbyRequest;
import io.kvorum.proto.standby.StandbyResponse;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.storage.StandbyRecord;
import io.kvorum.replica.state.RevisionBump;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;

/// Serves `kvorum.v1.Standby`. Runs on the call's event loop.
///
/// `Promote` only writes the operator's request to the log. The state machine handles the requests
/// that do not involve the source, and the leader's [FollowSession] carries out the others.
record StandbyService(ServiceContext context, Standby standby) implements StandbyGrpc.AsyncService {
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
}
