package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.List;

/// An event processed by [RaftCore]. Tokens are chosen by the caller to correlate a proposal or
/// read with its result, and must be unique within an incarnation.
public sealed interface Input {
  /// Advances the logical clock by one tick.
  record Tick() implements Input {}

  record Received(Envelope envelope) implements Input {}

  /// Proposes a command. Only rejections are reported. The caller recognizes an accepted proposal
  /// by its payload when it commits; until then the outcome is unknown (raft-B4).
  record Propose(long token, ByteString payload) implements Input {}

  /// Proposes a membership change. `payload` is the change as encoded in the log.
  record ProposeConfigChange(long token, ConfigChange change, ByteString payload)
      implements Input {}

  /// Requests the read index, which must be applied before a linearizable read starting now can be
  /// served.
  record ReadIndex(long token) implements Input {}

  /// All storage commands up to `sequence` are durable.
  record Persisted(long sequence) implements Input {}

  /// The state machine has applied every entry up to `index`.
  record Applied(long index) implements Input {}

  /// The configuration entry at `index` has been applied, resulting in `configuration` (unchanged
  /// if the entry had no effect). Must be delivered before [Applied] reaches `index` (raft-M2).
  record ConfigurationApplied(long index, Configuration configuration) implements Input {}

  /// The state machine has durably stored every entry up to `index`. The log can be compacted up to
  /// that index, except for the entries retained for slow followers (raft-S10).
  record StateDurable(long index) implements Input {}

  /// Like [StateDurable], but no entry up to `index` is retained for slow followers (raft-S13).
  record DiscardLog(long index) implements Input {}

  /// A write to the state store is blocked, and nothing will be applied until [StateStoreResumed].
  /// Not reported for a command that is merely slow to execute (raft-H1).
  record StateStoreBlocked() implements Input {}

  record StateStoreResumed() implements Input {}

  /// Requests a leadership transfer to `target`. An invalid request is rejected. Otherwise success
  /// is signaled by a role change, and the transfer has failed if none occurs within an election
  /// timeout (raft-L4).
  record TransferLeadership(long token, MemberId target) implements Input {}

  /// The response to `Ready.snapshotRequests`: a snapshot is ready to be streamed to `peer`.
  record SnapshotReady(MemberId peer, long term, SnapshotMetadata metadata) implements Input {}

  /// Streaming the snapshot at `index` to `peer` has finished.
  record SnapshotSent(MemberId peer, long index, Delivery delivery) implements Input {
    /// The outcome of the stream.
    public enum Delivery {
      DELIVERED,
      FAILED
    }
  }

  /// The connection to a peer failed; messages sent to it may have been lost.
  record PeerUnreachable(MemberId peer) implements Input {}

  /// A peer's process appears to have exited: its connection failed and new connections are
  /// refused. A false positive costs only a round of pre-votes.
  record PeerDown(MemberId peer) implements Input {}

  /// A connection to a peer has been established.
  record PeerConnected(MemberId peer) implements Input {}

  /// A peer has applied `entry`, so no log without it may win an election (raft-M17). Replaces any
  /// earlier report.
  record PeerApplied(EntryId entry) implements Input {}

  /// A log read has completed. `entries` is empty if they were compacted in the meantime.
  record LogReadCompleted(Ready.LogRead read, List<Entry> entries) implements Input {
    public LogReadCompleted {
      entries = List.copyOf(entries);
    }
  }

  /// The member is shutting down: a leader steps down and pending reads are aborted. Only
  /// [Persisted] can follow.
  record Stop() implements Input {}
}
