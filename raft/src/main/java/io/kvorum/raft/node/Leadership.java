package io.kvorum.raft.node;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.MemberId;
import java.util.Map;

/// What only a leader can do, asked of a member that leads as far as it knows. Any thread; nothing
/// here waits.
public interface Leadership {
  /// What the member was a moment ago.
  RaftStatus status();

  /// Up to where the other members hold this leader's log, as of the last tick; empty on a member
  /// that does not lead.
  Map<MemberId, Long> matchedIndexes();

  /// Whether `member` has reported a stalled disk to this leader, as of the last tick (raft-H5).
  boolean isDiskStalled(MemberId member);

  /// Proposes a membership change; `payload` is its encoding for the entry. A refusal under `token`
  /// means that it is in no log.
  ///
  /// @return false if too much waits already: the change is in no log
  boolean proposeChange(long token, ConfigChange change, ByteString payload);

  /// Asks for `target` to lead. A refusal under `token` follows if it cannot; the status shows the
  /// success, and its absence for an election timeout the failure (raft-L4).
  ///
  /// @return false if too much waits already
  boolean transferLeadership(long token, MemberId target);
}
