package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.replica.peer.PeerResponse;
import java.util.Optional;

/// The result of comparing hashes with one peer before this member starts serving clients (the
/// initial check, spec/operations.md §5.9).
enum InitialCheckResult {
  /// Both members have the same data.
  MATCH("same hash values as remote peer", false),
  /// The hashes differ even though the revision and compact revision are the same.
  HASH_MISMATCH("found different hash values from remote peer", true),
  /// The hashes are not comparable because the compact revisions differ.
  COMPACT_REVISION_MISMATCH("found different compact revision values from remote peer", false),
  /// The peer has not reached the revision yet.
  PEER_BEHIND("cannot fetch hash from slow remote peer", false),
  /// The peer has already compacted the revision.
  LOCAL_BEHIND("cannot fetch hash from remote peer; local member is behind", false),
  /// The peer is disconnected, timed out, belongs to another cluster, or runs a version that does
  /// not support the request.
  NO_RESPONSE("cannot fetch hash from remote peer", false);

  private final String message;
  private final boolean inconsistent;

  InitialCheckResult(String message, boolean inconsistent) {
    this.message = message;
    this.inconsistent = inconsistent;
  }

  static InitialCheckResult compare(HashResult local, Optional<PeerResponse.Hash> response) {
    if (response.isEmpty()) {
      return NO_RESPONSE;
    }
    return switch (response.get()) {
      case PeerResponse.HashSuccess(var remote, var currentRevision) -> {
        if (remote.hash() == local.hash()) {
          yield MATCH;
        }
        yield remote.compactRevision() == local.compactRevision()
            ? HASH_MISMATCH
            : COMPACT_REVISION_MISMATCH;
      }
      case PeerResponse.FutureRevision futureRevision -> PEER_BEHIND;
      case PeerResponse.CompactedRevision revision -> LOCAL_BEHIND;
    };
  }

  /// The message to log.
  String message() {
    return message;
  }

  /// Whether this member must not serve clients.
  boolean isInconsistent() {
    return inconsistent;
  }
}
