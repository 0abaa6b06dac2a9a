package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.AppendReply.Conflict;
import io.kvorum.raft.RaftMessage.AppendReply.Matched;
import io.kvorum.raft.RaftMessage.AppendReply.Outdated;
import io.kvorum.raft.RaftMessage.Heartbeat;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.Ready.LogRead;
import io.kvorum.raft.Ready.SnapshotWanted;
import io.kvorum.raft.membership.MemberId;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The leader's side of replication: knows the progress of every other member, and sends the
/// appends and heartbeats (Raft §5.3).
final class Followers {
  private final MemberState state;
  private final NavigableMap<MemberId, FollowerProgress> progress = new TreeMap<>();

  /// Counts no member as active yet: a vote for the leader does not show that its appends arrive
  /// (raft-E8).
  Followers(MemberState state) {
    this.state = state;
    followMembership();
    progress.values().forEach(FollowerProgress::clearActive);
  }

  /// Begins to replicate to new members of the configuration, and forgets those that left it. A
  /// member that is added while this one leads counts as active until the next quorum check
  /// (raft-M13).
  void followMembership() {
    var members = state.configuration().members();
    progress.keySet().removeIf(member -> !members.contains(member));
    for (MemberId member : members) {
      if (!member.equals(state.self())) {
        progress.computeIfAbsent(
            member, key -> new FollowerProgress(state.options(), state.log().lastIndex() + 1));
      }
    }
  }

  NavigableMap<MemberId, PeerProgress> view() {
    NavigableMap<MemberId, PeerProgress> view = new TreeMap<>();
    progress.forEach((member, known) -> view.put(member, known.view()));
    return view;
  }

  Optional<FollowerProgress> of(MemberId member) {
    return Optional.ofNullable(progress.get(member));
  }

  /// The last index that `member` is known to hold durably.
  long matchIndex(MemberId member) {
    if (member.equals(state.self())) {
      return state.writes().durableIndex();
    }
    FollowerProgress known = progress.get(member);
    return known == null ? 0 : known.matchIndex();
  }

  long confirmedRound(MemberId member, long ownRound) {
    if (member.equals(state.self())) {
      return ownRound;
    }
    FollowerProgress known = progress.get(member);
    return known == null ? 0 : known.confirmedRound();
  }

  void tick() {
    progress.values().forEach(known -> known.disk().tick());
  }

  boolean isDiskStalled(MemberId member) {
    return of(member).filter(known -> known.disk().isStalled()).isPresent();
  }

  /// Whether the leader has heard from a quorum since the last call (raft-E8).
  boolean takeQuorumWasActive() {
    boolean wasActive =
        state
            .quorum()
            .isReachedBy(
                member ->
                    member.equals(state.self())
                        || of(member).filter(FollowerProgress::isRecentlyActive).isPresent());
    progress.values().forEach(FollowerProgress::clearActive);
    return wasActive;
  }

  /// Sends each member the entries that it can take now, or the new commit index (raft-R10,
  /// raft-R11).
  void replicate() {
    long last = state.log().lastIndex();
    long commit = state.commits().committed();
    progress.forEach(
        (member, known) -> {
          boolean isSent = true;
          while (isSent
              && !known.isPaused()
              && ((known.nextIndex() <= last && known.hasRoom()) || known.lacksCommit(commit))) {
            isSent = append(member, known);
          }
        });
  }

  void heartbeat(long readRound) {
    long commit = state.commits().committed();
    progress.forEach(
        (member, known) ->
            state.send(member, new Heartbeat(Math.min(known.matchIndex(), commit), readRound)));
  }

  /// Processes a reply about the log. Returns whether the commit index may advance.
  boolean answered(FollowerProgress known, AppendReply reply) {
    return switch (reply) {
      case Matched(var matchIndex) ->
          matchIndex <= state.log().lastIndex()
              && known.matched(matchIndex, state.log().base().index());
      case Conflict(var rejectedIndex, var probeAt) -> {
        known.rejected(rejectedIndex, agreeingIndex(probeAt));
        yield false;
      }
      case Outdated() -> false;
    };
  }

  /// Processes a heartbeat reply. A member that lags gets one more append, because earlier ones may
  /// be lost (raft-R2, raft-R3, raft-R5).
  void heartbeatAnswered(MemberId member, FollowerProgress known, HeartbeatReply reply) {
    known.roundConfirmed(reply.readRound());
    known.disk().reported(reply.diskLatencyTicks());
    if (!known.disk().tryRetransmit()) {
      return;
    }
    known.heartbeatAnswered();
    if (known.needsAppend(state.log().lastIndex()) && !known.isPaused()) {
      append(member, known);
    }
  }

  /// The last index where this log may agree with a member whose log contains `probeAt` (raft-R7).
  /// If all retained entries are of later terms, the logs part somewhere in the dropped prefix.
  private long agreeingIndex(EntryId probeAt) {
    LogView log = state.log();
    EntryId base = log.base();
    return probeAt.index() < base.index() || probeAt.term() < base.term()
        ? Math.min(probeAt.index(), base.index() - 1)
        : log.lastAtMost(probeAt.index(), probeAt.term()).index();
  }

  /// Sends entries that have been read from the log on disk.
  void logRead(LogRead read, List<Entry> entries) {
    FollowerProgress known = progress.get(read.follower());
    if (known != null
        && known.readDone(read.fromIndex())
        && !entries.isEmpty()
        && state.log().isRetained(read.fromIndex() - 1)) {
      append(read.follower(), known, entries);
    }
  }

  /// A snapshot for `peer` exists. Offers it, if the peer still needs it.
  void snapshotReady(MemberId peer, SnapshotMarker snapshot) {
    FollowerProgress known = progress.get(peer);
    long index = snapshot.id().index();
    if (known != null
        && known.needsSnapshot(index, state.log().base().index())
        && snapshot.configuration().members().contains(peer)) {
      known.snapshotStarted(index);
      state.send(peer, new SnapshotOffer(snapshot));
    }
  }

  /// The voter with the highest match index among those whose disk is not stalled.
  Optional<MemberId> mostAdvancedVoter() {
    return mostAdvancedVoter(member -> !isDiskStalled(member));
  }

  /// The voter that should take over from this leader, whose disk is stalled (raft-H3).
  ///
  /// There is one only if healthy members form a quorum without the leader, because a vote needs a
  /// disk. A member is healthy if its latency is below `limitTicks` and it has synced an entry that
  /// the leader has yet to apply. An idle member reports no latency even if its disk hangs.
  Optional<MemberId> healthySuccessor(long limitTicks) {
    Predicate<MemberId> isHealthy =
        member ->
            of(member).filter(known -> known.disk().isFasterThan(limitTicks)).isPresent()
                && matchIndex(member) > state.commits().applied();
    return state.quorum().isReachedBy(isHealthy) ? mostAdvancedVoter(isHealthy) : Optional.empty();
  }

  private Optional<MemberId> mostAdvancedVoter(Predicate<MemberId> isEligible) {
    return progress.keySet().stream()
        .filter(state.configuration()::isVoter)
        .filter(isEligible)
        .max(Comparator.comparingLong(this::matchIndex));
  }

  /// Sends one append and returns true. Returns false if the entries must be read from disk first,
  /// or if the log has dropped them. In the latter case the member needs a snapshot, which is
  /// requested only if the member is alive (raft-S1).
  private boolean append(MemberId member, FollowerProgress known) {
    LogView log = state.log();
    long next = known.nextIndex();
    long end = log.lastIndex() + 1;
    long maxBytes = state.options().replication().appendBytes();
    if (!log.isRetained(next - 1)) {
      if (known.isRecentlyActive()) {
        known.snapshotWanted();
        state.effects().wantSnapshot(new SnapshotWanted(member, state.term(), log.base().index()));
      }
      return false;
    }
    if (!known.hasRoom() || next == end) {
      append(member, known, List.of());
      return true;
    }
    if (log.isInWindow(next)) {
      append(member, known, log.slice(next, end, maxBytes));
      return true;
    }
    known.readStarted();
    state.effects().readLog(new LogRead(member, state.term(), next, log.evictedTo() + 1, maxBytes));
    return false;
  }

  private void append(MemberId member, FollowerProgress known, List<Entry> entries) {
    long commit = state.commits().committed();
    EntryId previous = state.log().idAt(known.nextIndex() - 1);
    state.send(member, new AppendEntries(previous, entries, commit));
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.payloadBytes();
    }
    known.sent(entries.size(), bytes, commit);
  }
}
