package io.kvorum.replica;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import java.util.Optional;
import java.util.function.Supplier;

/// A Raft status controlled by the test. Initially there is no known leader.
public final class FakeRaftStatus implements Supplier<RaftStatus> {
  private final MemberId self;
  private volatile RaftStatus current;

  /// Creates the status of member `self`.
  public FakeRaftStatus(MemberId self) {
    this.self = self;
    this.current = status(RoleKind.FOLLOWER, 0, Optional.empty());
  }

  /// Makes this member the leader.
  public void becomeLeader(long term) {
    current = status(RoleKind.LEADER, term, Optional.of(self));
  }

  /// Makes this member the leader, with its log applied up to `lastIndex`.
  public void becomeLeaderWithLog(long term, long lastIndex) {
    current =
        new RaftStatus(
            self, RoleKind.LEADER, term, Optional.of(self), lastIndex, lastIndex, lastIndex);
  }

  /// Makes another member the leader.
  public void becomeFollower(MemberId leader, long term) {
    current = status(RoleKind.FOLLOWER, term, Optional.of(leader));
  }

  /// Clears the known leader.
  public void clearLeader(long term) {
    current = status(RoleKind.FOLLOWER, term, Optional.empty());
  }

  @Override
  public RaftStatus get() {
    return current;
  }

  private RaftStatus status(RoleKind role, long term, Optional<MemberId> leader) {
    return new RaftStatus(self, role, term, leader, 0, 0, 0);
  }
}
