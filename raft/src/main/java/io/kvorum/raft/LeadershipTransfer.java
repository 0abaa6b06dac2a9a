package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.membership.MemberId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The transfer of the leadership to another voter, on request (thesis §3.10; raft-L1 to raft-L5)
/// or because the leader's disk is stalled (raft-H3).
///
/// While a transfer is pending the leader appends nothing, so that the target can catch up. Once
/// the target's log ends where the leader's does, the leader tells the target to campaign. The
/// transfer is given up after an election timeout.
final class LeadershipTransfer {
  private final MemberState state;
  private final Followers followers;
  // Null unless a transfer is pending, which is rare.
  private @Nullable MemberId target;
  private int elapsedTicks;
  private int backoffTicks;

  LeadershipTransfer(MemberState state, Followers followers) {
    this.state = state;
    this.followers = followers;
  }

  boolean isPending() {
    return target != null;
  }

  /// Starts a transfer to `successor` in place of any other, or returns why it cannot.
  Optional<ProposalRefusal> begin(MemberId successor) {
    if (successor.equals(state.self())
        || !state.configuration().isVoter(successor)
        || followers.isDiskStalled(successor)) {
      return Optional.of(ProposalRefusal.TRANSFER_TARGET);
    }
    if (!successor.equals(target)) {
      target = successor;
      elapsedTicks = 0;
      acknowledged(successor);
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
      beginIfDiskStalled();
    }
  }

  /// The successor must be at least twice as fast, so that the leadership does not bounce between
  /// disks that are all close to the timeout. A failed attempt is followed by a pause of the same
  /// length, in which proposals are accepted again.
  private void beginIfDiskStalled() {
    int timeoutTicks = state.options().election().timeoutTicks();
    long waitTicks = state.disk().waitTicks();
    if (waitTicks >= timeoutTicks) {
      Optional<MemberId> successor =
          followers.healthySuccessor(Math.min(timeoutTicks, waitTicks / 2));
      if (successor.isPresent() && begin(successor.get()).isEmpty()) {
        backoffTicks = 2 * timeoutTicks;
      }
    }
  }

  /// A new configuration is in force, and the target may have lost its vote (raft-L4).
  void reconfigured() {
    if (target != null && !state.configuration().isVoter(target)) {
      target = null;
    }
  }

  /// Tells the target to campaign, if it is `member` and its log has caught up (raft-L3).
  void acknowledged(MemberId member) {
    if (member.equals(target) && followers.matchIndex(member) == state.log().lastIndex()) {
      state.send(member, new TimeoutNow(state.log().last()));
    }
  }
}
