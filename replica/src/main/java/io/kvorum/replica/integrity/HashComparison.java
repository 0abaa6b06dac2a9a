package io.kvorum.replica.integrity;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.recovery.HashVote;
import io.kvorum.raft.recovery.HashVote.Verdict;
import io.kvorum.replica.state.StateHashes.Sample;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// The result of comparing a member's samples with those of its peers (raft-S12).
///
/// @param index the last entry of the range that the verdict is about, or 0 if it is
///   [Verdict#UNCONFIRMED]
record HashComparison(Verdict verdict, long index) {
  private static final Comparator<Sample> OLDEST_FIRST =
      Comparator.comparingLong(Sample::lastIndex).thenComparingLong(Sample::length);

  /// Holds a [HashVote] on each of the member's ranges, among the peers that report the same range.
  /// The member is outvoted if it loses any vote. Otherwise, the latest vote with a result counts.
  static HashComparison of(
      MemberId self, Set<MemberId> voters, List<Sample> own, Map<MemberId, List<Sample>> peers) {
    HashComparison latest = new HashComparison(Verdict.UNCONFIRMED, 0);
    for (Sample sample : own.stream().sorted(OLDEST_FIRST).toList()) {
      Map<MemberId, Long> hashes = new TreeMap<>();
      peers.forEach(
          (peer, samples) ->
              samples.stream()
                  .filter(other -> OLDEST_FIRST.compare(other, sample) == 0)
                  .forEach(other -> hashes.put(peer, other.hash())));
      hashes.put(self, sample.hash());
      HashComparison vote =
          new HashComparison(HashVote.decide(self, voters, hashes), sample.lastIndex());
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

  /// Like [#of], for a member that knows that its data has been altered, and so disagrees with
  /// everyone. It is outvoted if the other voters form a majority without it; otherwise the vote is
  /// split.
  static HashComparison ofAltered(
      MemberId self, Set<MemberId> voters, List<Sample> own, Map<MemberId, List<Sample>> peers) {
    List<Sample> dissenting =
        own.stream()
            .map(sample -> new Sample(sample.lastIndex(), sample.length(), ~sample.hash()))
            .toList();
    HashComparison result = of(self, voters, dissenting, peers);
    return result.verdict() == Verdict.OUTVOTED
        ? result
        : new HashComparison(Verdict.SPLIT, result.index());
  }

  /// Returns whether a majority confirms the member's state at `appliedIndex`.
  boolean confirms(long appliedIndex) {
    return verdict == Verdict.CONFIRMED && index >= appliedIndex;
  }

  /// Describes how the member differs from its peers, if it does.
  Optional<String> difference() {
    return switch (verdict) {
      case OUTVOTED ->
          Optional.of(
              "this member's state differs from that of the majority at or before index " + index);
      case SPLIT ->
          Optional.of(
              "the members' states differ, and none has a majority, at or before index " + index);
      case CONFIRMED, UNCONFIRMED -> Optional.empty();
    };
  }
}
