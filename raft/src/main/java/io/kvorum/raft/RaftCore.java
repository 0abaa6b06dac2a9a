package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.RaftMessage.ForwardedProposalRejected;
import io.kvorum.raft.RaftMessage.ForwardedTransfer;
import io.kvorum.raft.RaftMessage.Heartbeat;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.LeaderMessage;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.ReadIndexRejected;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.RaftMessage.TermProbe;
import io.kvorum.raft.RaftMessage.TermProbeReply;
import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.RaftMessage.UnconfirmedReadIndex;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/// The Raft protocol for one member, as a deterministic state machine: [#step] processes an input
/// and [#drain] returns the resulting work. The same initial state, inputs and seed always produce
/// the same effects.
///
/// Inputs between two drains are batched: proposals are combined into one storage command and one
/// append per peer (raft-R11), and reads share one confirmation round (raft-RI2).
///
/// A member starts as a follower and campaigns immediately if it is the only voter. Confined to the
/// `peer` thread.
public final class RaftCore {
  private final MemberState state;
  private final Elections elections;
  private final LogCompactor logCompactor;
  private final SnapshotInstaller snapshotInstaller;
  private Ready.RoleChange lastRole;

  /// Creates a core from recovered state.
  ///
  /// @param random used only for election timeouts
  /// @throws RaftRecoveryException if the recovered state is inconsistent
  public RaftCore(
      MemberId self, RaftOptions options, InitialState initialState, RandomGenerator random) {
    this(new MemberState(self, options, initialState, initialState.openLog()), random);
  }

  RaftCore(MemberState state, RandomGenerator random) {
    this.state = state;
    elections = new Elections(state, random);
    logCompactor = new LogCompactor(state);
    snapshotInstaller = new SnapshotInstaller(state);
    lastRole = currentRole();
    elections.campaignIfSoleVoter();
  }

  /// Processes one input.
  public void step(Input input) {
    switch (input) {
      case Input.Tick() -> {
        state.disk().tick();
        elections.tick();
      }
      case Input.Received(var envelope) -> receive(envelope);
      case Input.Propose(var token, var payload) -> propose(token, payload);
      case Input.ProposeConfigChange change -> proposeConfigChange(change);
      case Input.ReadIndex(var token) -> read(token);
      case Input.Persisted(var sequence) -> onPersisted(sequence);
      case Input.Applied(var index) -> onApplied(index);
      case Input.ConfigurationApplied(var index, var configuration) ->
          onConfigurationApplied(index, configuration);
      case Input.StateDurable(var index) -> logCompactor.onStateDurable(index);
      case Input.DiscardLog(var index) -> logCompactor.discard(index);
      case Input.StateStoreBlocked() -> state.disk().onStateStoreBlocked();
      case Input.StateStoreResumed() -> state.disk().onStateStoreResumed();
      case Input.TransferLeadership(var token, var target) ->
          transfer(target).ifPresent(reason -> state.effects().reject(token, reason));
      case Input.SnapshotReady ready -> {
        if (elections.role() instanceof Leader leader && ready.term() == state.term()) {
          leader.onSnapshotReady(ready);
        }
      }
      case Input.SnapshotSent sent -> {
        if (elections.role() instanceof Leader leader) {
          leader.onSnapshotSent(sent);
        }
      }
      case Input.PeerUnreachable(var peer) -> {
        if (elections.role() instanceof Leader leader) {
          leader.onUnreachable(peer);
        }
      }
      case Input.PeerDown(var peer) -> elections.onPeerDown(peer);
      case Input.PeerConnected(var peer) -> elections.onPeerConnected(peer);
      case Input.PeerApplied(var entry) -> elections.onPeerApplied(entry);
      case Input.LogReadCompleted(var read, var entries) -> {
        if (elections.role() instanceof Leader leader && read.term() == state.term()) {
          leader.onLogRead(read, entries);
        }
      }
      case Input.Stop() -> elections.stop();
    }
  }

  /// Returns the work accumulated since the last drain. The result has at most one storage command;
  /// any remaining writes are returned by the next drain.
  public Ready drain() {
    if (elections.role() instanceof Leader leader) {
      leader.sendPending();
    }
    Optional<Persist> persist =
        state.writes().next(state.termAndVote(), state.commits().committed());
    persist.ifPresent(command ->
        state.heldMessages().onWriteIssued(command.sequence(), state.writes().writtenIndex()));
    List<Entry> committed =
        state.commits().nextEntriesToApply(state.maxApplyIndex(), state.writes().durableCommit());
    Ready.RoleChange role = currentRole();
    Optional<Ready.RoleChange> change =
        role.equals(lastRole) ? Optional.empty() : Optional.of(role);
    lastRole = role;
    return state.effects().drain(persist, committed, change);
  }

  /// The current role, term and leader.
  public Ready.RoleChange currentRole() {
    Role role = elections.role();
    return new Ready.RoleChange(role.kind(), state.term(), role.leader());
  }

  public long commitIndex() {
    return state.commits().committed();
  }

  /// The last index that is both committed and durable. The state machine may persist up to there.
  public long durableCommitted() {
    return Math.min(commitIndex(), state.writes().durableIndex());
  }

  public long lastIndex() {
    return state.log().lastIndex();
  }

  public long appliedIndex() {
    return state.commits().applied();
  }

  public long term() {
    return state.term();
  }

  /// The term of the last applied entry, or 0 while a snapshot is being installed.
  public long appliedTerm() {
    return state.commits().isInstalling() ? 0 : state.log().termAt(appliedIndex());
  }

  /// The current disk latency. The disk is considered stalled once this reaches the election
  /// timeout (raft-H1).
  public long diskLatencyTicks() {
    return state.disk().latencyTicks();
  }

  /// Whether an [Input.Applied] could produce work. If not, it can wait for the next input.
  public boolean isWaitingForApplier() {
    CommitTracker commits = state.commits();
    return commits.isInstalling()
        || appliedTerm() < commits.committedId().term()
        || commits.hasUndispatched(state.maxApplyIndex())
        || state.log().hasUnappliedConfiguration(commits.committed());
  }

  /// Whether the current configuration has a learner.
  public boolean hasLearners() {
    return !state.configuration().learners().isEmpty();
  }

  /// The replication progress of every follower; empty unless this member is the leader.
  public NavigableMap<MemberId, PeerProgress> progress() {
    return elections.role() instanceof Leader leader ? leader.progress() : new TreeMap<>();
  }

  MemberState state() {
    return state;
  }

  Role role() {
    return elections.role();
  }

  /// Whether no storage command is in flight or waiting to be drained.
  public boolean isStorageIdle() {
    return state.writes().isIdle(state.termAndVote());
  }

  private void receive(Envelope envelope) {
    if (!envelope.to().equals(state.self())) {
      return;
    }
    switch (TermDecision.of(state.term(), envelope, elections.isLeaderAlive())) {
      case IGNORE -> {}
      case REPLY_STALE_TERM -> state.send(envelope.from(), new AppendReply.StaleTerm());
      case REJECT_PRE_VOTE -> elections.rejectPreVote(envelope.from());
      case UPDATE_COMMIT -> {
        if (envelope.message() instanceof PreVoteReply(var response, var committed)) {
          elections.adoptCommitIndex(committed);
        }
      }
      case ADVANCE_TERM -> {
        elections.advanceTerm(envelope.term());
        accept(envelope.from(), envelope.term(), envelope.message());
      }
      case ACCEPT -> accept(envelope.from(), envelope.term(), envelope.message());
    }
  }

  private void accept(MemberId from, long term, RaftMessage message) {
    switch (message) {
      case LeaderMessage leaderMessage -> onLeaderMessage(from, leaderMessage);
      case AppendReply reply -> {
        if (elections.role() instanceof Leader leader) {
          leader.onAppendReply(from, reply);
        }
      }
      case HeartbeatReply reply -> {
        if (elections.role() instanceof Leader leader) {
          leader.onHeartbeatReply(from, reply);
        }
      }
      case PreVoteRequest request -> elections.onPreVoteRequest(from, term, request);
      case PreVoteReply reply -> elections.onPreVoteReply(from, term, reply);
      case VoteRequest request -> elections.onVoteRequest(from, request);
      case VoteReply reply -> elections.onVoteReply(from, reply);
      case TimeoutNow(var leaderLastEntry) -> elections.onTimeoutNow(from, leaderLastEntry);
      case ForwardedTransfer(var target) -> {
        if (elections.role() instanceof Leader leader) {
          leader.transferTo(target);
        }
      }
      case ForwardedProposal(var token, var payload) ->
          appendProposal(payload)
              .ifPresent(reason -> state.send(from, new ForwardedProposalRejected(token, reason)));
      case ForwardedProposalRejected(var token, var reason) ->
          state.effects().reject(token, reason);
      case ReadIndexRequest(var token) -> {
        if (elections.role() instanceof Leader leader) {
          leader.read(from, token);
        } else {
          state.send(from, new ReadIndexRejected(token));
        }
      }
      case ReadIndexReply(var token, var index) ->
          completeForwardedRead(new ReadIndexResult.Confirmed(token, index));
      case ReadIndexRejected(var token) ->
          completeForwardedRead(new ReadIndexResult.Aborted(token));
      case UnconfirmedReadIndex index -> {
        if (elections.role() instanceof Role.Follower follower) {
          follower.forwardedReads().onUnconfirmedIndex(state, from, index);
        }
      }
      case TermProbe(var token) -> state.send(from, new TermProbeReply(token));
      case TermProbeReply(var token) -> {
        if (elections.role() instanceof Role.Follower follower) {
          follower.forwardedReads().addWitness(state, from, token);
        }
      }
    }
  }

  private void onLeaderMessage(MemberId from, LeaderMessage message) {
    elections.follow(from);
    switch (message) {
      case AppendEntries append -> {
        AppendEntriesHandler.handle(state, append)
            .ifPresent(reply -> state.sendWhenDurable(from, reply));
        if (state.options().appliesAhead() && state.disk().isStalledOnWrite()) {
          // A new leader sends no further entries until it has a reply. This one needs no sync,
          // because no leader can replace those entries (raft-H8).
          state.send(from, new AppendReply.Matched(state.durableApplied()));
        }
      }
      case Heartbeat(var commitIndex, var readRound) -> {
        if (commitIndex > state.log().lastIndex()) { // the leader caps it at the match index
          throw new LogRolledBackException(commitIndex, state.log().lastIndex());
        }
        state.commits().commitTo(commitIndex);
        state.send(from, new HeartbeatReply(readRound, diskLatencyTicks()));
      }
      case SnapshotOffer(var snapshot) ->
          state.sendWhenDurable(from, snapshotInstaller.accept(snapshot));
    }
  }

  private void propose(long token, ByteString payload) {
    if (elections.role() instanceof Role.Follower follower && follower.leader().isPresent()) {
      state.send(follower.leader().get(), new ForwardedProposal(token, payload));
    } else {
      appendProposal(payload).ifPresent(reason -> state.effects().reject(token, reason));
    }
  }

  private Optional<ProposalRejection> appendProposal(ByteString payload) {
    return switch (elections.role()) {
      case Leader leader -> leader.propose(payload);
      case Role.NonLeader nonLeader ->
          Optional.of(
              nonLeader.leader().isPresent()
                  ? ProposalRejection.NOT_LEADER
                  : ProposalRejection.NO_LEADER);
    };
  }

  private void proposeConfigChange(Input.ProposeConfigChange proposal) {
    Optional<ProposalRejection> rejection =
        switch (elections.role()) {
          case Leader leader -> leader.propose(proposal.change(), proposal.payload());
          case Role.NonLeader nonLeader -> Optional.of(ProposalRejection.NOT_LEADER);
        };
    rejection.ifPresent(reason -> state.effects().reject(proposal.token(), reason));
  }

  private Optional<ProposalRejection> transfer(MemberId target) {
    return switch (elections.role()) {
      case Leader leader -> leader.transferTo(target);
      case Role.NonLeader nonLeader -> {
        nonLeader.leader().ifPresent(leader -> state.send(leader, new ForwardedTransfer(target)));
        yield nonLeader.leader().isPresent()
            ? Optional.empty()
            : Optional.of(ProposalRejection.NO_LEADER);
      }
    };
  }

  private void read(long token) {
    if (elections.role() instanceof Leader leader) {
      leader.read(state.self(), token);
    } else if (elections.role() instanceof Role.Follower follower
        && follower.leader().isPresent()) {
      follower.forwardedReads().start(state, follower.leader().get(), token);
    } else {
      state.effects().completeRead(new ReadIndexResult.Aborted(token));
    }
  }

  private void completeForwardedRead(ReadIndexResult result) {
    if (elections.role() instanceof Role.Follower follower) {
      follower.forwardedReads().complete(state, result);
    }
  }

  private void onPersisted(long sequence) {
    state.disk().onLogWriteCompleted();
    state.writes().onCompleted(sequence);
    releaseEntries();
    logCompactor.onPersisted(sequence);
    snapshotInstaller.onPersisted(sequence);
    state.heldMessages().release(sequence, this::release);
    if (elections.role() instanceof Leader leader) {
      leader.advanceCommit();
    }
  }

  /// Sends a message whose storage command has completed. A self-addressed message is this member's
  /// own vote, which can be counted now that it is durable.
  private void release(Envelope envelope) {
    if (envelope.to().equals(state.self())) {
      receive(envelope);
    } else {
      state.effects().send(envelope);
    }
  }

  /// A snapshot's configuration takes effect before the snapshot is installed, so older
  /// configurations applied in the meantime are ignored.
  private void onConfigurationApplied(long index, Configuration configuration) {
    Invariant.check(
        index <= state.commits().committed(),
        "applied configuration at index %d is beyond the commit index %d",
        index,
        state.commits().committed());
    if (!state.commits().isInstalling()) {
      state.setConfiguration(index, configuration);
      elections.onConfigurationChanged();
    }
  }

  private void onApplied(long index) {
    state.commits().applied(index);
    releaseEntries();
    elections.campaignIfSoleVoter();
  }

  /// An entry that is applied but not durable stays in memory, because it has yet to be written.
  private void releaseEntries() {
    long freedBytes = state.commits().release(state.durableApplied());
    state.log().onApplied(state.durableApplied(), state.options().retention());
    if (elections.role() instanceof Leader leader) {
      leader.onApplied(freedBytes);
    }
  }
}
