package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.RaftMessage.ForwardedProposalRejected;
import io.kvorum.raft.RaftMessage.ForwardedTransfer;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.LeaderMessage;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.ReadIndexRejected;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.RaftMessage.TermProbe;
import io.kvorum.raft.RaftMessage.TermProbeReply;
import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.RaftMessage.UnconfirmedReadIndex;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.quorum.VoteTally.Response;

/// How to handle a message based on its term, before inspecting its content (raft-T1, raft-T2,
/// raft-E7, raft-M9).
enum TermDecision {
  /// Drop the message.
  IGNORE,
  /// The sender is a stale leader, or follows one; reply so that it learns the newer term.
  REPLY_STALE_TERM,
  /// The pre-vote is for a stale term; the rejection carries our term.
  REJECT_PRE_VOTE,
  /// The pre-vote reply is stale, but its commit index is valid in any term.
  UPDATE_COMMIT,
  /// The message has a higher term; advance to that term, then process it.
  ADVANCE_TERM,
  ACCEPT;

  /// @param isLeaderAlive whether this member is the leader or has heard from it within the
  ///   election timeout, in which case it must ignore disruptive campaigns
  static TermDecision of(long term, Envelope envelope, boolean isLeaderAlive) {
    RaftMessage message = envelope.message();
    if (envelope.term() < term) {
      return switch (message) {
        case LeaderMessage leaderMessage -> REPLY_STALE_TERM;
        case PreVoteRequest request -> REJECT_PRE_VOTE;
        case ForwardedProposal proposal -> REPLY_STALE_TERM;
        // The proposal may have been proposed again since, with the same token (raft-B7).
        case ForwardedProposalRejected rejected -> IGNORE;
        case PreVoteReply reply -> UPDATE_COMMIT;
        case VoteRequest request -> IGNORE;
        case VoteReply reply -> IGNORE;
        case AppendReply reply -> IGNORE;
        case HeartbeatReply reply -> IGNORE;
        case TimeoutNow timeoutNow -> IGNORE;
        case ForwardedTransfer transfer -> IGNORE;
        case ReadIndexRequest request -> IGNORE;
        case ReadIndexReply reply -> IGNORE;
        case ReadIndexRejected rejected -> IGNORE;
        case UnconfirmedReadIndex index -> IGNORE;
        case TermProbe probe -> IGNORE;
        case TermProbeReply reply -> IGNORE;
      };
    }
    if (envelope.term() == term) {
      return ACCEPT;
    }
    return switch (message) {
      case PreVoteRequest request -> isLeaderAlive ? IGNORE : ACCEPT;
      case VoteRequest(var last, var committed, var cause) ->
          isLeaderAlive && cause == Cause.TIMEOUT ? IGNORE : ADVANCE_TERM;
      case PreVoteReply(var response, var committed) ->
          response == Response.GRANTED ? ACCEPT : ADVANCE_TERM;
      case LeaderMessage leaderMessage -> ADVANCE_TERM;
      case AppendReply reply -> ADVANCE_TERM;
      case HeartbeatReply reply -> ADVANCE_TERM;
      case VoteReply reply -> ADVANCE_TERM;
      case TimeoutNow timeoutNow -> ADVANCE_TERM;
      case ForwardedTransfer transfer -> ADVANCE_TERM;
      case ForwardedProposal proposal -> ADVANCE_TERM;
      case ForwardedProposalRejected rejected -> ADVANCE_TERM;
      case ReadIndexRequest request -> ADVANCE_TERM;
      case ReadIndexReply reply -> ADVANCE_TERM;
      case ReadIndexRejected rejected -> ADVANCE_TERM;
      case UnconfirmedReadIndex index -> ADVANCE_TERM;
      case TermProbe probe -> ADVANCE_TERM;
      case TermProbeReply reply -> ADVANCE_TERM;
    };
  }
}
