package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally.Answer;
import java.util.List;

/// The messages that members send to each other. The [Envelope] names sender, receiver and term.
public sealed interface RaftMessage {
  /// Sent only by the leader of the envelope's term. A member that accepts it follows the sender.
  sealed interface FromLeader extends RaftMessage {}

  /// Replicates the entries after `previous`; without entries it only announces the commit index.
  record AppendEntries(EntryId previous, List<Entry> entries, long commitIndex)
      implements FromLeader {
    public AppendEntries {
      entries = List.copyOf(entries);
    }
  }

  /// Shows that the leader is alive.
  ///
  /// @param commitIndex never above the receiver's known match index (raft-E11)
  /// @param readRound the newest read round, which a reply confirms (raft-RI2)
  record Heartbeat(long commitIndex, long readRound) implements FromLeader {}

  /// Confirms a read round, and reports the health of the sender's disk.
  ///
  /// @param diskLatencyTicks how long the sender waits for its disk (raft-H1)
  record HeartbeatReply(long readRound, long diskLatencyTicks) implements RaftMessage {}

  /// Tells the receiver to replace its log by a snapshot. The files of the snapshot travel on a
  /// connection of their own; they are complete and durable before the core sees this message
  /// (raft-S3, raft-S4).
  record SnapshotOffer(SnapshotMarker marker) implements FromLeader {}

  /// Tells the receiver to campaign at once, because the leader transfers its leadership to it
  /// (thesis §3.10).
  ///
  /// @param leaderLast the last entry of the leader's log. If the receiver's log ends elsewhere,
  ///   the message comes too early or too late and is ignored (raft-L5)
  record TimeoutNow(EntryId leaderLast) implements RaftMessage {}

  /// The replies to a leader's appends and snapshots.
  sealed interface AppendReply extends RaftMessage {
    /// The sender's log durably equals the leader's up to `matchIndex`.
    record Matched(long matchIndex) implements AppendReply {}

    /// The sender's log does not contain the entry `previous` of an append.
    ///
    /// @param rejectedIndex the index of that entry; it shows whether the rejection is outdated
    ///   (raft-R8)
    /// @param probeAt the sender's last entry that may still match the leader's log (raft-R7)
    record Conflict(long rejectedIndex, EntryId probeAt) implements AppendReply {}

    /// Tells the leader of an older term that the envelope's term has begun (raft-T2).
    record Outdated() implements AppendReply {}
  }

  /// Asks whether the receiver would vote for the sender in the envelope's term.
  ///
  /// @param last the last entry of the candidate's log
  /// @param committed the candidate's commit; a receiver without a leader may take it over
  ///   (raft-M9)
  record PreVoteRequest(EntryId last, EntryId committed) implements RaftMessage {}

  /// A granted reply repeats the requested term; a refusal carries the voter's own term (raft-E3).
  record PreVoteReply(Answer answer, EntryId committed) implements RaftMessage {}

  /// Asks for a vote. It is sent only after the candidate's own vote is durable (raft-D1).
  record VoteRequest(EntryId last, EntryId committed, Cause cause) implements RaftMessage {
    /// Why the candidate campaigns.
    public enum Cause {
      TIMEOUT,
      /// The old leader asked for this campaign, so voters answer although it is alive (raft-E7).
      TRANSFER
    }
  }

  record VoteReply(Answer answer, EntryId committed) implements RaftMessage {}

  /// A proposal that a follower forwards to the leader, at most once (raft-B2).
  ///
  /// @param token the follower's token, which a refusal returns
  record ForwardedProposal(long token, ByteString payload) implements RaftMessage {}

  record ForwardedProposalRefused(long token, ProposalRefusal refusal) implements RaftMessage {}

  /// Asks the leader to transfer its leadership to `target` (raft-L6).
  record ForwardedTransfer(MemberId target) implements RaftMessage {}

  /// Asks the leader which index must be applied before a linearizable read may run (raft-RI6).
  record ReadIndexRequest(long token) implements RaftMessage {}

  record ReadIndexReply(long token, long index) implements RaftMessage {}

  record ReadIndexRefused(long token) implements RaftMessage {}
}
