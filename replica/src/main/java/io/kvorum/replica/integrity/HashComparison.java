package io.kvorum.replica.integrity;

import io.kvorum.raft.recovery.HashVote.Verdict;
import java.util.Optional;

/// The result of comparing a member's samples with those of its peers (raft-S12).
///
/// @param index the last entry of the range that the verdict is about, or 0 if it is
///   [Verdict#UNCONFIRMED]
record HashComparison(Verdict verdict, long index) {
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
