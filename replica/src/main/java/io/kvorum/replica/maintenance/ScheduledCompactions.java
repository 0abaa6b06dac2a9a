package io.kvorum.replica.maintenance;

import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.Requester;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.LogCommand;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Proposes compactions according to a [CompactionSchedule] while this member is the leader.
///
/// Confined to the thread that calls [#tick]. Results arrive from other threads and are processed
/// on the next tick.
public final class ScheduledCompactions {
  private static final Logger log = LoggerFactory.getLogger(ScheduledCompactions.class);

  private final CompactionSchedule schedule;
  private final LongSupplier head;
  private final BooleanSupplier leads;
  private final Proposals proposals;
  private final Queue<Outcome> outcomes = new ArrayBlockingQueue<>(1);
  private boolean underWay;

  /// @param head supplies the latest published revision
  public ScheduledCompactions(
      CompactionSchedule schedule, LongSupplier head, BooleanSupplier leads, Proposals proposals) {
    this.schedule = schedule;
    this.head = head;
    this.leads = leads;
    this.proposals = proposals;
  }

  private record Outcome(long revision, boolean compacted, Object detail) {}

  /// Proposes a compaction if one is due. Called at most a few times per second.
  public void tick(long nowNanos) {
    Outcome outcome = outcomes.poll();
    if (outcome != null) {
      underWay = false;
      report(outcome);
      if (outcome.compacted()) {
        schedule.succeeded(outcome.revision(), nowNanos);
      }
    }
    schedule
        .due(nowNanos, head.getAsLong())
        .ifPresent(
            revision -> {
              if (!underWay && leads.getAsBoolean()) {
                propose(revision);
              }
            });
  }

  private void propose(long revision) {
    underWay = true;
    log.atInfo()
        .addKeyValue("revision", revision)
        .log("starting auto {} compaction", schedule.mode());
    proposals.submit(
        Requester.MEMBER,
        LogCommand.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(revision)),
        Runnable::run,
        new Proposals.Callback() {
          @Override
          public void applied(ApplyResult result) {
            outcomes.add(new Outcome(revision, isCompacted(result), result));
          }

          @Override
          public void failed(ProposalFailure failure) {
            outcomes.add(new Outcome(revision, false, failure));
          }
        });
  }

  private void report(Outcome outcome) {
    if (outcome.compacted()) {
      log.atInfo()
          .addKeyValue("revision", outcome.revision())
          .log("completed auto {} compaction", schedule.mode());
    } else {
      log.atWarn()
          .addKeyValue("revision", outcome.revision())
          .addKeyValue("outcome", outcome.detail())
          .log("failed auto {} compaction", schedule.mode());
    }
  }

  /// Returns whether history is now compacted up to the requested revision, including when a client
  /// compacted it first.
  private static boolean isCompacted(ApplyResult result) {
    return switch (result) {
      case ApplyResult.Applied applied -> true;
      case ApplyResult.Rejected(Rejection.Compacted compacted) -> true;
      case ApplyResult.Rejected rejected -> false;
    };
  }
}
