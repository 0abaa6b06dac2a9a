package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.ReadIndexRejected;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.RaftMessage.UnconfirmedReadIndex;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChanger;
import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// The leader role for a single term: accepts proposals, replicates and commits entries, and
/// confirms reads. Discarded when the member steps down.
final class Leader implements Role {
  private final MemberState state;
  private final Replicator replicator;
  private final ReadIndexQueue reads;
  private final LeadershipTransfer transfer;
  private final long termStartIndex;
  private long pendingConfigurationIndex;
  private long uncommittedBytes;
  private int heartbeatElapsedTicks;
  private int quorumElapsedTicks;

  /// Starts the term by appending a no-op entry, because a leader can commit entries from earlier
  /// terms only by committing one from its own (raft-E10).
  Leader(MemberState state) {
    this.state = state;
    this.replicator = new Replicator(state);
    this.reads = new ReadIndexQueue(state.options().limits().pendingReads());
    this.transfer = new LeadershipTransfer(state, replicator);
    this.pendingConfigurationIndex = state.log().lastIndex();
    this.termStartIndex = state.log().lastIndex() + 1;
    append(EntryKind.NORMAL, ByteString.EMPTY);
  }

  @Override
  public RoleKind kind() {
    return RoleKind.LEADER;
  }

  @Override
  public Optional<MemberId> leader() {
    return Optional.of(state.self());
  }

  NavigableMap<MemberId, PeerProgress> progress() {
    return replicator.view();
  }

  /// Processes one tick. Returns false if the leader must step down because it has not heard from a
  /// quorum (raft-E8).
  boolean tick() {
    var election = state.options().election();
    if (++quorumElapsedTicks >= election.timeoutTicks()) {
      quorumElapsedTicks = 0;
      boolean wasActive = replicator.checkQuorumActive();
      if (election.checkQuorum() && !wasActive) {
        return false;
      }
    }
    if (++heartbeatElapsedTicks >= election.heartbeatTicks()) {
      heartbeatElapsedTicks = 0;
      replicator.broadcastHeartbeat(reads.lastRound());
    }
    replicator.tick();
    transfer.tick();
    maybeLeaveJoint();
    return true;
  }

  /// Appends a command, or returns the reason for rejecting it (raft-B1).
  Optional<ProposalRejection> propose(ByteString payload) {
    Optional<ProposalRejection> rejection = checkProposal(payload);
    if (rejection.isEmpty()) {
      append(EntryKind.NORMAL, payload);
    }
    return rejection;
  }

  /// Appends a membership change, or returns the reason for rejecting it (raft-M3, raft-M4).
  Optional<ProposalRejection> propose(ConfigChange change, ByteString payload) {
    if (pendingConfigurationIndex > state.commits().applied()) {
      return Optional.of(ProposalRejection.CONF_CHANGE_PENDING);
    }
    if (ConfigChanger.apply(state.configuration(), change)
        instanceof ConfigChanger.Outcome.Invalid) {
      return Optional.of(ProposalRejection.INVALID_CONF_CHANGE);
    }
    Optional<ProposalRejection> rejection = checkProposal(payload);
    if (rejection.isEmpty()) {
      appendConfigChange(payload);
    }
    return rejection;
  }

  private Optional<ProposalRejection> checkProposal(ByteString payload) {
    if (transfer.isPending()) {
      return Optional.of(ProposalRejection.TRANSFERRING);
    }
    boolean exceedsLimit =
        !payload.isEmpty()
            && uncommittedBytes > 0
            && uncommittedBytes + payload.size() > state.options().limits().uncommittedBytes();
    return exceedsLimit ? Optional.of(ProposalRejection.UNCOMMITTED_LIMIT) : Optional.empty();
  }

  private void appendConfigChange(ByteString payload) {
    append(EntryKind.CONFIGURATION, payload);
    pendingConfigurationIndex = state.log().lastIndex();
  }

  /// Proposes leaving an `autoLeave` joint configuration once it has been applied (raft-M7). The
  /// entry has an empty payload. This also lets a new leader complete a change started by its
  /// predecessor.
  private void maybeLeaveJoint() {
    if (state.configuration().autoLeave()
        && pendingConfigurationIndex <= state.commits().applied()
        && !transfer.isPending()) {
      appendConfigChange(ByteString.EMPTY);
    }
  }

  private void append(EntryKind kind, ByteString payload) {
    EntryId id = new EntryId(state.term(), state.log().lastIndex() + 1);
    state.log().append(new Entry(id, kind, payload));
    uncommittedBytes += payload.size();
  }

  /// Releases applied bytes from the uncommitted size limit. Clamped at zero because entries from
  /// earlier terms were never counted.
  void onApplied(long freedBytes) {
    uncommittedBytes = Math.max(0, uncommittedBytes - freedBytes);
    maybeLeaveJoint();
  }

  /// Starts a leadership transfer to `target`, or returns the reason for rejecting it.
  Optional<ProposalRejection> transferTo(MemberId target) {
    return transfer.start(target);
  }

  /// Queues a read index request from `origin`, to be completed once a quorum has confirmed
  /// leadership (raft-RI1, raft-RI2). The request itself shows that its sender was still in this
  /// term after the read had begun, which is all that its heartbeat reply would show (raft-RI9). A
  /// follower that needs more confirmations may collect them sooner by itself (raft-RI10).
  void read(MemberId origin, long token) {
    if (hasCommittedInCurrentTerm() && state.isQuorumWith(origin)) {
      confirmRead(new ReadIndexQueue.Read(origin, token, state.commits().committed(), 0));
    } else if (reads.isFull()) {
      abortRead(new ReadIndexQueue.Read(origin, token, 0, 0));
    } else if (hasCommittedInCurrentTerm()) {
      long index = state.commits().committed();
      reads.enqueue(origin, token, index);
      if (!origin.equals(state.self())) {
        state.send(origin, new UnconfirmedReadIndex(token, index, state.configuration()));
      }
    } else {
      reads.park(origin, token);
    }
  }

  private boolean hasCommittedInCurrentTerm() {
    return state.commits().committed() >= termStartIndex;
  }

  void onAppendReply(MemberId from, AppendReply reply) {
    Optional<FollowerProgress> follower = replicator.findProgress(from);
    if (follower.isPresent()) {
      follower.get().markActive();
      if (replicator.onAppendReply(follower.get(), reply)) {
        advanceCommit();
        transfer.maybeSendTimeoutNow(from);
      }
    }
  }

  void onHeartbeatReply(MemberId from, HeartbeatReply reply) {
    Optional<FollowerProgress> follower = replicator.findProgress(from);
    if (follower.isPresent()) {
      follower.get().markActive();
      replicator.onHeartbeatReply(from, follower.get(), reply);
    }
  }

  void onLogRead(Ready.LogRead read, List<Entry> entries) {
    replicator.onLogRead(read, entries);
  }

  void onSnapshotReady(Input.SnapshotReady ready) {
    replicator.onSnapshotReady(ready.peer(), ready.metadata());
  }

  void onSnapshotSent(Input.SnapshotSent sent) {
    replicator
        .findProgress(sent.peer())
        .ifPresent(follower -> follower.onSnapshotSent(sent.index(), sent.delivery()));
  }

  void onUnreachable(MemberId peer) {
    replicator.findProgress(peer).ifPresent(FollowerProgress::onUnreachable);
  }

  /// Commits the entries that are durable on a quorum, provided that the last one is from the
  /// current term (Raft §5.4.2; raft-R9).
  void advanceCommit() {
    long quorumIndex = state.quorum().quorumValue(replicator::matchIndex);
    if (quorumIndex > state.commits().committed()
        && state.log().termAt(quorumIndex) == state.term()) {
      state.commits().commitTo(quorumIndex);
      reads.release(quorumIndex);
    }
  }

  /// Handles a newly applied configuration, whose quorum may allow the commit index to advance
  /// (raft-R10).
  void onConfigurationChanged() {
    replicator.syncMembership();
    advanceCommit();
    transfer.onConfigurationChanged();
  }

  /// Called before stepping down when a configuration change removes the leader from the voters.
  /// Notifies all members that the change is committed and tells the most up-to-date voter to
  /// campaign immediately (raft-M10).
  void transferOnRemoval() {
    replicator.replicate();
    replicator
        .mostUpToDateVoter()
        .ifPresent(successor -> state.send(successor, new TimeoutNow(state.log().last())));
  }

  /// Sends the work batched since the last drain: one read round and one append per peer
  /// (raft-R11).
  void sendPending() {
    if (reads.startRound()) {
      heartbeatElapsedTicks = 0;
      replicator.broadcastHeartbeat(reads.lastRound());
    }
    replicator.replicate();
    long localRound = reads.lastRound();
    reads.confirm(
        state.quorum().quorumValue(member -> replicator.confirmedRound(member, localRound)),
        this::confirmRead);
  }

  /// Aborts all pending reads on stepping down (raft-RI5).
  void stepDown() {
    reads.abort(this::abortRead);
  }

  private void confirmRead(ReadIndexQueue.Read read) {
    if (read.origin().equals(state.self())) {
      state.effects().completeRead(new ReadIndexResult.Confirmed(read.token(), read.index()));
    } else {
      state.send(read.origin(), new ReadIndexReply(read.token(), read.index()));
    }
  }

  private void abortRead(ReadIndexQueue.Read read) {
    if (read.origin().equals(state.self())) {
      state.effects().completeRead(new ReadIndexResult.Aborted(read.token()));
    } else {
      state.send(read.origin(), new ReadIndexRejected(read.token()));
    }
  }
}
