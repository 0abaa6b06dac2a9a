package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.proto.HandshakeReply;
import java.util.Optional;

/// A peer whose build shares no version of the peer protocol with this one.
///
/// It is learned only from the reply to a handshake that this member has sent to one of the peer's
/// URLs. Anyone can open an inbound connection in a peer's name, and must not be able to make a
/// member advise stopping its cluster.
///
/// @param peerVersion the latest version that the peer supports
/// @param ownVersion the latest version that this member supports
public record ProtocolMismatch(MemberId peer, int peerVersion, int ownVersion) {
  /// Returns the mismatch that `reply` shows, if `peer` has sent it. A newer build rejects the
  /// handshake, whereas an older one accepts it and leaves the decision to the dialer.
  static Optional<ProtocolMismatch> find(HandshakeReply reply, PeerIdentity self, MemberId peer) {
    boolean isFromPeer =
        reply.getClusterId() == self.clusterId() && reply.getMemberId() == peer.value();
    boolean isUnsupported =
        reply.getResult() == HandshakeReply.Result.UNSUPPORTED_VERSION
            || reply.getProtocolVersion() < HandshakeValidator.MIN_VERSION;
    return isFromPeer && isUnsupported
        ? Optional.of(
            new ProtocolMismatch(peer, reply.getProtocolVersion(), HandshakeValidator.MAX_VERSION))
        : Optional.empty();
  }

  public String describe() {
    return "member %s speaks version %d of the peer protocol, but this member speaks version %d"
        .formatted(peer, peerVersion, ownVersion);
  }
}
