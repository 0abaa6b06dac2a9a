package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerAnswer.Hashed;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;

/// Identifies the corrupt member, if any, in the leader's periodic check (spec/operations.md §5.9).
/// Stateless.
///
/// The leader hashes its keyspace and requests the other members' hashes at the same revision. It
/// then performs a linearizable read, which ensures that it has applied everything they had applied
/// when they responded, and hashes again. A healthy member is therefore never ahead of the second
/// hash.
final class PeriodicRule {
  private PeriodicRule() {}

  /// A member found to be corrupt, and the reason.
  record Suspect(MemberId member, Reason reason) {}

  /// Why a member is considered corrupt, with etcd's log message.
  enum Reason {
    OWN_HASH_CHANGED("found hash mismatch"),
    REVISION_AHEAD("revision from follower must be less than or equal to leader's"),
    COMPACTION_AHEAD("compact revision from follower must be less than or equal to leader's"),
    OTHER_HASH("same compact revision then hashes must match");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    String text() {
      return text;
    }
  }

  /// Returns the first member found to be corrupt, if any.
  ///
  /// @param before the leader's first hash, at the revision requested from the other members
  /// @param after the leader's second hash, at its current revision
  static Optional<Suspect> judge(
      MemberId leader,
      Hashed before,
      Hashed after,
      NavigableMap<MemberId, Optional<PeerAnswer.Hash>> answers) {
    if (isSameState(before.of(), after.of()) && before.of().hash() != after.of().hash()) {
      return Optional.of(new Suspect(leader, Reason.OWN_HASH_CHANGED));
    }
    for (Map.Entry<MemberId, Optional<PeerAnswer.Hash>> peer : answers.entrySet()) {
      Optional<Reason> reason = peer.getValue().flatMap(answer -> judge(before, after, answer));
      if (reason.isPresent()) {
        return Optional.of(new Suspect(peer.getKey(), reason.get()));
      }
    }
    return Optional.empty();
  }

  private static boolean isSameState(HashResult one, HashResult other) {
    return one.revision() == other.revision() && one.compactRevision() == other.compactRevision();
  }

  private static Optional<Reason> judge(Hashed before, Hashed after, PeerAnswer.Hash answer) {
    return switch (answer) {
      case Hashed(var theirs, var head) -> {
        if (head > after.head()) {
          yield Optional.of(Reason.REVISION_AHEAD);
        }
        if (theirs.compactRevision() > after.of().compactRevision()) {
          yield Optional.of(Reason.COMPACTION_AHEAD);
        }
        yield theirs.compactRevision() == before.of().compactRevision()
                && theirs.hash() != before.of().hash()
            ? Optional.of(Reason.OTHER_HASH)
            : Optional.empty();
      }
      case PeerAnswer.CompactedRevision(var compacted) ->
          compacted > after.of().compactRevision()
              ? Optional.of(Reason.COMPACTION_AHEAD)
              : Optional.empty();
      case PeerAnswer.FutureRevision futureRevision -> Optional.empty();
    };
  }
}
