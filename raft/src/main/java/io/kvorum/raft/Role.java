package io.kvorum.raft;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally;
import java.util.Optional;

/// This member's role in the current term. Role-specific state is discarded on every transition.
///
/// ```
///             timeout              pre-vote won             vote won
///  Follower ───────────▶ PreCandidate ──────────▶ Candidate ─────────▶ Leader
///     ▲                     │ lost                   │ lost               │
///     └─────────────────────┴────────────────────────┴────────────────────┘
///        higher term, leader discovered, or (Leader) quorum lost or removed
/// ```
sealed interface Role permits Leader, Role.NonLeader {
  RoleKind kind();

  /// The leader of the current term, if known.
  Optional<MemberId> leader();

  /// A non-leader role, which campaigns when its election timer expires.
  sealed interface NonLeader extends Role {
    ElectionTimer timer();
  }

  /// Follows the current leader, or waits for one to be elected.
  final class Follower implements NonLeader {
    private final Optional<MemberId> leader;
    private final ElectionTimer timer;
    private final ForwardedReads forwardedReads = new ForwardedReads();

    Follower(Optional<MemberId> leader, ElectionTimer timer) {
      this.leader = leader;
      this.timer = timer;
    }

    ForwardedReads forwardedReads() {
      return forwardedReads;
    }

    @Override
    public RoleKind kind() {
      return RoleKind.FOLLOWER;
    }

    @Override
    public Optional<MemberId> leader() {
      return leader;
    }

    @Override
    public ElectionTimer timer() {
      return timer;
    }
  }

  /// Checks whether it could win an election, without changing its term or vote (raft-E3).
  record PreCandidate(VoteTally tally, ElectionTimer timer) implements NonLeader {
    @Override
    public RoleKind kind() {
      return RoleKind.PRE_CANDIDATE;
    }

    @Override
    public Optional<MemberId> leader() {
      return Optional.empty();
    }
  }

  /// Requests votes for the current term (raft-E4).
  record Candidate(VoteTally tally, ElectionTimer timer) implements NonLeader {
    @Override
    public RoleKind kind() {
      return RoleKind.CANDIDATE;
    }

    @Override
    public Optional<MemberId> leader() {
      return Optional.empty();
    }
  }
}
