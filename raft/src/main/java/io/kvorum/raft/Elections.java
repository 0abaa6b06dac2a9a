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

/// Drives role transitions in response to timeouts, votes, leader messages and higher terms (Raft
/// §5.2, thesis §9.6; spec/raft.md §1.2).
final class Elections {
  private final MemberState state;
  private final RandomGenerator random;
  private Role role;
  private @Nullable VoteTally reachedSinceStart = new VoteTally(); // null after a role change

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

  /// Whether this member ignores vote requests because its leader is alive (raft-E7).
  boolean isLeaderAlive() {
    return state.options().election().checkQuorum() && hearsLeader();
  }

  /// Whether this member is the leader or has heard from the leader within the election timeout.
  private boolean hearsLeader() {
    return switch (role) {
      case Leader leader -> true;
      case Electable waiting ->
          waiting.leader().isPresent() && waiting.timer().isWithinElectionTimeout();
    };
  }

  /// Campaigns immediately if this member is the only voter.
  void campaignIfAlone() {
    if (role instanceof Follower follower
        && follower.leader().isEmpty()
        && state.configuration().isLoneVoter(state.self())
        && mayCampaign()) {
      campaign();
    }
  }

  /// Handles a newly applied configuration. A leader that is no longer a voter steps down.
  void reconfigured() {
    if (role instanceof Leader leader) {
      leader.reconfigured();
      if (!state.configuration().isVoter(state.self())) {
        leader.leaveOffice();
        becomeFollower();
      }
    }
  }

  /// Steps down for shutdown.
  void stop() {
    becomeFollower();
  }

  /// Only voters can campaign, and only while no snapshot or committed configuration change is
  /// waiting to be applied (raft-E2).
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

  /// Handles a leadership transfer to this member (raft-L5). `leaderLast` is the leader's last
  /// entry at the time of the request. The request is ignored if the local disk is stalled
  /// (raft-H5).
  void timeoutNow(MemberId leader, EntryId leaderLast) {
    if (role instanceof Follower follower
        && follower.leader().filter(known -> !known.equals(leader)).isEmpty()
        && leaderLast.equals(state.log().last())
        && !state.disk().isStalled()
        && mayCampaign()) {
      askForVotes(Cause.TRANSFER);
    }
  }

  /// Handles a report that the process of `peer` has exited. If `peer` is the leader, this member
  /// campaigns early instead of waiting out the election timeout (decision 15). Requires pre-vote;
  /// without it, a false report could depose a healthy leader.
  void gone(MemberId peer) {
    if (role instanceof Follower follower
        && follower.leader().filter(peer::equals).isPresent()
        && state.options().election().preVote()) {
      follower.timer().hasten();
    }
  }

  /// Handles a new connection to `peer`. A member that has connected to a quorum since startup
  /// without hearing from a leader campaigns early instead of waiting out the election timeout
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

  /// Starts an election. The vote requests and the self-vote are held until the vote is durable.
  /// Otherwise the member could win a term, crash, and win the same term again (raft-D1, raft-E4).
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

  /// Advances to a higher term seen in a message.
  void enterTerm(long term) {
    becomeFollower();
    state.enterTerm(term);
  }

  /// Becomes a follower of `leader` after receiving a leader message for the current term
  /// (raft-E9).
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
        !(role instanceof Leader),
        "%s and this member are both leader in term %d",
        leader,
        state.term());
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

  /// Adopts the commit index carried by an election message, provided that this member has no live
  /// leader and its log contains that entry. This is how a member can discover that it has been
  /// promoted to voter (raft-M9). It also applies to learners, which never campaign and so may
  /// still remember a stale leader.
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
