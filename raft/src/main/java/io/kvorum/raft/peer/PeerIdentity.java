package io.kvorum.raft.peer;

import io.kvorum.common.Invariant;
import io.kvorum.raft.membership.MemberId;
import java.util.OptionalLong;
import java.util.UUID;

/// The identity that a member presents in its handshake.
///
/// @param storeUuid generated when the data directory is created. A known member ID with a
///   different UUID means that the member has lost its persisted vote (raft-M12)
/// @param bootEpoch the number of times the member has started from this data directory, starting
///   at 1
/// @param backupFingerprint identifies the backup that the member's state was restored from, if any
public record PeerIdentity(
    long clusterId,
    MemberId member,
    UUID storeUuid,
    long bootEpoch,
    OptionalLong backupFingerprint) {
  /// Creates the identity of a member that was not restored from a backup.
  public PeerIdentity(long clusterId, MemberId member, UUID storeUuid, long bootEpoch) {
    this(clusterId, member, storeUuid, bootEpoch, OptionalLong.empty());
  }

  PeerIdentity withBackupFingerprint(OptionalLong fingerprint) {
    return new PeerIdentity(clusterId, member, storeUuid, bootEpoch, fingerprint);
  }

  public PeerIdentity {
    Invariant.check(bootEpoch > 0, "invalid boot epoch %d for member %s", bootEpoch, member);
  }
}
