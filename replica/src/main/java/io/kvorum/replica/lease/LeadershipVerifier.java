package io.kvorum.replica.lease;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import io.kvorum.replica.read.ReadFailure;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Verifies that this member was the leader at some point after the check was requested.
///
/// The local role is not sufficient. A paused process, or a leader that has transferred leadership,
/// can still consider itself the leader while its successor is active (raft-RI8). CheckQuorum does
/// not help, because both can happen before its timer expires.
///
/// The check therefore performs a linearizable read, which requires a quorum. Any leader could
/// serve that read, but if this member is the leader of the same term before and after it, the
/// quorum confirmed this member: a term has one uninterrupted leader, and a member's status is
/// updated before it delivers a read confirmed by the next leader.
///
/// Concurrent checks and reads share one heartbeat round. Thread-safe.
final class LeadershipVerifier {
  private final Supplier<RaftStatus> status;
  private final LinearizableReads.Barrier reads;

  /// @param status supplies the latest status published by the Raft node
  LeadershipVerifier(Supplier<RaftStatus> status, LinearizableReads.Barrier reads) {
    this.status = status;
    this.reads = reads;
  }

  /// Returns the current term if this member believes that it is the leader.
  OptionalLong term() {
    RaftStatus current = status.get();
    return current.role() == RoleKind.LEADER
        ? OptionalLong.of(current.term())
        : OptionalLong.empty();
  }

  /// Verifies that this member is still the leader of `term`, and fails `callback` with
  /// [ReadFailure#LEADER_CHANGED] if it is not. On success, every entry committed before this call
  /// has been applied or scanned for its effect on leases.
  void verify(long term, Executor eventLoop, LinearizableReads.Callback callback) {
    reads.whenReady(
        eventLoop,
        Requirement.LEASES,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {
            if (term().equals(OptionalLong.of(term))) {
              callback.onReadReady();
            } else {
              callback.onFailure(ReadFailure.LEADER_CHANGED);
            }
          }

          @Override
          public void onFailure(ReadFailure failure) {
            callback.onFailure(failure);
          }
        });
  }
}
