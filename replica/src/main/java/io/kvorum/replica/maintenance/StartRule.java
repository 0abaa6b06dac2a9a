package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.replica.peer.PeerAnswer;
import java.util.Optional;

/// The result of comparing hashes with one peer before this member starts serving clients (the
/// initial check, spec/operations.md §5.9).
enum StartRule {
  /// Both members have the same data.
  SAME("same hash values as remote peer", false),
  /// The hashes differ even though the revision and compact revision are the same.
  OTHER_HASH("found different hash values from remote peer", true),
  /// The hashes are not comparable because the compact revisions differ.
  OTHER_COMPACTION("found different compact revision values from remote peer", false),
  /// The peer has not reached the revision yet.
  PEER_BEHIND("cannot fetch hash from slow remote peer", false),
  /// The peer has already compacted the revision.
  MEMBER_BEHIND("cannot fetch hash from remote peer; local member is behind", false),
  /// The peer is disconnected, timed out, belongs to another cluster, or runs a version that does
  /// not support the request.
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
