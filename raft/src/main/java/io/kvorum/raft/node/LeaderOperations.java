package io.kvorum.raft.node;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.MemberId;
import java.util.Map;

/// Leader-only operations, for use on a member that believes it is the leader. All methods are
/// thread-safe and non-blocking.
public interface LeaderOperations {
  /// The most recently published status.
  RaftStatus status();

  /// The match index of each follower; empty unless this member is the leader. It is current while
  /// there is a learner, and otherwise as of the last tick.
  Map<MemberId, Long> matchIndexes();

  /// Whether `member` has reported a stalled disk to this leader, as of the last tick (raft-H5).
  boolean isDiskStalled(MemberId member);

  /// Proposes a membership change; `payload` is its log encoding. A rejection for `token` means
  /// that the change was not appended to any log.
  ///
  /// @return false if the inbox is full, in which case the change was not proposed
  boolean proposeConfigChange(long token, ConfigChange change, ByteString payload);

  /// Requests a leadership transfer to `target`. An invalid request results in a rejection for
  /// `token`. Otherwise, success is reflected in the status; if the status does not change within
  /// an election timeout, the transfer has failed (raft-L4).
  ///
  /// @return false if the inbox is full
  boolean transferLeadership(long token, MemberId target);
}
