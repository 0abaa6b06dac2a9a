package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.List;

/// Everything that can happen to a member. The shell chooses the tokens. They identify a proposal
/// or read in its verdict and never repeat within a boot.
public sealed interface Input {
  /// One period of the logical clock has passed.
  record Tick() implements Input {}

  record Received(Envelope envelope) implements Input {}

  /// Proposes a command. Only a refusal is reported. The shell recognises an accepted proposal by
  /// its payload once it is committed; until then its outcome is unknown (raft-B4).
  record Propose(long token, ByteString payload) implements Input {}

  /// Proposes a membership change; `payload` is the change in the form that the log stores.
  record ProposeChange(long token, ConfigChange change, ByteString payload) implements Input {}

  /// Asks which index must be applied before a linearizable read that starts now may run.
  record ReadIndex(long token) implements Input {}

  /// All storage commands up to `sequence` are durable.
  record Persisted(long sequence) implements Input {}

  /// The state machine has applied every entry up to `index`.
  record Applied(long index) implements Input {}

  /// The configuration entry at `index` has been applied and `configuration` is in force. It is the
  /// old configuration if the change had no effect. This input comes before [Applied] reaches
  /// `index` (raft-M2).
  record ConfigurationApplied(long index, Configuration configuration) implements Input {}

  /// The files of the state machine durably contain every entry up to `index`. The log may drop its
  /// prefix up to there, except for the tail that it keeps for slow followers (raft-S10).
  record StateDurable(long index) implements Input {}

  /// A write to the state store is blocked, so nothing is applied until [StateStoreResumed]. A
  /// command that merely takes long to compute does not count (raft-H1).
  record StateStoreBlocked() implements Input {}

  record StateStoreResumed() implements Input {}

  /// Asks to transfer the leadership to `target`. An impossible transfer is refused. Otherwise a
  /// change of the role shows that the transfer succeeded; if none comes within an election
  /// timeout, it has failed (raft-L4).
  record TransferLeadership(long token, MemberId target) implements Input {}

  /// Answers `Ready.snapshotsWanted`: a snapshot exists and can be streamed to `peer`.
  record SnapshotReady(MemberId peer, long term, SnapshotMarker marker) implements Input {}

  /// The stream of the snapshot at `index` to `peer` has ended.
  record SnapshotSent(MemberId peer, long index, Delivery delivery) implements Input {
    /// How the stream ended.
    public enum Delivery {
      DELIVERED,
      FAILED
    }
  }

  /// The connection to a peer broke; messages sent to it may be lost.
  record PeerUnreachable(MemberId peer) implements Input {}

  /// The process of a peer seems to have ended: its connection broke and its address refuses new
  /// ones. If this is wrong, the only cost is a round of pre-votes.
  record PeerGone(MemberId peer) implements Input {}

  /// This member and a peer can exchange messages.
  record PeerReached(MemberId peer) implements Input {}

  /// A log read has finished. `entries` is empty if the log has dropped them in the meantime.
  record LogReadDone(Ready.LogRead read, List<Entry> entries) implements Input {
    public LogReadDone {
      entries = List.copyOf(entries);
    }
  }

  /// The member shuts down: a leader steps down, and reads are aborted. After this only [Persisted]
  /// may follow.
  record Stop() implements Input {}
}
