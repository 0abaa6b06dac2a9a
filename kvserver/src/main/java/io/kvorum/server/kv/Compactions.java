package io.kvorum.server.kv;

import io.grpc.Status;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.net.EventLoops;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.ResponseHeaders;
import io.kvorum.server.rpc.Writes;
import io.kvorum.server.rpc.Writes.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Serves compaction requests (etcd API: KV.Compact). A physical compaction completes only after
/// this member has deleted the compacted data, even if the revision was already compacted.
public final class Compactions {
  private static final Status REMOVAL_FAILED =
      Status.INTERNAL.withDescription("kvorum: compacted data could not be removed");

  private final Writes writes;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final Supplier<CompletableFuture<Void>> removal;

  /// @param removal starts deleting data up to the compacted revision, or joins a deletion in
  ///   progress
  public Compactions(
      Writes writes,
      ResponseHeaders headers,
      EventLoops loops,
      Supplier<CompletableFuture<Void>> removal) {
    this.writes = writes;
    this.headers = headers;
    this.loops = loops;
    this.removal = removal;
  }

  void compact(CompactionRequest request, Reply<CompactionResponse> reply) {
    Executor loop = loops.current();
    writes.submit(
        LogCommand.newBuilder().setCompaction(request),
        outcome -> {
          if (request.getPhysical() && isCompacted(outcome)) {
            answerWhenRemoved(outcome, loop, reply);
          } else {
            answer(outcome, reply);
          }
        });
  }

  private void answerWhenRemoved(Outcome outcome, Executor loop, Reply<CompactionResponse> reply) {
    var unused =
        removal
            .get()
            .whenCompleteAsync(
                (result, failure) -> {
                  if (failure == null) {
                    answer(outcome, reply);
                  } else {
                    reply.fail(REMOVAL_FAILED.withCause(failure));
                  }
                },
                loop);
  }

  private static boolean isCompacted(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Known(ApplyResult.Applied applied) -> true;
      case Outcome.Known(ApplyResult.Rejected(Rejection.Compacted compacted)) -> true;
      case Outcome.Known(ApplyResult.Rejected rejected) -> false;
      case Outcome.Unanswered unanswered -> false;
    };
  }

  private void answer(Outcome outcome, Reply<CompactionResponse> reply) {
    switch (outcome) {
      case Outcome.Known(ApplyResult.Applied(var response, var revision, var late)) ->
          reply.send(CompactionResponse.newBuilder().setHeader(headers.at(revision)).build());
      case Outcome.Known(ApplyResult.Rejected(var rejection)) ->
          reply.fail(GrpcErrors.statusOf(rejection));
      case Outcome.Unanswered(var failure) -> reply.fail(GrpcErrors.statusOf(failure));
    }
  }
}
