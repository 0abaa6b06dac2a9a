package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/// Decides whether to accept the identity that opens a connection (raft-M11, raft-M12). Pure.
///
/// The reasons are checked in the order of [Verdict], the most general one first. If the sender
/// speaks another protocol or belongs to another cluster, it does not matter what is known of its
/// member id.
final class HandshakeRule {
  /// The oldest protocol version that this member understands. The sender may support a later one:
  /// the two use the lower of their newest versions.
  static final int OLDEST_VERSION = 1;

  /// From this protocol version on, a member reads messages on the connections that it has opened
  /// itself.
  static final int TWO_WAY_VERSION = 2;

  /// The newest protocol version that this member understands.
  static final int NEWEST_VERSION = TWO_WAY_VERSION;

  private final PeerIdentity self;
  private final Predicate<MemberId> isRemoved;

  HandshakeRule(PeerIdentity self, Predicate<MemberId> isRemoved) {
    this.self = self;
    this.isRemoved = isRemoved;
  }

  /// @param version the newest protocol version of the sender
  /// @param known what this member remembers of the sender's member id
  Verdict judge(int version, PeerIdentity sender, Optional<Known> known) {
    if (version < OLDEST_VERSION) {
      return Verdict.UNSUPPORTED_VERSION;
    }
    if (sender.clusterId() != self.clusterId()) {
      return Verdict.WRONG_CLUSTER;
    }
    if (isRemoved.test(sender.member())) {
      return Verdict.REMOVED;
    }
    if (self.backupFingerprint().isPresent()
        && sender.backupFingerprint().isPresent()
        && !self.backupFingerprint().equals(sender.backupFingerprint())) {
      return Verdict.DIFFERENT_BACKUP;
    }
    if (sender.member().equals(self.member())) {
      return Verdict.STORE_REPLACED; // a copy of this member, or a connection to itself
    }
    if (known.isPresent() && !known.get().storeUuid().equals(sender.storeUuid())) {
      return Verdict.STORE_REPLACED;
    }
    if (known.isPresent() && sender.bootEpoch() < known.get().bootEpoch()) {
      return Verdict.OUTDATED_BOOT;
    }
    return Verdict.ACCEPTED;
  }

  /// What is remembered of a member for ever.
  ///
  /// @param bootEpoch the highest one seen
  record Known(UUID storeUuid, long bootEpoch) {}

  /// The receiver's decision about a handshake.
  enum Verdict {
    UNSUPPORTED_VERSION,
    WRONG_CLUSTER,
    /// The member was removed from the cluster for good.
    REMOVED,
    /// The members were restored from different backups, so equal logs do not mean equal states.
    DIFFERENT_BACKUP,
    /// The member id is known with another store.
    STORE_REPLACED,
    /// The member id is known with a later boot.
    OUTDATED_BOOT,
    /// The certificate of the connection belongs to another member. This rule does not know the
    /// certificate, so [PeerServer] decides it.
    WRONG_CERTIFICATE,
    ACCEPTED
  }
}
