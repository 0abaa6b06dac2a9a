package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.List;

/// A Raft protocol message. The enclosing [Envelope] carries the sender, recipient and term.
public sealed interface RaftMessage {
  /// A message sent only by the leader of the envelope's term. Accepting one makes the recipient a
  /// follower of the sender.
  sealed interface LeaderMessage extends RaftMessage {}

  /// Replicates the entries after `previous`. An empty append only propagates the commit index.
  record AppendEntries(EntryId previous, List<Entry> entries, long commitIndex)
      implements LeaderMessage {
    public AppendEntries {
      entries = List.copyOf(entries);
    }
  }

  /// Signals that the leader is alive.
  ///
  /// @param commitIndex capped at the recipient's match index (raft-E11)
  /// @param readRound the latest read round, to be confirmed by the reply (raft-RI2)
  record Heartbeat(long commitIndex, long readRound) implements LeaderMessage {}

  /// Confirms a read round and reports the sender's disk health.
  ///
  /// @param diskLatencyTicks the sender's current disk latency (raft-H1)
  record HeartbeatReply(long readRound, long diskLatencyTicks) implements RaftMessage {}

  /// Tells the recipient to replace its log with a snapshot. The snapshot files are streamed over a
  /// dedicated connection and are complete and durable before the core sees this message (raft-S3,
  /// raft-S4).
  record SnapshotOffer(SnapshotMetadata metadata) implements LeaderMessage {}

  /// Tells the target of a leadership transfer to campaign immediately (thesis §3.10).
  ///
  /// @param leaderLastEntry the leader's last entry. If it differs from the recipient's, the
  ///   message is premature or stale and is ignored (raft-L5)
  record TimeoutNow(EntryId leaderLastEntry) implements RaftMessage {}

  /// A reply to an append or a snapshot.
  sealed interface AppendReply extends RaftMessage {
    /// The sender's log matches the leader's and is durable up to `matchIndex`.
    record Matched(long matchIndex) implements AppendReply {}

    /// The sender's log does not contain the append's `previous` entry.
    ///
    /// @param rejectedIndex the index of that entry, used to detect stale rejections (raft-R8)
    /// @param hint the sender's last entry that could still match the leader's log (raft-R7)
    record Conflict(long rejectedIndex, EntryId hint) implements AppendReply {}

    /// Notifies a stale leader of the higher term in the envelope (raft-T2).
    record StaleTerm() implements AppendReply {}
  }

  /// Asks whether the recipient would vote for the sender in the envelope's term.
  ///
  /// @param last the last entry in the candidate's log
  /// @param committed the candidate's last committed entry, which a recipient without a leader can
  ///   adopt (raft-M9)
  record PreVoteRequest(EntryId last, EntryId committed) implements RaftMessage {}

  /// A grant carries the requested term; a rejection carries the voter's own term (raft-E3).
  record PreVoteReply(Response response, EntryId committed) implements RaftMessage {}

  /// Requests a vote. Sent only after the candidate's own vote is durable (raft-D1).
  record VoteRequest(EntryId last, EntryId committed, Cause cause) implements RaftMessage {
    /// What triggered the election.
    public enum Cause {
      TIMEOUT,
      /// A leadership transfer. Voters respond even though the current leader is alive (raft-E7).
      TRANSFER
    }
  }

  record VoteReply(Response response, EntryId committed) implements RaftMessage {}

  /// A proposal forwarded from a follower to the leader, at most once (raft-B2).
  ///
  /// @param token the follower's token, echoed in a rejection
  record ForwardedProposal(long token, ByteString payload) implements RaftMessage {}

  record ForwardedProposalRejected(long token, ProposalRejection rejection)
      implements RaftMessage {}

  /// Asks the leader to transfer leadership to `target` (raft-L6).
  record ForwardedTransfer(MemberId target) implements RaftMessage {}

  /// Requests the read index for a linearizable read from the leader (raft-RI6).
  record ReadIndexRequest(long token) implements RaftMessage {}

  record ReadIndexReply(long token, long index) implements RaftMessage {}

  record ReadIndexRejected(long token) implements RaftMessage {}

  /// The leader's immediate reply to a read index request. It is valid once a quorum of
  /// `configuration` is known to have been in this term after the read began (raft-RI10).
  record UnconfirmedReadIndex(long token, long index, Configuration configuration)
      implements RaftMessage {}

  /// Asks whether the recipient is still in the envelope's term, for the read with this token
  /// (raft-RI10).
  record TermProbe(long token) implements RaftMessage {}

  record TermProbeReply(long token) implements RaftMessage {}
}
