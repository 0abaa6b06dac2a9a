package io.kvorum.raft;

import io.kvorum.common.Invariant;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.Role.Candidate;
import io.kvorum.raft.Role.Follower;
import io.kvorum.raft.Role.NonLeader;
import io.kvorum.raft.Role.PreCandidate;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteResult;
import io.kvorum.raft.quorum.VoteTally;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Drives role transitions in response to timeouts, votes, leader messages and higher terms (Raft
/// §5.2, thesis §9.6; spec/raft.md §1.2).
final class Elections {
  private final MemberState state;
  private final RandomGenerator random;
  private Role role;
  private EntryId appliedByPeers = EntryId.NONE;
  private @Nullable VoteTally startupConnections = new VoteTally(); // null after a role change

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
      case NonLeader nonLeader -> {
        nonLeader.timer().tick();
        if (state.disk().isStalledOnWrite()) {
          nonLeader.timer().postpone(); // raft-H4
        } else if (nonLeader.timer().isExpired() && canCampaign()) {
          campaign();
        }
      }
    }
  }

  /// Whether this member ignores vote requests because its leader is alive (raft-E7).
  boolean isLeaderAlive() {
    return state.options().election().checkQuorum() && hasRecentLeaderContact();
  }

  /// Whether this member is the leader or has heard from the leader within the election timeout.
  private boolean hasRecentLeaderContact() {
    return switch (role) {
      case Leader leader -> true;
      case NonLeader nonLeader ->
          nonLeader.leader().isPresent() && nonLeader.timer().isWithinElectionTimeout();
    };
  }

  /// Campaigns immediately if this member is the only voter.
  void campaignIfSoleVoter() {
    if (role instanceof Follower follower
        && follower.leader().isEmpty()
        && state.configuration().isSoleVoter(state.self())
        && canCampaign()) {
      campaign();
    }
  }

  /// Handles a newly applied configuration. A leader that is no longer a voter steps down.
  void onConfigurationChanged() {
    if (role instanceof Leader leader) {
      leader.onConfigurationChanged();
      if (!state.configuration().isVoter(state.self())) {
        leader.transferOnRemoval();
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
  private boolean canCampaign() {
    return state.configuration().isVoter(state.self())
        && !state.commits().isInstalling()
        && !state.log().hasUnappliedConfiguration(state.commits().committed());
  }

  private void campaign() {
    if (state.options().election().preVote()) {
      requestPreVotes();
    } else {
      requestVotes(Cause.TIMEOUT);
    }
  }

  /// Handles a leadership transfer to this member (raft-L5). `leaderLastEntry` is the leader's last
  /// entry at the time of the request. The request is ignored if the local disk is stalled
  /// (raft-H5).
  void onTimeoutNow(MemberId leader, EntryId leaderLastEntry) {
    if (role instanceof Follower follower
        && follower.leader().filter(current -> !current.equals(leader)).isEmpty()
        && leaderLastEntry.equals(state.log().last())
        && !state.disk().isStalled()
        && canCampaign()) {
      requestVotes(Cause.TRANSFER);
    }
  }

  /// Handles a report that the process of `peer` has exited. If `peer` is the leader, this member
  /// campaigns early instead of waiting out the election timeout (decision 6). Requires pre-vote;
  /// without it, a false report could depose a healthy leader.
  void onPeerDown(MemberId peer) {
    if (role instanceof Follower follower
        && follower.leader().filter(peer::equals).isPresent()
        && state.options().election().preVote()) {
      follower.timer().expedite();
    }
  }

  /// Handles a new connection to `peer`. A member that has connected to a quorum since startup
  /// without hearing from a leader campaigns early instead of waiting out the election timeout
  /// (decision 6).
  void onPeerConnected(MemberId peer) {
    if (startupConnections != null
        && role instanceof Follower follower
        && state.options().election().preVote()) {
      startupConnections.record(state.self(), Response.GRANTED);
      startupConnections.record(peer, Response.GRANTED);
      if (startupConnections.result(state.quorum()) == VoteResult.WON) {
        follower.timer().expedite();
      }
    }
  }

  void onPeerApplied(EntryId entry) {
    appliedByPeers = entry;
  }

  /// Whether this log lacks an entry that a peer has applied. It could then be elected only by a
  /// voter whose disk has lost that entry (raft-M17).
  private boolean isBehindPeers() {
    return state.log().last().compareTo(appliedByPeers) < 0;
  }

  private VoteResult resultOf(VoteTally tally) {
    VoteResult result = tally.result(state.quorum());
    return result == VoteResult.WON && isBehindPeers() ? VoteResult.LOST : result;
  }

  private void requestPreVotes() {
    VoteTally tally = new VoteTally();
    tally.record(state.self(), Response.GRANTED);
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
  private void requestVotes(Cause cause) {
    become(new Candidate(new VoteTally(), newTimer()));
    state.advanceTerm(state.term() + 1);
    state.voteFor(state.self());
    EntryId last = state.log().last();
    EntryId committed = state.commits().committedId();
    for (MemberId member : state.configuration().members()) {
      if (member.equals(state.self())) {
        state.sendWhenDurable(member, new VoteReply(Response.GRANTED, committed));
      } else if (state.configuration().isVoter(member)) {
        state.sendWhenDurable(member, new VoteRequest(last, committed, cause));
      }
    }
  }

  /// Advances to a higher term seen in a message.
  void advanceTerm(long term) {
    becomeFollower();
    state.advanceTerm(term);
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

  void rejectPreVote(MemberId candidate) {
    state.sendWhenDurable(
        candidate, new PreVoteReply(Response.REJECTED, state.commits().committedId()));
  }

  void onPreVoteRequest(MemberId candidate, long term, PreVoteRequest request) {
    adoptCommitIndex(request.committed());
    if (votePolicy().preVote(term, candidate, request.last()).isGranted()) {
      PreVoteReply grant = new PreVoteReply(Response.GRANTED, state.commits().committedId());
      state.sendWhenDurable(new Envelope(state.self(), candidate, term, grant));
    } else {
      rejectPreVote(candidate);
    }
  }

  void onPreVoteReply(MemberId voter, long term, PreVoteReply reply) {
    adoptCommitIndex(reply.committed());
    boolean isForCurrentRound = reply.response() == Response.REJECTED || term == state.term() + 1;
    if (role instanceof PreCandidate(var tally, var timer) && isForCurrentRound) {
      tally.record(voter, reply.response());
      countPreVotes(tally);
    }
  }

  private void countPreVotes(VoteTally tally) {
    switch (resultOf(tally)) {
      case WON -> requestVotes(Cause.TIMEOUT);
      case LOST -> becomeFollower();
      case PENDING -> {}
    }
  }

  void onVoteRequest(MemberId candidate, VoteRequest request) {
    adoptCommitIndex(request.committed());
    boolean isGranted = votePolicy().vote(candidate, request.last()).isGranted();
    if (isGranted) {
      state.voteFor(candidate);
      if (role instanceof NonLeader nonLeader) {
        nonLeader.timer().reset();
      }
    }
    state.sendWhenDurable(
        candidate,
        new VoteReply(
            isGranted ? Response.GRANTED : Response.REJECTED, state.commits().committedId()));
  }

  void onVoteReply(MemberId voter, VoteReply reply) {
    adoptCommitIndex(reply.committed());
    if (role instanceof Candidate(var tally, var timer)) {
      tally.record(voter, reply.response());
      switch (resultOf(tally)) {
        case WON -> become(new Leader(state));
        case LOST -> becomeFollower();
        case PENDING -> {}
      }
    }
  }

  private VotePolicy votePolicy() {
    return new VotePolicy(
        state.termAndVote(),
        role.leader().isPresent(),
        isBehindPeers() ? appliedByPeers : state.log().last());
  }

  /// Adopts the commit index carried by an election message, provided that this member has no live
  /// leader and its log contains that entry. This is how a member can discover that it has been
  /// promoted to voter (raft-M9). It also applies to learners, which never campaign and so may
  /// still remember a stale leader.
  void adoptCommitIndex(EntryId committed) {
    if (!hasRecentLeaderContact()
        && state.log().contains(committed)
        && state.commits().commitTo(committed.index())
        && !(role instanceof Follower)
        && !canCampaign()) {
      becomeFollower();
    }
  }

  private void becomeFollower() {
    ElectionTimer timer =
        switch (role) {
          case Leader leader -> newTimer();
          case NonLeader nonLeader -> nonLeader.timer().withNewTimeout();
        };
    become(new Follower(Optional.empty(), timer));
  }

  /// Aborts the reads that are pending under the old role, then switches to the new one (raft-RI5).
  private void become(Role next) {
    switch (role) {
      case Leader leader -> leader.stepDown();
      case Follower follower -> follower.forwardedReads().abort(state);
      case PreCandidate preCandidate -> {}
      case Candidate candidate -> {}
    }
    role = next;
    startupConnections = null;
  }

  private ElectionTimer newTimer() {
    return ElectionTimer.start(state.options().election(), random);
  }
}
