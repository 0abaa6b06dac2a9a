package io.kvorum.raft.peer;

import io.kvorum.invariant.Invariant;
import io.kvorum.raft.membership.MemberId;
import java.util.OptionalLong;
import java.util.UUID;

/// The identity that a member states when it opens a connection.
///
/// @param storeUuid drawn when the data directory was created. If a known member id comes with
///   another one, that member has lost its votes (raft-M12)
/// @param bootEpoch how often that data directory was started; from 1
/// @param backupFingerprint identifies the backup that the member's state descends from, if any
public record PeerIdentity(
    long clusterId,
    MemberId member,
    UUID storeUuid,
    long bootEpoch,
    OptionalLong backupFingerprint) {
  /// The identity of a member that was not restored from a backup.
  public PeerIdentity(long clusterId, MemberId member, UUID storeUuid, long bootEpoch) {
    this(clusterId, member, storeUuid, bootEpoch, OptionalLong.empty());
  }

  PeerIdentity withBackupFingerprint(OptionalLong fingerprint) {
    return new PeerIdentity(clusterId, member, storeUuid, bootEpoch, fingerprint);
  }

  public PeerIdentity {
    Invariant.check(bootEpoch > 0, "boot epoch %d of member %s", bootEpoch, member);
  }
}
