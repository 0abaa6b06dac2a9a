package io.kvorum.admin.inspect;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.mvcc.rocks.InsufficientSpaceException;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.replica.data.NotErasedException;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.feature.MemberContext;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.UnexpectedFailures;
import java.util.concurrent.RejectedExecutionException;

/// Serves the Purge call (spec/admin.md §4.6).
public final class Purger {
  private final MemberContext member;

  public Purger(MemberContext member) {
    this.member = member;
  }

  /// Shortens the undo window of every member, by proposing a command to the Raft log. Must be
  /// called from the call's handler.
  public void purge(PurgeRequest request, StreamObserver<PurgeResponse> observer) {
    Reply<PurgeResponse> reply = Reply.to(observer);
    if (request.getRevision() < 1) {
      reply.fail(StoreScan.invalid("the revision is not positive").getStatus());
      return;
    }
    // Copy the revision, so that any unknown fields of the request stay out of the log.
    var known = PurgeRequest.newBuilder().setRevision(request.getRevision());
    member
        .pipeline()
        .writes()
        .proposeAndHandle(
            LogCommand.newBuilder().setPurge(known),
            reply,
            (applied, header) -> {
              PurgeResponse.Builder response = PurgeResponse.newBuilder().setHeader(header);
              if (request.getErase()) {
                startErasing(response, reply);
              } else {
                reply.send(response.build());
              }
            });
  }

  private void startErasing(PurgeResponse.Builder response, Reply<PurgeResponse> reply) {
    try {
      member.pipeline().pools().background().execute(() -> erase(response, reply));
    } catch (RejectedExecutionException e) {
      reply.fail(GrpcErrors.STOPPED);
    }
  }

  /// The archive goes first, so that it has a base without the history before anything is deleted.
  private void erase(PurgeResponse.Builder response, Reply<PurgeResponse> reply) {
    try {
      member.onPurge(member.storage().store().appliedIndex(), response);
      member.log().eraser().erase().forEach(copy -> response.addRetainedCopies(copy.toString()));
      reply.send(response.setErased(true).build());
    } catch (NotErasedException e) {
      reply.fail(Status.FAILED_PRECONDITION.withDescription("kvorum: " + e.getMessage()));
    } catch (InsufficientSpaceException e) {
      reply.fail(Status.RESOURCE_EXHAUSTED.withDescription("kvorum: " + e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      reply.fail(GrpcErrors.STOPPED);
    } catch (RuntimeException e) {
      reply.fail(UnexpectedFailures.toStatus(e));
    }
  }
}
