package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.ReadIndexRefused;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.Ready.ReadVerdict;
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
  private final Followers followers;
  private final ReadIndexQueue reads;
  private final LeadershipTransfer transfer;
  private final long firstOwnIndex;
  private long pendingConfigurationIndex;
  private long uncommittedBytes;
  private int heartbeatElapsedTicks;
  private int quorumElapsedTicks;

  /// Starts the term by appending a no-op entry, because a leader can commit entries from earlier
  /// terms only by committing one from its own (raft-E10).
  Leader(MemberState state) {
    this.state = state;
    this.followers = new Followers(state);
    this.reads = new ReadIndexQueue(state.options().limits().pendingReads());
    this.transfer = new LeadershipTransfer(state, followers);
    this.pendingConfigurationIndex = state.log().lastIndex();
    this.firstOwnIndex = state.log().lastIndex() + 1;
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
    return followers.view();
  }

  /// Processes one tick. Returns false if the leader must step down because it has not heard from a
  /// quorum (raft-E8).
  boolean tick() {
    var election = state.options().election();
    if (++quorumElapsedTicks >= election.timeoutTicks()) {
      quorumElapsedTicks = 0;
      boolean wasActive = followers.takeQuorumWasActive();
      if (election.checkQuorum() && !wasActive) {
        return false;
      }
    }
    if (++heartbeatElapsedTicks >= election.heartbeatTicks()) {
      heartbeatElapsedTicks = 0;
      followers.heartbeat(reads.lastRound());
    }
    followers.tick();
    transfer.tick();
    leaveJointIfDue();
    return true;
  }

  /// Appends a command, or returns the reason for rejecting it (raft-B1).
  Optional<ProposalRefusal> propose(ByteString payload) {
    Optional<ProposalRefusal> refusal = refusalOf(payload);
    if (refusal.isEmpty()) {
      append(EntryKind.NORMAL, payload);
    }
    return refusal;
  }

  /// Appends a membership change, or returns the reason for rejecting it (raft-M3, raft-M4).
  Optional<ProposalRefusal> propose(ConfigChange change, ByteString payload) {
    if (pendingConfigurationIndex > state.commits().applied()) {
      return Optional.of(ProposalRefusal.CHANGE_PENDING);
    }
    if (ConfigChanger.apply(state.configuration(), change)
        instanceof ConfigChanger.Outcome.Illegal) {
      return Optional.of(ProposalRefusal.CHANGE_ILLEGAL);
    }
    Optional<ProposalRefusal> refusal = refusalOf(payload);
    if (refusal.isEmpty()) {
      appendChange(payload);
    }
    return refusal;
  }

  private Optional<ProposalRefusal> refusalOf(ByteString payload) {
    if (transfer.isPending()) {
      return Optional.of(ProposalRefusal.TRANSFERRING);
    }
    boolean exceedsLimit =
        !payload.isEmpty()
            && uncommittedBytes > 0
            && uncommittedBytes + payload.size() > state.options().limits().uncommittedBytes();
    return exceedsLimit ? Optional.of(ProposalRefusal.UNCOMMITTED_LIMIT) : Optional.empty();
  }

  private void appendChange(ByteString payload) {
    append(EntryKind.CONFIGURATION, payload);
    pendingConfigurationIndex = state.log().lastIndex();
  }

  /// Proposes leaving an `autoLeave` joint configuration once it has been applied (raft-M7). The
  /// entry has an empty payload. This also lets a new leader complete a change started by its
  /// predecessor.
  private void leaveJointIfDue() {
    if (state.configuration().autoLeave()
        && pendingConfigurationIndex <= state.commits().applied()
        && !transfer.isPending()) {
      appendChange(ByteString.EMPTY);
    }
  }

  private void append(EntryKind kind, ByteString payload) {
    EntryId id = new EntryId(state.term(), state.log().lastIndex() + 1);
    state.log().append(new Entry(id, kind, payload));
    uncommittedBytes += payload.size();
  }

  /// Releases applied bytes from the uncommitted size limit. Clamped at zero because entries from
  /// earlier terms were never counted.
  void applied(long freedBytes) {
    uncommittedBytes = Math.max(0, uncommittedBytes - freedBytes);
    leaveJointIfDue();
  }

  /// Starts a leadership transfer to `target`, or returns the reason for rejecting it.
  Optional<ProposalRefusal> transferTo(MemberId target) {
    return transfer.begin(target);
  }

  /// Queues a read index request from `origin`, to be completed once a quorum has confirmed
  /// leadership (raft-RI1, raft-RI2).
  void read(MemberId origin, long token) {
    if (reads.isFull()) {
      abortRead(new ReadIndexQueue.Read(origin, token, 0, 0));
    } else if (hasCommittedOwnEntry()) {
      reads.join(origin, token, state.commits().committed());
    } else {
      reads.park(origin, token);
    }
  }

  private boolean hasCommittedOwnEntry() {
    return state.commits().committed() >= firstOwnIndex;
  }

  void appendAnswered(MemberId from, AppendReply reply) {
    Optional<FollowerProgress> known = followers.of(from);
    if (known.isPresent()) {
      known.get().markActive();
      if (followers.answered(known.get(), reply)) {
        advanceCommit();
        transfer.acknowledged(from);
      }
    }
  }

  void heartbeatAnswered(MemberId from, HeartbeatReply reply) {
    Optional<FollowerProgress> known = followers.of(from);
    if (known.isPresent()) {
      known.get().markActive();
      followers.heartbeatAnswered(from, known.get(), reply);
    }
  }

  void logRead(Ready.LogRead read, List<Entry> entries) {
    followers.logRead(read, entries);
  }

  void snapshotReady(Input.SnapshotReady ready) {
    followers.snapshotReady(ready.peer(), ready.marker());
  }

  void snapshotSent(Input.SnapshotSent sent) {
    followers.of(sent.peer()).ifPresent(known -> known.snapshotSent(sent.index(), sent.delivery()));
  }

  void unreachable(MemberId peer) {
    followers.of(peer).ifPresent(FollowerProgress::unreachable);
  }

  /// Commits the entries that are durable on a quorum, provided that the last one is from the
  /// current term (Raft §5.4.2; raft-R9).
  void advanceCommit() {
    long reached = state.quorum().reachedBy(followers::matchIndex);
    if (reached > state.commits().committed() && state.log().termAt(reached) == state.term()) {
      state.commits().commitTo(reached);
      reads.release(reached);
    }
  }

  /// Handles a newly applied configuration, whose quorum may allow the commit index to advance
  /// (raft-R10).
  void reconfigured() {
    followers.followMembership();
    advanceCommit();
    transfer.reconfigured();
  }

  /// Called before stepping down when a configuration change removes the leader from the voters.
  /// Notifies all members that the change is committed and tells the most up-to-date voter to
  /// campaign immediately (raft-M10).
  void leaveOffice() {
    followers.replicate();
    followers
        .mostAdvancedVoter()
        .ifPresent(successor -> state.send(successor, new TimeoutNow(state.log().last())));
  }

  /// Sends the work batched since the last drain: one read round and one append per peer
  /// (raft-R11).
  void sendPending() {
    if (reads.startRound()) {
      heartbeatElapsedTicks = 0;
      followers.heartbeat(reads.lastRound());
    }
    followers.replicate();
    long ownRound = reads.lastRound();
    reads.confirm(
        state.quorum().reachedBy(member -> followers.confirmedRound(member, ownRound)),
        this::confirmRead);
  }

  /// Aborts all pending reads on stepping down (raft-RI5).
  void resign() {
    reads.abort(this::abortRead);
  }

  private void confirmRead(ReadIndexQueue.Read read) {
    if (read.origin().equals(state.self())) {
      state.effects().decideRead(new ReadVerdict.Confirmed(read.token(), read.index()));
    } else {
      state.send(read.origin(), new ReadIndexReply(read.token(), read.index()));
    }
  }

  private void abortRead(ReadIndexQueue.Read read) {
    if (read.origin().equals(state.self())) {
      state.effects().decideRead(new ReadVerdict.Aborted(read.token()));
    } else {
      state.send(read.origin(), new ReadIndexRefused(read.token()));
    }
  }
}
