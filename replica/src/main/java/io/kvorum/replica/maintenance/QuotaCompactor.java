package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.state.ClusterState;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/// Compacts the oldest history according to a [QuotaCompactionPolicy] (`--compact-near-quota`),
/// with one proposal at a time. Thread-safe.
public final class QuotaCompactor {

  private final MemberId self;
  private final QuotaCompactionPolicy policy;
  private final MvccStore store;
  private final Supplier<ClusterState> cluster;
  private final ProposalTracker proposalTracker;
  private final AutomaticActions actions;
  private final Executor executor;
  private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);

  private enum State {
    IDLE,
    COMPACTING,
    /// The last proposal failed, so the next one waits for a tick.
    BACKING_OFF
  }

  /// @param cluster supplies the cluster state as of the last applied batch
  /// @param executor runs the search for a revision, which reads from disk
  public QuotaCompactor(
      MemberId self,
      long quotaBytes,
      MvccStore store,
      Supplier<ClusterState> cluster,
      ProposalTracker proposalTracker,
      AutomaticActions actions,
      Executor executor) {
    this.self = self;
    this.policy = new QuotaCompactionPolicy(quotaBytes);
    this.store = store;
    this.cluster = cluster;
    this.proposalTracker = proposalTracker;
    this.actions = actions;
    this.executor = executor;
  }

  /// Retries after a failure, and notices writes that other members have accepted. Called about
  /// once per second.
  public void tick() {
    state.compareAndSet(State.BACKING_OFF, State.IDLE);
    maybeCompact();
  }

  /// Starts a compaction if one is due. Never blocks, and is cheap enough to call for every write.
  public void maybeCompact() {
    if (bytesToFree(store.sizeBytes(), store.historyBytes()) > 0
        && !cluster.get().isLearner(self)
        && !cluster.get().isStandby()
        && !cluster.get().alarms().isActive(AlarmType.CORRUPT)
        && state.compareAndSet(State.IDLE, State.COMPACTING)) {
      try {
        executor.execute(
            () -> findRevision().ifPresentOrElse(this::propose, () -> state.set(State.IDLE)));
      } catch (RejectedExecutionException e) {
        state.set(State.BACKING_OFF); // the member is shutting down
      }
    }
  }

  private long bytesToFree(long sizeBytes, long historyBytes) {
    return cluster.get().alarms().isActive(self, AlarmType.NOSPACE)
        ? policy.bytesToFreeDuringAlarm(sizeBytes, historyBytes)
        : policy.bytesToFree(sizeBytes, historyBytes);
  }

  /// Decides again on a pinned state, because another compaction may have been applied since.
  private OptionalLong findRevision() {
    try (ReadTxn txn = store.read()) {
      long bytes = bytesToFree(txn.sizeBytes(), txn.historyBytes());
      return bytes > 0 ? OptionalLong.of(txn.revisionThatFrees(bytes)) : OptionalLong.empty();
    } catch (RevisionOutOfRangeException e) {
      return OptionalLong.empty();
    }
  }

  private void propose(long revision) {
    CompactionRequest compaction = CompactionRequest.newBuilder().setRevision(revision).build();
    var unused =
        proposalTracker
            .propose("compact near the quota", LogCommand.newBuilder().setCompaction(compaction))
            .whenComplete(
                (result, failure) -> {
                  // It is rejected if another compaction, or a CORRUPT alarm, came first.
                  if (result instanceof ApplyResult.Applied) {
                    actions.record(
                        AutomaticActions.Kind.QUOTA_COMPACTION,
                        "compacted the history up to revision "
                            + revision
                            + " to stay within its quota");
                  }
                  state.set(failure == null ? State.IDLE : State.BACKING_OFF);
                });
  }
}
