package io.kvorum.raft.simulation;

import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.Ready.RoleChange;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Checks leaders and votes across all restarts (raft-I1, raft-I4, raft-I10, raft-I11, raft-I12,
/// raft-I21).
final class ElectionChecker {
  private record Leadership(MemberId member, int incarnation) {}

  private final CommitChecker commits;
  private final Map<Long, Leadership> leaders = new HashMap<>();
  private final Map<TermAndVote, MemberId> votes = new HashMap<>();

  ElectionChecker(CommitChecker commits) {
    this.commits = commits;
  }

  void onRoleChanged(MemberProcess process, RoleChange now) {
    SimulationFailureException.check(
        now.term() >= process.observedState.role.term(),
        "raft-I10",
        "%s falls from term %d to %d",
        process,
        process.observedState.role.term(),
        now.term());
    if (now.role() == RoleKind.FOLLOWER) {
      return;
    }
    SimulationFailureException.check(
        process.configuration().isVoter(process.id()),
        "raft-I21",
        "%s is %s, but not a voter of %s",
        process,
        now.role(),
        process.configuration());
    if (now.role() != RoleKind.LEADER) {
      SimulationFailureException.check(
          !process.hasUnappliedChange(),
          "raft-I16",
          "%s campaigns, but knows of a change that it has not applied",
          process);
      return;
    }
    Leadership leadership = new Leadership(process.id(), process.incarnation);
    Leadership previous = leaders.putIfAbsent(now.term(), leadership);
    SimulationFailureException.check(
        previous == null || previous.equals(leadership),
        "raft-I1",
        "term %d is led by %s and %s",
        now.term(),
        previous == null ? leadership : previous,
        leadership);
    if (previous == null) {
      commits.requireLeaderCompleteness(process);
    }
  }

  /// raft-I21: a leader that has applied its own removal or demotion no longer leads.
  void onReconfigured(MemberProcess process, RoleChange now) {
    SimulationFailureException.check(
        now.role() != RoleKind.LEADER || process.configuration().isVoter(process.id()),
        "raft-I21",
        "%s still leads, but is not a voter of %s",
        process,
        process.configuration());
  }

  void onSent(MemberProcess process, Envelope envelope) {
    long allowed = process.core.currentRole().term();
    TermAndVote durable = process.host.durable.termAndVote();
    long term = envelope.term();
    switch (envelope.message()) {
      case RaftMessage.VoteRequest _ -> requireVote(process, term, process.id());
      case RaftMessage.VoteReply(var response, _) -> {
        if (response == Response.GRANTED) {
          requireVote(process, term, envelope.to());
        } else {
          requireTerm(process, durable, term);
        }
      }
      case RaftMessage.PreVoteRequest _ -> allowed++;
      case RaftMessage.PreVoteReply(var response, _) -> {
        if (response == Response.GRANTED) {
          allowed = Math.max(allowed, term); // echoes the requested term
        } else {
          requireTerm(process, durable, term);
        }
      }
      case RaftMessage.AppendReply.Matched(var index) when isSettled(process, index) -> {}
      case RaftMessage.AppendReply.Matched _, RaftMessage.AppendReply.Conflict _ ->
          requireTerm(process, durable, term);
      case RaftMessage.LeaderMessage _,
          RaftMessage.HeartbeatReply _,
          RaftMessage.AppendReply.StaleTerm _,
          RaftMessage.TimeoutNow _,
          RaftMessage.ForwardedTransfer _,
          RaftMessage.ForwardedProposal _,
          RaftMessage.ForwardedProposalRejected _,
          RaftMessage.ReadIndexRequest _,
          RaftMessage.ReadIndexReply _,
          RaftMessage.ReadIndexRejected _,
          RaftMessage.UnconfirmedReadIndex _,
          RaftMessage.TermProbe _,
          RaftMessage.TermProbeReply _ -> {}
    }
    SimulationFailureException.check(
        term <= allowed, "raft-I12", "%s in term %d sends %s", process, allowed, envelope);
  }

  /// raft-H8: an acknowledgment needs no durable term if it is for a committed entry on the disk.
  private boolean isSettled(MemberProcess process, long index) {
    LogImage durable = process.host.durable;
    return index <= commits.committedIndex()
        && (index < durable.baseIndex()
            || (durable.covers(index) && durable.hashAt(index) == commits.hashAt(index)));
  }

  private static void requireTerm(MemberProcess process, TermAndVote durable, long term) {
    SimulationFailureException.check(
        durable.term() >= term,
        "raft-I11",
        "%s sends term %d, but durable is %s",
        process,
        term,
        durable);
  }

  private void requireVote(MemberProcess process, long term, MemberId candidate) {
    TermAndVote durable = process.host.durable.termAndVote();
    SimulationFailureException.check(
        durable.term() > term || durable.equals(new TermAndVote(term, Optional.of(candidate))),
        "raft-I11",
        "%s sends a vote for %s in term %d, but durable is %s",
        process,
        candidate,
        term,
        durable);
    MemberId previous =
        votes.putIfAbsent(new TermAndVote(term, Optional.of(process.id())), candidate);
    SimulationFailureException.check(
        previous == null || previous.equals(candidate),
        "raft-I10",
        "%s votes for %s and %s in term %d",
        process,
        previous == null ? candidate : previous,
        candidate,
        term);
  }
}
