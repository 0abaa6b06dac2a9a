package io.kvorum.replica.integrity;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.HashVote;
import io.kvorum.raft.recovery.HashVote.Verdict;
import io.kvorum.replica.state.StateHashes.Sample;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// The samples that the members have reported in one round, and what follows from them (raft-S12).
///
/// @param copies the members whose state is an unconfirmed copy, which can include `self`
record HashPoll(
    MemberId self,
    Set<MemberId> voters,
    Set<MemberId> copies,
    List<Sample> own,
    Map<MemberId, List<Sample>> peers) {
  private static final Comparator<Sample> OLDEST_FIRST =
      Comparator.comparingLong(Sample::lastIndex).thenComparingLong(Sample::length);

  /// Holds a [HashVote] on each of the member's ranges, among the peers that report the same range.
  /// The member is outvoted if it loses any vote. Otherwise, the latest vote with a result counts.
  HashComparison compare() {
    HashComparison latest = new HashComparison(Verdict.UNCONFIRMED, 0);
    for (Sample sample : own.stream().sorted(OLDEST_FIRST).toList()) {
      Map<MemberId, Long> hashes = new TreeMap<>();
      peers.forEach((peer, samples) ->
          samples.stream()
              .filter(other -> OLDEST_FIRST.compare(other, sample) == 0)
              .forEach(other -> hashes.put(peer, other.hash())));
      hashes.put(self, sample.hash());
      HashComparison vote =
          new HashComparison(HashVote.decide(self, voters, copies, hashes), sample.lastIndex());
      switch (vote.verdict()) {
        case OUTVOTED -> {
          return vote;
        }
        case CONFIRMED, SPLIT -> latest = vote;
        case UNCONFIRMED -> {}
      }
    }
    return latest;
  }

  /// Like [#compare], for a member that knows that its data has been altered, and so disagrees with
  /// everyone. It is outvoted if the other voters form a majority without it; otherwise the vote is
  /// split.
  HashComparison compareAsAltered() {
    List<Sample> dissenting =
        own.stream()
            .map(sample -> new Sample(sample.lastIndex(), sample.length(), ~sample.hash()))
            .toList();
    HashComparison result = new HashPoll(self, voters, copies, dissenting, peers).compare();
    return result.verdict() == Verdict.OUTVOTED
        ? result
        : new HashComparison(Verdict.SPLIT, result.index());
  }

  /// Returns whether this member may overwrite the state of `receiver` with a snapshot. It may
  /// unless its own state is in dispute, because a lagging follower is often needed for the quorum.
  ///
  /// @param isAlarmActive whether CORRUPT is active, which records a dispute even while the other
  ///   side is down
  boolean allowsSnapshot(MemberId receiver, boolean isAlarmActive) {
    return switch (compare().verdict()) {
      case CONFIRMED -> true;
      case SPLIT, OUTVOTED -> false;
      case UNCONFIRMED -> !isAlarmActive || isConfirmedWithout(receiver);
    };
  }

  /// Returns whether a majority of the other voters confirms this state, as it does once an
  /// operator has removed the other side.
  private boolean isConfirmedWithout(MemberId receiver) {
    Set<MemberId> others = new TreeSet<>(voters);
    others.remove(receiver);
    Map<MemberId, List<Sample>> confirmingPeers = new TreeMap<>(peers);
    confirmingPeers.keySet().removeAll(copies);
    return !copies.contains(self)
        && new HashPoll(self, others, copies, own, confirmingPeers).compare().verdict()
            == Verdict.CONFIRMED;
  }
}
