package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.replica.peer.PeerAnswer;
import java.util.Optional;

/// Judges the answer of another member before this one begins to serve clients (spec/operations.md
/// §5.9, the initial check). Pure.
enum StartRule {
  /// Both members have the same data.
  SAME("same hash values as remote peer", false),
  /// The data differs, although both members have hashed the same revision and have compacted up to
  /// the same one.
  OTHER_HASH("found different hash values from remote peer", true),
  /// The hashes cannot be compared, because the members have compacted up to different revisions.
  OTHER_COMPACTION("found different compact revision values from remote peer", false),
  /// The other member has not reached the revision yet.
  PEER_BEHIND("cannot fetch hash from slow remote peer", false),
  /// The other member has already compacted the revision.
  MEMBER_BEHIND("cannot fetch hash from remote peer; local member is behind", false),
  /// The other member is not connected, is too slow, belongs to another cluster, or runs a version
  /// that cannot answer.
  NO_ANSWER("cannot fetch hash from remote peer", false);

  private final String text;
  private final boolean inconsistent;

  StartRule(String text, boolean inconsistent) {
    this.text = text;
    this.inconsistent = inconsistent;
  }

  static StartRule judge(HashResult own, Optional<PeerAnswer.Hash> answer) {
    if (answer.isEmpty()) {
      return NO_ANSWER;
    }
    return switch (answer.get()) {
      case PeerAnswer.Hashed(var theirs, var head) -> {
        if (theirs.hash() == own.hash()) {
          yield SAME;
        }
        yield theirs.compactRevision() == own.compactRevision() ? OTHER_HASH : OTHER_COMPACTION;
      }
      case PeerAnswer.FutureRevision futureRevision -> PEER_BEHIND;
      case PeerAnswer.CompactedRevision revision -> MEMBER_BEHIND;
    };
  }

  /// The message to log.
  String text() {
    return text;
  }

  /// Whether this member must not serve clients.
  boolean isInconsistent() {
    return inconsistent;
  }
}
