package io.kvorum.raft;

import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.AppendReply.Conflict;
import io.kvorum.raft.RaftMessage.AppendReply.Matched;
import io.kvorum.raft.RaftMessage.AppendReply.StaleTerm;
import io.kvorum.raft.RaftMessage.Heartbeat;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.Ready.LogRead;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.membership.MemberId;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Replicates the leader's log: tracks the progress of every follower and sends appends and
/// heartbeats (Raft §5.3).
final class Replicator {
  private final MemberState state;
  private final NavigableMap<MemberId, FollowerProgress> progress = new TreeMap<>();

  /// All followers start out inactive, because a vote does not prove that appends are getting
  /// through (raft-E8).
  Replicator(MemberState state) {
    this.state = state;
    syncMembership();
    progress.values().forEach(FollowerProgress::clearActive);
  }

  /// Starts tracking members added to the configuration and stops tracking removed ones. A member
  /// added during this leader's term is considered active until the next quorum check (raft-M13).
  void syncMembership() {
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
    progress.forEach((member, follower) -> view.put(member, follower.view()));
    return view;
  }

  Optional<FollowerProgress> findProgress(MemberId member) {
    return Optional.ofNullable(progress.get(member));
  }

  /// The highest index known to be durable on `member`.
  long matchIndex(MemberId member) {
    if (member.equals(state.self())) {
      return state.writes().durableIndex();
    }
    FollowerProgress follower = progress.get(member);
    return follower == null ? 0 : follower.matchIndex();
  }

  long confirmedRound(MemberId member, long localRound) {
    if (member.equals(state.self())) {
      return localRound;
    }
    FollowerProgress follower = progress.get(member);
    return follower == null ? 0 : follower.confirmedRound();
  }

  void tick() {
    progress.values().forEach(follower -> follower.disk().tick());
  }

  boolean isDiskStalled(MemberId member) {
    return findProgress(member).filter(follower -> follower.disk().isStalled()).isPresent();
  }

  /// Returns whether a quorum has been active since the last call, and resets the activity flags
  /// (raft-E8).
  boolean checkQuorumActive() {
    boolean wasActive =
        state
            .quorum()
            .hasQuorum(member ->
                member.equals(state.self())
                    || findProgress(member).filter(FollowerProgress::isRecentlyActive).isPresent());
    progress.values().forEach(FollowerProgress::clearActive);
    return wasActive;
  }

  /// Sends each follower as many entries as flow control allows, or the new commit index (raft-R10,
  /// raft-R11).
  void replicate() {
    long last = state.log().lastIndex();
    long commit = state.commits().committed();
    progress.forEach((member, follower) -> {
      boolean sent = true;
      while (sent
          && !follower.isPaused()
          && ((follower.nextIndex() <= last && follower.hasCapacity())
              || follower.needsCommitUpdate(commit))) {
        sent = sendAppend(member, follower);
      }
    });
  }

  void broadcastHeartbeat(long readRound) {
    long commit = state.commits().committed();
    progress.forEach((member, follower) ->
        state.send(member, new Heartbeat(Math.min(follower.matchIndex(), commit), readRound)));
  }

  /// Handles an append reply. Returns whether the commit index might advance as a result.
  boolean onAppendReply(FollowerProgress follower, AppendReply reply) {
    return switch (reply) {
      case Matched(var matchIndex) ->
          matchIndex <= state.log().lastIndex()
              && follower.onMatched(matchIndex, state.log().base().index());
      case Conflict(var rejectedIndex, var hint) -> {
        follower.onRejected(rejectedIndex, findProbeIndex(hint));
        yield false;
      }
      case StaleTerm() -> false;
    };
  }

  /// Handles a heartbeat reply. A lagging follower is sent another append in case earlier ones were
  /// lost (raft-R2, raft-R3, raft-R5).
  void onHeartbeatReply(MemberId member, FollowerProgress follower, HeartbeatReply reply) {
    follower.onRoundConfirmed(reply.readRound());
    follower.disk().recordLatency(reply.diskLatencyTicks());
    if (!follower.disk().tryRetransmit()) {
      return;
    }
    follower.onHeartbeatReply();
    if (follower.needsAppend(state.log().lastIndex()) && !follower.isPaused()) {
      sendAppend(member, follower);
    }
  }

  /// Returns the highest index at which this log can match a follower's log that contains `hint`
  /// (raft-R7). If every retained entry has a higher term, the logs diverge within the compacted
  /// prefix.
  private long findProbeIndex(EntryId hint) {
    LogView log = state.log();
    EntryId base = log.base();
    return hint.index() < base.index() || hint.term() < base.term()
        ? Math.min(hint.index(), base.index() - 1)
        : log.findConflictByTerm(hint.index(), hint.term()).index();
  }

  /// Sends entries that were read from disk.
  void onLogRead(LogRead read, List<Entry> entries) {
    FollowerProgress follower = progress.get(read.follower());
    if (follower != null
        && follower.onReadCompleted(read.fromIndex())
        && !entries.isEmpty()
        && state.log().isRetained(read.fromIndex() - 1)) {
      sendAppend(read.follower(), follower, entries);
    }
  }

  /// Offers a newly available snapshot to `peer` if it still needs one.
  void onSnapshotReady(MemberId peer, SnapshotMetadata snapshot) {
    FollowerProgress follower = progress.get(peer);
    long index = snapshot.id().index();
    if (follower != null
        && follower.needsSnapshot(index, state.log().base().index())
        && snapshot.configuration().members().contains(peer)) {
      follower.onSnapshotStarted(index);
      state.send(peer, new SnapshotOffer(snapshot));
    }
  }

  /// The voter with the highest match index, excluding voters with a stalled disk.
  Optional<MemberId> mostUpToDateVoter() {
    return mostUpToDateVoter(member -> !isDiskStalled(member));
  }

  /// Picks the voter to transfer leadership to when the leader's disk is stalled (raft-H3).
  ///
  /// Returns empty unless the healthy members form a quorum without the leader, since voting
  /// requires a disk write. A member is healthy if its latency is below `limitTicks` and it has
  /// synced an entry that the leader has not both synced and applied. The second condition is
  /// needed because an idle member reports no latency even if its disk is hung.
  Optional<MemberId> healthySuccessor(long limitTicks) {
    Predicate<MemberId> isHealthy =
        member ->
            findProgress(member)
                    .filter(follower -> follower.disk().isFasterThan(limitTicks))
                    .isPresent()
                && matchIndex(member) > state.durableApplied();
    return state.quorum().hasQuorum(isHealthy) ? mostUpToDateVoter(isHealthy) : Optional.empty();
  }

  private Optional<MemberId> mostUpToDateVoter(Predicate<MemberId> isEligible) {
    return progress.keySet().stream()
        .filter(state.configuration()::isVoter)
        .filter(isEligible)
        .max(Comparator.comparingLong(this::matchIndex));
  }

  /// Sends one append and returns true, or returns false if the entries must first be read from
  /// disk or have been compacted. In the latter case it requests a snapshot, but only for a
  /// recently active follower (raft-S1).
  private boolean sendAppend(MemberId member, FollowerProgress follower) {
    LogView log = state.log();
    long next = follower.nextIndex();
    long end = log.lastIndex() + 1;
    long maxBytes = state.options().replication().appendBytes();
    if (!log.isRetained(next - 1)) {
      if (follower.isRecentlyActive()) {
        follower.onSnapshotRequested();
        state
            .effects()
            .requestSnapshot(new SnapshotRequest(member, state.term(), log.base().index()));
      }
      return false;
    }
    if (!follower.hasCapacity() || next == end) {
      sendAppend(member, follower, List.of());
      return true;
    }
    if (log.isInWindow(next)) {
      sendAppend(member, follower, log.slice(next, end, maxBytes));
      return true;
    }
    follower.onReadStarted();
    state
        .effects()
        .readLog(new LogRead(member, state.term(), next, log.lastEvictedIndex() + 1, maxBytes));
    return false;
  }

  private void sendAppend(MemberId member, FollowerProgress follower, List<Entry> entries) {
    long commit = state.commits().committed();
    EntryId previous = state.log().idAt(follower.nextIndex() - 1);
    state.send(member, new AppendEntries(previous, entries, commit));
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.payloadBytes();
    }
    follower.onAppendSent(entries.size(), bytes, commit);
  }
}
