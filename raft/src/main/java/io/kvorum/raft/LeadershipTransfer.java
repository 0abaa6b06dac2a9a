package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.membership.MemberId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Transfers leadership to another voter, either on request (thesis §3.10; raft-L1 to raft-L5) or
/// because the leader's disk is stalled (raft-H3).
///
/// The leader stops appending while a transfer is pending so that the target can catch up. Once the
/// target's log matches the leader's, the leader tells it to campaign. The transfer is aborted
/// after one election timeout.
final class LeadershipTransfer {
  private final MemberState state;
  private final Replicator replicator;
  // Null unless a transfer is pending.
  private @Nullable MemberId target;
  private int elapsedTicks;
  private int backoffTicks;

  LeadershipTransfer(MemberState state, Replicator replicator) {
    this.state = state;
    this.replicator = replicator;
  }

  boolean isPending() {
    return target != null;
  }

  /// Starts a transfer to `successor`, superseding any pending transfer, or returns the reason for
  /// rejecting it.
  Optional<ProposalRejection> start(MemberId successor) {
    if (successor.equals(state.self())
        || !state.configuration().isVoter(successor)
        || replicator.isDiskStalled(successor)) {
      return Optional.of(ProposalRejection.INVALID_TRANSFER_TARGET);
    }
    if (!successor.equals(target)) {
      target = successor;
      elapsedTicks = 0;
      maybeSendTimeoutNow(successor);
    }
    return Optional.empty();
  }

  void tick() {
    if (target != null && ++elapsedTicks >= state.options().election().timeoutTicks()) {
      target = null;
    }
    if (backoffTicks > 0) {
      backoffTicks--;
    } else if (target == null) {
      startIfDiskStalled();
    }
  }

  /// The successor's disk must be at least twice as fast, so that leadership does not flap between
  /// disks that are all close to the timeout. After a failed attempt the leader backs off for one
  /// more election timeout, during which it accepts proposals again.
  private void startIfDiskStalled() {
    int timeoutTicks = state.options().election().timeoutTicks();
    long waitTicks = state.disk().waitTicks();
    if (waitTicks >= timeoutTicks) {
      Optional<MemberId> successor =
          replicator.healthySuccessor(Math.min(timeoutTicks, waitTicks / 2));
      if (successor.isPresent() && start(successor.get()).isEmpty()) {
        backoffTicks = 2 * timeoutTicks;
      }
    }
  }

  /// Aborts the transfer if the target is not a voter in the new configuration (raft-L4).
  void onConfigurationChanged() {
    if (target != null && !state.configuration().isVoter(target)) {
      target = null;
    }
  }

  /// Tells `member` to campaign if it is the target and has caught up (raft-L3).
  void maybeSendTimeoutNow(MemberId member) {
    if (member.equals(target) && replicator.matchIndex(member) == state.log().lastIndex()) {
      state.send(member, new TimeoutNow(state.log().last()));
    }
  }
}
