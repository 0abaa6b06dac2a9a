package io.kvorum.raft;

import io.kvorum.invariant.Invariant;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.Ready.ReadVerdict;
import io.kvorum.raft.Role.Candidate;
import io.kvorum.raft.Role.Electable;
import io.kvorum.raft.Role.Follower;
import io.kvorum.raft.Role.PreCandidate;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteOutcome;
import io.kvorum.raft.quorum.VoteTally;
import io.kvorum.raft.quorum.VoteTally.Answer;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Changes the role of a member after timeouts, votes, messages from a leader, and messages of a
/// later term (Raft §5.2, thesis §9.6; spec/raft.md §1.2).
final class Elections {
  private final MemberState state;
  private final RandomGenerator random;
  private Role role;
  private @Nullable VoteTally reachedSinceStart = new VoteTally(); // null after a change of role

  Elections(MemberState state, RandomGenerator random) {
    this.state = state;
    this.random = random;
    this.role = new Follower(Optional.empty(), newTimer());
  }

  Role role() {
    return role;
  }

  void tick() {
    switch (role) {
      case Leader leader -> {
        if (!leader.tick()) {
          becomeFollower();
        }
      }
      case Electable waiting -> {
        waiting.timer().tick();
        if (state.disk().isStalledOnWrite()) {
          waiting.timer().postpone(); // raft-H4
        } else if (waiting.timer().isDue() && mayCampaign()) {
          campaign();
        }
      }
    }
  }

  /// Whether this member ignores campaigns because its leader is alive (raft-E7).
  boolean isLeaderAlive() {
    return state.options().election().checkQuorum() && hearsLeader();
  }

  /// Whether this member leads or has heard from its leader within the election timeout.
  private boolean hearsLeader() {
    return switch (role) {
      case Leader leader -> true;
      case Electable waiting ->
          waiting.leader().isPresent() && waiting.timer().isWithinElectionTimeout();
    };
  }

  /// Campaigns at once if this member is the only voter.
  void campaignIfAlone() {
    if (role instanceof Follower follower
        && follower.leader().isEmpty()
        && state.configuration().isLoneVoter(state.self())
        && mayCampaign()) {
      campaign();
    }
  }

  /// A new configuration is in force. A leader that is no longer a voter steps down.
  void reconfigured() {
    if (role instanceof Leader leader) {
      leader.reconfigured();
      if (!state.configuration().isVoter(state.self())) {
        leader.leaveOffice();
        becomeFollower();
      }
    }
  }

  /// Steps down because the member shuts down.
  void stop() {
    becomeFollower();
  }

  /// Only a voter may campaign, and only if no snapshot and no committed configuration waits to be
  /// applied (raft-E2).
  private boolean mayCampaign() {
    return state.configuration().isVoter(state.self())
        && !state.commits().isInstalling()
        && !state.log().hasUnappliedConfiguration(state.commits().committed());
  }

  private void campaign() {
    if (state.options().election().preVote()) {
      askForPreVotes();
    } else {
      askForVotes(Cause.TIMEOUT);
    }
  }

  /// The leader transfers its leadership to this member; `leaderLast` was its last entry then
  /// (raft-L5). A member with a stalled disk declines (raft-H5).
  void timeoutNow(MemberId leader, EntryId leaderLast) {
    if (role instanceof Follower follower
        && follower.leader().filter(known -> !known.equals(leader)).isEmpty()
        && leaderLast.equals(state.log().last())
        && !state.disk().isStalled()
        && mayCampaign()) {
      askForVotes(Cause.TRANSFER);
    }
  }

  /// The process of `peer` has ended. If `peer` leads, this member campaigns soon instead of
  /// waiting for the whole timeout (decision 15). It does so only with pre-votes, because without
  /// them a false report could depose a leader that is alive.
  void gone(MemberId peer) {
    if (role instanceof Follower follower
        && follower.leader().filter(peer::equals).isPresent()
        && state.options().election().preVote()) {
      follower.timer().hasten();
    }
  }

  /// This member can exchange messages with `peer`. If it has reached a quorum since its start and
  /// no leader has spoken to it, it campaigns soon instead of waiting for the whole timeout
  /// (decision 15).
  void reached(MemberId peer) {
    if (reachedSinceStart != null
        && role instanceof Follower follower
        && state.options().election().preVote()) {
      reachedSinceStart.record(state.self(), Answer.GRANTED);
      reachedSinceStart.record(peer, Answer.GRANTED);
      if (reachedSinceStart.outcome(state.quorum()) == VoteOutcome.WON) {
        follower.timer().hasten();
      }
    }
  }

  private void askForPreVotes() {
    VoteTally tally = new VoteTally();
    tally.record(state.self(), Answer.GRANTED);
    become(new PreCandidate(tally, newTimer()));
    EntryId last = state.log().last();
    EntryId committed = state.commits().committedId();
    for (MemberId member : state.configuration().members()) {
      if (!member.equals(state.self()) && state.configuration().isVoter(member)) {
        state
            .effects()
            .send(
                new Envelope(
                    state.self(), member, state.term() + 1, new PreVoteRequest(last, committed)));
      }
    }
    countPreVotes(tally);
  }

  /// Starts a real campaign. The vote requests, and this member's own vote, wait until that vote is
  /// durable. Otherwise the member could lead a term, crash, and lead the same term again (raft-D1,
  /// raft-E4).
  private void askForVotes(Cause cause) {
    become(new Candidate(new VoteTally(), newTimer()));
    state.enterTerm(state.term() + 1);
    state.voteFor(state.self());
    EntryId last = state.log().last();
    EntryId committed = state.commits().committedId();
    for (MemberId member : state.configuration().members()) {
      if (member.equals(state.self())) {
        state.sendWhenDurable(member, new VoteReply(Answer.GRANTED, committed));
      } else if (state.configuration().isVoter(member)) {
        state.sendWhenDurable(member, new VoteRequest(last, committed, cause));
      }
    }
  }

  /// Enters a later term, which a message has shown.
  void enterTerm(long term) {
    becomeFollower();
    state.enterTerm(term);
  }

  /// Follows `leader`, which has sent a message as the leader of this term (raft-E9).
  void follow(MemberId leader) {
    if (role instanceof Follower follower && follower.leader().isPresent()) {
      Invariant.check(
          follower.leader().get().equals(leader),
          "term %d has two leaders, %s and %s",
          state.term(),
          follower.leader().get(),
          leader);
      follower.timer().reset();
      return;
    }
    Invariant.check(
        !(role instanceof Leader), "%s and this member both lead term %d", leader, state.term());
    become(new Follower(Optional.of(leader), newTimer()));
  }

  void refusePreVote(MemberId candidate) {
    state.sendWhenDurable(
        candidate, new PreVoteReply(Answer.REFUSED, state.commits().committedId()));
  }

  void preVoteAsked(MemberId candidate, long term, PreVoteRequest request) {
    learnCommit(request.committed());
    if (voteRule().preVote(term, candidate, request.last()).isGranted()) {
      PreVoteReply grant = new PreVoteReply(Answer.GRANTED, state.commits().committedId());
      state.sendWhenDurable(new Envelope(state.self(), candidate, term, grant));
    } else {
      refusePreVote(candidate);
    }
  }

  void preVoteAnswered(MemberId voter, long term, PreVoteReply reply) {
    learnCommit(reply.committed());
    boolean answersThisRound = reply.answer() == Answer.REFUSED || term == state.term() + 1;
    if (role instanceof PreCandidate(var tally, var timer) && answersThisRound) {
      tally.record(voter, reply.answer());
      countPreVotes(tally);
    }
  }

  private void countPreVotes(VoteTally tally) {
    switch (tally.outcome(state.quorum())) {
      case WON -> askForVotes(Cause.TIMEOUT);
      case LOST -> becomeFollower();
      case OPEN -> {}
    }
  }

  void voteAsked(MemberId candidate, VoteRequest request) {
    learnCommit(request.committed());
    boolean isGranted = voteRule().vote(candidate, request.last()).isGranted();
    if (isGranted) {
      state.voteFor(candidate);
      if (role instanceof Electable waiting) {
        waiting.timer().reset();
      }
    }
    state.sendWhenDurable(
        candidate,
        new VoteReply(isGranted ? Answer.GRANTED : Answer.REFUSED, state.commits().committedId()));
  }

  void voteAnswered(MemberId voter, VoteReply reply) {
    learnCommit(reply.committed());
    if (role instanceof Candidate(var tally, var timer)) {
      tally.record(voter, reply.answer());
      switch (tally.outcome(state.quorum())) {
        case WON -> become(new Leader(state));
        case LOST -> becomeFollower();
        case OPEN -> {}
      }
    }
  }

  private VoteRule voteRule() {
    return new VoteRule(state.ballot(), role.leader().isPresent(), state.log().last());
  }

  /// A member that hears from no leader takes over the commit index from election messages, if its
  /// own log contains that entry. This may tell it that it is a voter (raft-M9). Learners take part
  /// although they never campaign; they may still remember a former leader.
  void learnCommit(EntryId committed) {
    if (!hearsLeader()
        && state.log().holds(committed)
        && state.commits().commitTo(committed.index())
        && !(role instanceof Follower)
        && !mayCampaign()) {
      becomeFollower();
    }
  }

  private void becomeFollower() {
    ElectionTimer timer =
        switch (role) {
          case Leader leader -> newTimer();
          case Electable waiting -> waiting.timer().redrawn();
        };
    become(new Follower(Optional.empty(), timer));
  }

  /// Changes the role, after it has aborted the reads that wait for the old role's leader
  /// (raft-RI5).
  private void become(Role next) {
    switch (role) {
      case Leader leader -> leader.resign();
      case Follower follower ->
          follower
              .forwardedReads()
              .forEach(token -> state.effects().decideRead(new ReadVerdict.Aborted(token)));
      case PreCandidate preCandidate -> {}
      case Candidate candidate -> {}
    }
    role = next;
    reachedSinceStart = null;
  }

  private ElectionTimer newTimer() {
    return ElectionTimer.started(state.options().election(), random);
  }
}
