package io.kvorum.server.service.kv;

import io.grpc.Status;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.CompactionResponse;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.WriteExecutor;
import io.kvorum.server.pipeline.WriteExecutor.Outcome;
import io.kvorum.server.transport.net.EventLoops;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Serves compaction requests (etcd API: KV.Compact). A physical compaction completes only after
/// this member has deleted the compacted data, even if the revision was already compacted.
final class CompactionHandler {
  private static final Status PHYSICAL_COMPACTION_FAILED =
      Status.INTERNAL.withDescription("kvorum: physical compaction failed");

  private final WriteExecutor writeExecutor;
  private final ResponseHeaders headers;
  private final EventLoops loops;
  private final Supplier<CompletableFuture<Void>> physicalCompaction;

  /// @param physicalCompaction starts deleting data up to the compacted revision, or joins a
  ///   deletion in progress
  CompactionHandler(
      WriteExecutor writeExecutor,
      ResponseHeaders headers,
      EventLoops loops,
      Supplier<CompletableFuture<Void>> physicalCompaction) {
    this.writeExecutor = writeExecutor;
    this.headers = headers;
    this.loops = loops;
    this.physicalCompaction = physicalCompaction;
  }

  void compact(CompactionRequest request, Reply<CompactionResponse> reply) {
    Executor loop = loops.current();
    writeExecutor.submit(
        LogCommand.newBuilder().setCompaction(request),
        outcome -> {
          if (request.getPhysical() && isCompacted(outcome)) {
            respondAfterPhysicalCompaction(outcome, loop, reply);
          } else {
            respond(outcome, reply);
          }
        });
  }

  private void respondAfterPhysicalCompaction(
      Outcome outcome, Executor loop, Reply<CompactionResponse> reply) {
    var unused =
        physicalCompaction
            .get()
            .whenCompleteAsync(
                (result, failure) -> {
                  if (failure == null) {
                    respond(outcome, reply);
                  } else {
                    reply.fail(PHYSICAL_COMPACTION_FAILED.withCause(failure));
                  }
                },
                loop);
  }

  private static boolean isCompacted(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Completed(ApplyResult.Applied applied) -> true;
      case Outcome.Completed(ApplyResult.Rejected(Rejection.Compacted compacted)) -> true;
      case Outcome.Completed(ApplyResult.Rejected rejected) -> false;
      case Outcome.Failed failed -> false;
    };
  }

  private void respond(Outcome outcome, Reply<CompactionResponse> reply) {
    switch (outcome) {
      case Outcome.Completed(
              ApplyResult.Applied(
                  var response,
                  var revision,
                  var deferredReads,
                  var revocations)) ->
          reply.send(CompactionResponse.newBuilder().setHeader(headers.at(revision)).build());
      case Outcome.Completed(ApplyResult.Rejected(var rejection)) ->
          reply.fail(GrpcErrors.toStatus(rejection));
      case Outcome.Failed(var failure) -> reply.fail(GrpcErrors.toStatus(failure));
    }
  }
}
