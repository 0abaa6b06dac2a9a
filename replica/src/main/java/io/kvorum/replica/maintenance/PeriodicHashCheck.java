package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.peer.PeerResponse.HashSuccess;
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
final class PeriodicHashCheck {
  private PeriodicHashCheck() {}

  /// A member found to be corrupt, and the reason.
  record Mismatch(MemberId member, Reason reason) {}

  /// Why a member is considered corrupt, with etcd's log message.
  enum Reason {
    LOCAL_HASH_CHANGED("found hash mismatch"),
    REVISION_AHEAD("revision from follower must be less than or equal to leader's"),
    COMPACTION_AHEAD("compact revision from follower must be less than or equal to leader's"),
    HASH_MISMATCH("same compact revision then hashes must match");

    private final String message;

    Reason(String message) {
      this.message = message;
    }

    String message() {
      return message;
    }
  }

  /// Returns the first member found to be corrupt, if any.
  ///
  /// @param before the leader's first hash, at the revision requested from the other members
  /// @param after the leader's second hash, at its current revision
  static Optional<Mismatch> evaluate(
      MemberId leader,
      HashSuccess before,
      HashSuccess after,
      NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses) {
    if (isSameState(before.result(), after.result())
        && before.result().hash() != after.result().hash()) {
      return Optional.of(new Mismatch(leader, Reason.LOCAL_HASH_CHANGED));
    }
    for (Map.Entry<MemberId, Optional<PeerResponse.Hash>> peer : responses.entrySet()) {
      Optional<Reason> reason =
          peer.getValue().flatMap(response -> evaluate(before, after, response));
      if (reason.isPresent()) {
        return Optional.of(new Mismatch(peer.getKey(), reason.get()));
      }
    }
    return Optional.empty();
  }

  private static boolean isSameState(HashResult a, HashResult b) {
    return a.revision() == b.revision() && a.compactRevision() == b.compactRevision();
  }

  private static Optional<Reason> evaluate(
      HashSuccess before, HashSuccess after, PeerResponse.Hash response) {
    return switch (response) {
      case HashSuccess(var remote, var currentRevision) -> {
        if (currentRevision > after.currentRevision()) {
          yield Optional.of(Reason.REVISION_AHEAD);
        }
        if (remote.compactRevision() > after.result().compactRevision()) {
          yield Optional.of(Reason.COMPACTION_AHEAD);
        }
        yield remote.compactRevision() == before.result().compactRevision()
                && remote.hash() != before.result().hash()
            ? Optional.of(Reason.HASH_MISMATCH)
            : Optional.empty();
      }
      case PeerResponse.CompactedRevision(var compactedRevision) ->
          compactedRevision > after.result().compactRevision()
              ? Optional.of(Reason.COMPACTION_AHEAD)
              : Optional.empty();
      case PeerResponse.FutureRevision futureRevision -> Optional.empty();
    };
  }
}
