package io.kvorum.raft.simulation;

import io.kvorum.raft.CoreProbe;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input;
import io.kvorum.raft.PeerProgress;
import io.kvorum.raft.Persist;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.Ready.RoleChange;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.Quorum;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Detects which [CoveragePoint] values a step has hit, based on externally visible behavior.
final class CoverageDetector {
  private final World world;
  private final Map<Long, Configuration> lastConfigurations = new HashMap<>();
  private final Map<Long, EntryId> previousOffers = new HashMap<>();
  private final Map<Long, Transfer> transfers = new HashMap<>();
  private final Set<Round> lostRounds = new HashSet<>();
  private boolean isReadConfirmed;

  /// A requested leadership transfer that has not finished yet.
  private static final class Transfer {
    final MemberId target;
    final long term;
    int ticks;

    Transfer(MemberId target, long term) {
      this.target = target;
      this.term = term;
    }
  }

  /// A leadership confirmation request from a leader to one member.
  private record Round(MemberId leader, MemberId peer, long term, long number) {}

  CoverageDetector(World world) {
    this.world = world;
  }

  private void hit(CoveragePoint point) {
    world.coverage().hit(point);
  }

  void onRecovered(Host host, RecoveredLog recovered) {
    long stored = host.durable.commitIndex();
    if (host.flushed.appliedIndex() > stored) {
      hit(CoveragePoint.RESTARTED_BEYOND_STORED_COMMIT);
    } else if (recovered.hardState().commitIndex() > stored) {
      hit(CoveragePoint.RESTARTED_WITH_COMMIT_FLOOR);
    }
  }

  void onIssued(MemberProcess process, Persist command) {
    if (command.entries().isEmpty()) {
      return;
    }
    long first = command.entries().getFirst().index();
    LogImage issued = process.issued;
    if (first > issued.lastIndex() || !issued.covers(first)) {
      return;
    }
    hit(CoveragePoint.CONFLICT_TRUNCATED);
    if (issued.termAt(first) != issued.last().term()) {
      hit(CoveragePoint.CONFLICT_TRUNCATED_TWO_TERMS);
    }
    if (process.host.durable.lastIndex() < issued.lastIndex()) {
      hit(CoveragePoint.OVERWRITTEN_WHILE_WRITING);
    }
  }

  private boolean isStoredByQuorum(MemberProcess process, EntryId id) {
    return Quorum.of(process.configuration())
        .hasQuorum(member -> {
          LogImage durable = world.host(member).durable;
          return durable.covers(id.index()) && durable.termAt(id.index()) == id.term();
        });
  }

  void onSent(MemberProcess process, Envelope envelope) {
    switch (envelope.message()) {
      case RaftMessage.VoteReply(var response, _) -> {
        if (response == Response.GRANTED && !process.configuration().isVoter(process.id())) {
          hit(CoveragePoint.LEARNER_VOTED);
        }
      }
      case RaftMessage.AppendReply.Conflict(var rejected, var probeAt) -> {
        if (probeAt.index() < rejected - 1) {
          hit(CoveragePoint.FOLLOWER_HINT_USED);
        }
      }
      case RaftMessage.AppendEntries(var previous, var entries, _) -> {
        PeerProgress known = process.core.progress().get(envelope.to());
        if (entries.isEmpty()
            && known != null
            && known.mode() == PeerProgress.Mode.REPLICATE
            && known.isPaused()
            && previous.index() > known.matchIndex()) {
          hit(CoveragePoint.FULL_WINDOW_PROBED);
        }
      }
      case RaftMessage.Heartbeat _,
          RaftMessage.SnapshotOffer _,
          RaftMessage.AppendReply.Matched _,
          RaftMessage.AppendReply.StaleTerm _,
          RaftMessage.HeartbeatReply _,
          RaftMessage.PreVoteRequest _,
          RaftMessage.PreVoteReply _,
          RaftMessage.VoteRequest _,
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
  }

  void onRoleChanged(MemberProcess process, RoleChange now, Input input) {
    RoleChange before = process.observedState.role;
    boolean isSameTerm = now.term() == before.term();
    switch (now.role()) {
      case LEADER -> {
        hit(CoveragePoint.ELECTION_WON);
        onNewLeader(process, now);
      }
      case CANDIDATE -> {
        if (before.role() == RoleKind.CANDIDATE && !isSameTerm) {
          hit(CoveragePoint.ELECTION_SPLIT);
        }
      }
      case FOLLOWER -> {
        if (before.role() == RoleKind.CANDIDATE && isSameTerm && now.leader().isEmpty()) {
          hit(CoveragePoint.ELECTION_LOST);
        }
        if ((before.role() == RoleKind.CANDIDATE || before.role() == RoleKind.PRE_CANDIDATE)
            && now.leader().isPresent()) {
          hit(CoveragePoint.CANDIDATE_BECAME_FOLLOWER);
        }
        if (before.role() == RoleKind.LEADER) {
          onSteppedDown(isSameTerm, input);
        }
      }
      case PRE_CANDIDATE -> {
        if (before.role() == RoleKind.CANDIDATE) {
          hit(CoveragePoint.ELECTION_SPLIT);
        }
      }
    }
  }

  private void onNewLeader(MemberProcess process, RoleChange now) {
    for (MemberProcess other : world.running()) {
      if (!other.equals(process) && other.observedState.role.role() == RoleKind.LEADER) {
        hit(CoveragePoint.TWO_LEADERS_ALIVE);
      }
    }
    if (process.configuration().isJoint()) {
      hit(CoveragePoint.LEADER_CHANGED_IN_JOINT);
    }
    if (process.transferTerm == now.term()) {
      hit(CoveragePoint.TRANSFER_COMPLETED);
    }
  }

  private void onSteppedDown(boolean isSameTerm, Input input) {
    if (isSameTerm && input instanceof Input.Tick) {
      hit(CoveragePoint.STEPPED_DOWN_WITHOUT_QUORUM);
    }
    if (isSameTerm && input instanceof Input.ConfigurationApplied) {
      hit(CoveragePoint.LEADER_REMOVED_ITSELF);
    }
    if (input instanceof Input.Received(var envelope)
        && envelope.message() instanceof RaftMessage.AppendReply.StaleTerm) {
      hit(CoveragePoint.STALE_LEADER_STEPPED_DOWN);
    }
  }

  void onStepped(MemberProcess process, Input input) {
    long commit = process.core.commitIndex();
    if (process.core.currentRole().role() == RoleKind.LEADER
        && commit > process.observedState.commitIndex) {
      LogImage durable = process.host.durable;
      if (commit > durable.lastIndex()) {
        hit(CoveragePoint.COMMITTED_BEFORE_OWN_SYNC);
      }
      long next = process.observedState.commitIndex + 1;
      if (durable.covers(next) && durable.termAt(next) < process.core.currentRole().term()) {
        hit(CoveragePoint.EARLIER_TERM_COMMITTED);
      }
    }
    if (process.core.currentRole().role() == RoleKind.LEADER
        && commit + 1 < process.observedState.leadershipStartIndex) {
      detectUncommittedEarlierTerm(process, commit + 1);
    }
    if (process.observedState.lastDelivered < Math.min(commit, process.host.durable.lastIndex())
        && process.issued.baseIndex() <= process.state().appliedIndex()) {
      hit(CoveragePoint.APPLY_THROTTLED);
    }
    trackTransfer(process, input);
    if (input instanceof Input.Received(var envelope)) {
      onReceived(process, envelope);
      isReadConfirmed = false;
    } else if (input instanceof Input.ReadIndex
        && process.observedState.role.role() == RoleKind.LEADER
        && process.observedState.commitIndex < process.observedState.leadershipStartIndex) {
      hit(CoveragePoint.READ_BEFORE_OWN_COMMIT);
    }
  }

  /// A majority has an entry from an earlier term that is not yet committed (Raft figure 8).
  private void detectUncommittedEarlierTerm(MemberProcess process, long index) {
    if (process.issued.covers(index)
        && isStoredByQuorum(process, new EntryId(process.issued.termAt(index), index))) {
      hit(CoveragePoint.EARLIER_TERM_ON_MAJORITY);
    }
  }

  /// A message was lost.
  void onMessageLost(Envelope envelope) {
    switch (envelope.message()) {
      case RaftMessage.Heartbeat(_, var round) ->
          lostRounds.add(new Round(envelope.from(), envelope.to(), envelope.term(), round));
      case RaftMessage.HeartbeatReply(var round, _) ->
          lostRounds.add(new Round(envelope.to(), envelope.from(), envelope.term(), round));
      case RaftMessage.ForwardedProposal _, RaftMessage.ReadIndexRequest _ ->
          hit(CoveragePoint.FORWARDED_MESSAGE_LOST);
      case RaftMessage.AppendEntries _,
          RaftMessage.SnapshotOffer _,
          RaftMessage.AppendReply _,
          RaftMessage.PreVoteRequest _,
          RaftMessage.PreVoteReply _,
          RaftMessage.VoteRequest _,
          RaftMessage.VoteReply _,
          RaftMessage.TimeoutNow _,
          RaftMessage.ForwardedTransfer _,
          RaftMessage.ForwardedProposalRejected _,
          RaftMessage.ReadIndexReply _,
          RaftMessage.ReadIndexRejected _,
          RaftMessage.UnconfirmedReadIndex _,
          RaftMessage.TermProbe _,
          RaftMessage.TermProbeReply _ -> {}
    }
  }

  /// A leader has confirmed a read in the current step.
  void onReadConfirmed() {
    isReadConfirmed = true;
  }

  /// Tracks a transfer from the request until the leader abandons it.
  private void trackTransfer(MemberProcess process, Input input) {
    long id = process.id().value();
    RoleChange role = process.core.currentRole();
    Transfer pending = transfers.get(id);
    if (role.role() != RoleKind.LEADER || (pending != null && pending.term != role.term())) {
      transfers.remove(id);
      return;
    }
    if (input instanceof Input.TransferLeadership(_, var target)) {
      onTransferRequested(process, target);
    } else if (input instanceof Input.Received(var envelope)
        && envelope.message() instanceof RaftMessage.ForwardedTransfer(var target)
        && envelope.term() == role.term()) {
      onTransferRequested(process, target);
    } else if (pending != null && input instanceof Input.Tick) {
      if (++pending.ticks >= world.profile().options().election().timeoutTicks()) {
        hit(CoveragePoint.TRANSFER_TIMED_OUT);
        transfers.remove(id);
      }
    } else if (pending != null
        && input instanceof Input.ConfigurationApplied
        && !process.configuration().isVoter(pending.target)) {
      hit(CoveragePoint.TRANSFER_TARGET_REMOVED);
      transfers.remove(id);
    }
  }

  private void onTransferRequested(MemberProcess leader, MemberId target) {
    Transfer pending = transfers.get(leader.id().value());
    boolean isPossible = !target.equals(leader.id()) && leader.configuration().isVoter(target);
    if (isPossible && (pending == null || !pending.target.equals(target))) {
      transfers.put(leader.id().value(), new Transfer(target, leader.core.currentRole().term()));
    }
  }

  private void onReceived(MemberProcess process, Envelope envelope) {
    RoleChange role = process.core.currentRole();
    switch (envelope.message()) {
      case RaftMessage.VoteRequest(_, _, var cause) -> {
        if (envelope.term() > role.term() && cause == Cause.TIMEOUT) {
          hit(CoveragePoint.CAMPAIGN_IGNORED_FOR_LIVE_LEADER);
        }
        learned(process);
      }
      case RaftMessage.PreVoteRequest(var last, _) -> {
        if (CoreProbe.isInLeaderLease(process.core)) {
          hit(CoveragePoint.PRE_VOTE_IGNORED_FOR_LIVE_LEADER);
        } else if (last.compareTo(CoreProbe.lastEntryId(process.core)) < 0) {
          hit(CoveragePoint.PRE_VOTE_REJECTED_FOR_STALE_LOG);
        }
        learned(process);
      }
      case RaftMessage.PreVoteReply _, RaftMessage.VoteReply _ -> {
        if (role.role() != RoleKind.LEADER) {
          learned(process);
        }
      }
      case RaftMessage.TimeoutNow _ -> {
        if (role.role() == RoleKind.CANDIDATE) {
          process.transferTerm = role.term();
        } else {
          hit(CoveragePoint.STALE_TIMEOUT_NOW);
        }
      }
      case RaftMessage.AppendEntries(var previous, var entries, _) -> {
        if (!entries.isEmpty()
            && previous.index() + entries.size() < process.issued.lastIndex()
            && envelope.term() == role.term()) {
          hit(CoveragePoint.DUPLICATE_APPEND);
        }
        if (CoreProbe.isInstalling(process.core)) {
          hit(CoveragePoint.APPEND_WHILE_INSTALLING);
        }
      }
      case RaftMessage.SnapshotOffer(var offered) -> onSnapshotOffered(process, offered.id());
      case RaftMessage.AppendReply.Matched(var matchIndex) -> {
        PeerProgress known = process.core.progress().get(envelope.from());
        if (known != null && envelope.term() == role.term() && matchIndex < known.matchIndex()) {
          hit(CoveragePoint.ACK_REORDERED);
        }
      }
      case RaftMessage.AppendReply.Conflict(_, var probeAt) -> {
        LogImage issued = process.issued;
        if (role.role() == RoleKind.LEADER
            && issued.covers(probeAt.index())
            && issued.termAt(probeAt.index()) > probeAt.term()) {
          hit(CoveragePoint.LEADER_HINT_USED);
        }
      }
      case RaftMessage.HeartbeatReply(var round, _) -> {
        Round responded = new Round(process.id(), envelope.from(), envelope.term(), round);
        if (isReadConfirmed && lostRounds.contains(responded)) {
          hit(CoveragePoint.READ_ROUND_REPEATED);
        }
      }
      case RaftMessage.Heartbeat _,
          RaftMessage.AppendReply.StaleTerm _,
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
  }

  private void onSnapshotOffered(MemberProcess process, EntryId snapshot) {
    if (!CoreProbe.isInstalling(process.core) || !CoreProbe.base(process.core).equals(snapshot)) {
      return;
    }
    EntryId before = previousOffers.put(process.id().value(), snapshot);
    if (before != null
        && before.index() < snapshot.index()
        && process.state().appliedIndex() < before.index()) {
      hit(CoveragePoint.SNAPSHOT_SUPERSEDED);
    }
  }

  private void learned(MemberProcess process) {
    if (process.core.commitIndex() > process.observedState.commitIndex) {
      hit(CoveragePoint.COMMIT_LEARNED_FROM_VOTE);
    }
  }

  /// A configuration entry was applied.
  void onReconfigured(MemberProcess process) {
    Configuration now = process.state().configuration();
    Configuration before = lastConfigurations.put(process.id().value(), now);
    if (before == null || before.equals(now)) {
      return;
    }
    if (now.isJoint()) {
      hit(CoveragePoint.JOINT_ENTERED);
    } else if (before.isJoint()) {
      hit(
          before.autoLeave()
              ? CoveragePoint.JOINT_LEFT_AUTOMATICALLY
              : CoveragePoint.JOINT_LEFT_EXPLICITLY);
    }
    if (now.voters().size() == 1 && before.voters().size() == 2) {
      hit(CoveragePoint.SHRUNK_TO_ONE);
    }
  }
}
