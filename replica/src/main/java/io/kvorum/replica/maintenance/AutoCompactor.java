package io.kvorum.replica.maintenance;

import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Proposes compactions according to a [CompactionPolicy] while this member is the leader.
///
/// Confined to the thread that calls [#tick]. Results arrive from other threads and are processed
/// on the next tick.
public final class AutoCompactor {
  private static final Logger log = LoggerFactory.getLogger(AutoCompactor.class);

  private final CompactionPolicy policy;
  private final LongSupplier currentRevision;
  private final BooleanSupplier isLeader;
  private final ProposalTracker proposalTracker;
  private @Nullable CompletableFuture<Outcome> inFlight;

  /// @param currentRevision supplies the latest published revision
  public AutoCompactor(
      CompactionPolicy policy,
      LongSupplier currentRevision,
      BooleanSupplier isLeader,
      ProposalTracker proposalTracker) {
    this.policy = policy;
    this.currentRevision = currentRevision;
    this.isLeader = isLeader;
    this.proposalTracker = proposalTracker;
  }

  private record Outcome(long revision, Optional<String> error) {}

  /// Proposes a compaction if one is due. Called at most a few times per second.
  public void tick(long nowNanos) {
    if (inFlight != null && inFlight.isDone()) {
      Outcome outcome = inFlight.join();
      inFlight = null;
      logOutcome(outcome);
      if (outcome.error().isEmpty()) {
        policy.onSuccess(outcome.revision(), nowNanos);
      }
    }
    policy
        .nextCompactRevision(nowNanos, currentRevision.getAsLong())
        .ifPresent(revision -> {
          if (inFlight == null && isLeader.getAsBoolean()) {
            propose(revision);
          }
        });
  }

  private void propose(long revision) {

    log.atInfo()
        .addKeyValue("revision", revision)
        .log("starting auto {} compaction", policy.mode());
    CompactionRequest compaction = CompactionRequest.newBuilder().setRevision(revision).build();
    inFlight =
        proposalTracker
            .propose("propose a compaction", LogCommand.newBuilder().setCompaction(compaction))
            .handle((result, failure) ->
                new Outcome(
                    revision,
                    failure == null
                        ? errorMessage(result)
                        : Optional.ofNullable(failure.getMessage())));
  }

  private void logOutcome(Outcome outcome) {
    if (outcome.error().isEmpty()) {
      log.atInfo()
          .addKeyValue("revision", outcome.revision())
          .log("completed auto {} compaction", policy.mode());
    } else {
      log.atWarn()
          .addKeyValue("revision", outcome.revision())
          .addKeyValue("error", outcome.error().get())
          .log("failed auto {} compaction", policy.mode());
    }
  }

  /// Returns why the compaction failed. It is not an error if a client compacted the revision
  /// first.
  private static Optional<String> errorMessage(ApplyResult result) {
    return switch (result) {
      case ApplyResult.Applied applied -> Optional.empty();
      case ApplyResult.Rejected(Rejection.Compacted compacted) -> Optional.empty();
      case ApplyResult.Rejected(Rejection.FutureRevision future) -> Optional.of("future revision");
      case ApplyResult.Rejected(Rejection.Corrupt corrupt) ->
          Optional.of("CORRUPT alarm is active");
      case ApplyResult.Rejected rejected -> Optional.of("rejected");
    };
  }
}
