package io.kvorum.replica;

import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import java.util.Optional;
import java.util.function.Supplier;

/// What a member believes about its role, as the test sets it. At first it knows no leader.
public final class Statuses implements Supplier<RaftStatus> {
  private final MemberId self;
  private RaftStatus now;

  /// The status of the member `self`.
  public Statuses(MemberId self) {
    this.self = self;
    this.now = status(RoleKind.FOLLOWER, 0, Optional.empty());
  }

  /// The member leads.
  public void lead(long term) {
    now = status(RoleKind.LEADER, term, Optional.of(self));
  }

  /// The member leads, and has applied its log up to `lastIndex`.
  public void leadWithLog(long term, long lastIndex) {
    now =
        new RaftStatus(
            self, RoleKind.LEADER, term, Optional.of(self), lastIndex, lastIndex, lastIndex);
  }

  /// Another member leads.
  public void follow(MemberId leader, long term) {
    now = status(RoleKind.FOLLOWER, term, Optional.of(leader));
  }

  /// Nobody is known to lead.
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
