package io.kvorum.admin.inspect;

import io.kvorum.proto.admin.RevisionTime;
import io.kvorum.proto.admin.RollbackAction;
import io.kvorum.proto.admin.RollbackActionOrBuilder;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary;
import io.kvorum.proto.etcd.ResponseHeader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Accumulates the results of a rollback for its responses. Each response has the running totals,
/// and the actions on individual keys since the previous response.
final class RollbackReport {
  private final long limit;

  @SuppressWarnings("HashCollisions") // a group is a pair of enum constants
  private final Map<List<?>, Long> counts = new HashMap<>();

  private final RollbackResponse.Builder response = RollbackResponse.newBuilder();
  private final RollbackSummary.Builder summary = RollbackSummary.newBuilder();

  /// @param limit the number of actions to report for each kind and result, or 0 for all
  RollbackReport(long limit) {
    this.limit = limit == 0 ? Long.MAX_VALUE : limit;
  }

  void setRevisions(RevisionTime target, long baseRevision) {
    response.setTo(target).setBaseRevision(baseRevision);
  }

  void add(RollbackAction action) {
    switch (action.getResult()) {
      case APPLIED -> {
        switch (action.getKind()) {
          case REVERT -> summary.setReverted(summary.getReverted() + 1);
          case RESTORE -> summary.setRestored(summary.getRestored() + 1);
          case DELETE -> summary.setDeleted(summary.getDeleted() + 1);
          case UNRECOGNIZED -> throw new IllegalArgumentException("unknown kind");
        }
      }
      case SKIPPED_LEASED -> summary.setSkippedLeased(summary.getSkippedLeased() + 1);
      case SKIPPED_DENIED -> summary.setSkippedDenied(summary.getSkippedDenied() + 1);
      case SKIPPED_CHANGED -> summary.setSkippedChanged(summary.getSkippedChanged() + 1);
      case CONFLICT -> summary.setConflicts(summary.getConflicts() + 1);
      case UNRECOGNIZED -> throw new IllegalArgumentException("unknown result");
    }
    if (counts.merge(group(action), 1L, Long::sum) <= limit) {
      response.addActions(action);
    }
  }

  /// Returns whether [#add] would report the action, rather than only count it.
  boolean wouldList(RollbackActionOrBuilder action) {
    return counts.getOrDefault(group(action), 0L) < limit;
  }

  private static List<?> group(RollbackActionOrBuilder action) {
    return List.of(action.getKind(), action.getResult());
  }

  void addWrittenRevision(long revision) {
    response.addWrittenRevisions(revision);
  }

  void markAtomic() {
    summary.setAtomic(true);
  }

  /// Builds a response from the totals and the actions that no earlier response has had. Any state
  /// but `RUNNING` makes it the last step of the call.
  StoreScan.Step<RollbackResponse> nextResponse(
      RollbackSummary.State state, ResponseHeader header) {
    RollbackResponse built = response.setHeader(header).setSummary(summary.setState(state)).build();
    response.clearActions().clearWrittenRevisions();
    return new StoreScan.Step<>(Optional.of(built), state != RollbackSummary.State.RUNNING);
  }
}
