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

/// Replicates the leader's log: tracks the progress of every follower and sends appends and
/// heartbeats (Raft §5.3).
final class Followers {
  private final MemberState state;
  private final NavigableMap<MemberId, FollowerProgress> progress = new TreeMap<>();

  /// All followers start out inactive, because a vote does not prove that appends are getting
  /// through (raft-E8).
  Followers(MemberState state) {
    this.state = state;
    followMembership();
    progress.values().forEach(FollowerProgress::clearActive);
  }

  /// Starts tracking members added to the configuration and stops tracking removed ones. A member
  /// added during this leader's term is considered active until the next quorum check (raft-M13).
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

  /// The highest index known to be durable on `member`.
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

  /// Returns whether a quorum has been active since the last call, and resets the activity flags
  /// (raft-E8).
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

  /// Sends each follower as many entries as flow control allows, or the new commit index (raft-R10,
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

  /// Handles an append reply. Returns whether the commit index might advance as a result.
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

  /// Handles a heartbeat reply. A lagging follower is sent another append in case earlier ones were
  /// lost (raft-R2, raft-R3, raft-R5).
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

  /// Returns the highest index at which this log can match a follower's log that contains `probeAt`
  /// (raft-R7). If every retained entry has a higher term, the logs diverge within the dropped
  /// prefix.
  private long agreeingIndex(EntryId probeAt) {
    LogView log = state.log();
    EntryId base = log.base();
    return probeAt.index() < base.index() || probeAt.term() < base.term()
        ? Math.min(probeAt.index(), base.index() - 1)
        : log.lastAtMost(probeAt.index(), probeAt.term()).index();
  }

  /// Sends entries that were read from disk.
  void logRead(LogRead read, List<Entry> entries) {
    FollowerProgress known = progress.get(read.follower());
    if (known != null
        && known.readDone(read.fromIndex())
        && !entries.isEmpty()
        && state.log().isRetained(read.fromIndex() - 1)) {
      append(read.follower(), known, entries);
    }
  }

  /// Offers a newly available snapshot to `peer` if it still needs one.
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

  /// The voter with the highest match index, excluding voters with a stalled disk.
  Optional<MemberId> mostAdvancedVoter() {
    return mostAdvancedVoter(member -> !isDiskStalled(member));
  }

  /// Picks the voter to transfer leadership to when the leader's disk is stalled (raft-H3).
  ///
  /// Returns empty unless the healthy members form a quorum without the leader, since voting
  /// requires a disk write. A member is healthy if its latency is below `limitTicks` and it has
  /// synced an entry that the leader has not applied yet. The second condition is needed because an
  /// idle member reports no latency even if its disk is hung.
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

  /// Sends one append and returns true, or returns false if the entries must first be read from
  /// disk or have been dropped from the log. In the latter case it requests a snapshot, but only
  /// for a recently active follower (raft-S1).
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
