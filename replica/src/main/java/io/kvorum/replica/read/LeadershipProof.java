package io.kvorum.replica.read;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.read.LinearizableReads.Need;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Proves that this member led at some moment after it was asked to prove it.
///
/// The role alone is no proof. A process that was paused, or a leader that has handed over, still
/// believes that it leads while its successor acts (raft-RI8). Its check-quorum timer does not help
/// either, because both can happen before it runs out.
///
/// So a quorum has to confirm a linearizable read. Any leader can have that done for this member.
/// But if this member leads the same term before and after the read, then it was the one that the
/// quorum has confirmed: a term has one leader, which leads it without a break, and the status of a
/// member changes before the outcome of a read that was confirmed by the next leader is given out.
///
/// Reads that wait at the same time share one round of heartbeats, and so do the proofs. Safe for
/// any thread.
public final class LeadershipProof {
  private final Supplier<RaftStatus> status;
  private final LinearizableReads.Gate reads;

  /// @param status the member's, as last published by its Raft node
  public LeadershipProof(Supplier<RaftStatus> status, LinearizableReads.Gate reads) {
    this.status = status;
    this.reads = reads;
  }

  /// The term that this member leads, as far as it knows.
  public OptionalLong term() {
    RaftStatus now = status.get();
    return now.role() == RoleKind.LEADER ? OptionalLong.of(now.term()) : OptionalLong.empty();
  }

  /// Proves that the member still leads this term. `callback` is told [ReadFailure#LEADER_CHANGED]
  /// if it does not, and otherwise that the read is ready: the thread `apply` then knows what all
  /// entries that were committed before this call do to leases.
  public void prove(long term, Executor loop, LinearizableReads.Callback callback) {
    reads.whenReady(
        loop,
        Need.LEASES,
        new LinearizableReads.Callback() {
          @Override
          public void ready() {
            if (term().equals(OptionalLong.of(term))) {
              callback.ready();
            } else {
              callback.failed(ReadFailure.LEADER_CHANGED);
            }
          }

          @Override
          public void failed(ReadFailure failure) {
            callback.failed(failure);
          }
        });
  }
}
