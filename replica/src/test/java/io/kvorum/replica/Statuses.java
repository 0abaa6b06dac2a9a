package io.kvorum.replica;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import java.util.Optional;
import java.util.function.Supplier;

/// A Raft status controlled by the test. Initially there is no known leader.
public final class Statuses implements Supplier<RaftStatus> {
  private final MemberId self;
  private RaftStatus now;

  /// Creates the status of member `self`.
  public Statuses(MemberId self) {
    this.self = self;
    this.now = status(RoleKind.FOLLOWER, 0, Optional.empty());
  }

  /// Makes this member the leader.
  public void lead(long term) {
    now = status(RoleKind.LEADER, term, Optional.of(self));
  }

  /// Makes this member the leader, with its log applied up to `lastIndex`.
  public void leadWithLog(long term, long lastIndex) {
    now =
        new RaftStatus(
            self, RoleKind.LEADER, term, Optional.of(self), lastIndex, lastIndex, lastIndex);
  }

  /// Makes another member the leader.
  public void follow(MemberId leader, long term) {
    now = status(RoleKind.FOLLOWER, term, Optional.of(leader));
  }

  /// Clears the known leader.
  public void loseLeader(long term) {
    now = status(RoleKind.FOLLOWER, term, Optional.empty());
  }

  @Override
  public RaftStatus get() {
    return now;
  }

  private RaftStatus status(RoleKind role, long term, Optional<MemberId> leader) {
    return new RaftStatus(self, role, term, leader, 0, 0, 0);
  }
}
