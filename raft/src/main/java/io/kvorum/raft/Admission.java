package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.RaftMessage.ForwardedProposalRefused;
import io.kvorum.raft.RaftMessage.ForwardedTransfer;
import io.kvorum.raft.RaftMessage.FromLeader;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.ReadIndexRefused;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.quorum.VoteTally.Answer;

/// What a member does with a message because of the message's term, before it looks at the content
/// (raft-T1, raft-T2, raft-E7, raft-M9).
enum Admission {
  /// Drop the message.
  IGNORE,
  /// The sender leads an older term and must learn that a newer one has begun.
  ANSWER_OUTDATED,
  /// The sender asks about an older term; the refusal tells it our term.
  REFUSE_PRE_VOTE,
  /// The proposal is for the leader of an older term; tell the sender that it is in no log.
  REFUSE_PROPOSAL,
  /// The pre-vote reply is outdated, but the commit index that it carries is valid in any term.
  LEARN_COMMIT,
  /// The message comes from a later term; enter that term first, then process the message.
  ENTER_TERM,
  ACCEPT;

  /// @param isLeaderAlive whether this member leads, or heard from its leader within the election
  ///   timeout, and must therefore not let a campaign disturb the group
  static Admission of(long term, Envelope envelope, boolean isLeaderAlive) {
    RaftMessage message = envelope.message();
    if (envelope.term() < term) {
      return switch (message) {
        case FromLeader fromLeader -> ANSWER_OUTDATED;
        case PreVoteRequest request -> REFUSE_PRE_VOTE;
        case ForwardedProposal proposal -> REFUSE_PROPOSAL;
        case ForwardedProposalRefused refused -> ACCEPT; // true in any term
        case PreVoteReply reply -> LEARN_COMMIT;
        case VoteRequest request -> IGNORE;
        case VoteReply reply -> IGNORE;
        case AppendReply reply -> IGNORE;
        case HeartbeatReply reply -> IGNORE;
        case TimeoutNow timeoutNow -> IGNORE;
        case ForwardedTransfer transfer -> IGNORE;
        case ReadIndexRequest request -> IGNORE;
        case ReadIndexReply reply -> IGNORE;
        case ReadIndexRefused refused -> IGNORE;
      };
    }
    if (envelope.term() == term) {
      return ACCEPT;
    }
    return switch (message) {
      case PreVoteRequest request -> isLeaderAlive ? IGNORE : ACCEPT;
      case VoteRequest(var last, var committed, var cause) ->
          isLeaderAlive && cause == Cause.TIMEOUT ? IGNORE : ENTER_TERM;
      case PreVoteReply(var answer, var committed) ->
          answer == Answer.GRANTED ? ACCEPT : ENTER_TERM;
      case FromLeader fromLeader -> ENTER_TERM;
      case AppendReply reply -> ENTER_TERM;
      case HeartbeatReply reply -> ENTER_TERM;
      case VoteReply reply -> ENTER_TERM;
      case TimeoutNow timeoutNow -> ENTER_TERM;
      case ForwardedTransfer transfer -> ENTER_TERM;
      case ForwardedProposal proposal -> ENTER_TERM;
      case ForwardedProposalRefused refused -> ENTER_TERM;
      case ReadIndexRequest request -> ENTER_TERM;
      case ReadIndexReply reply -> ENTER_TERM;
      case ReadIndexRefused refused -> ENTER_TERM;
    };
  }
}
