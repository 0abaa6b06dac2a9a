package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeValidator.HandshakeResult;
import io.kvorum.raft.proto.Handshake;
import io.kvorum.raft.proto.HandshakeReply;
import io.kvorum.raft.proto.Lineage;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/// Encodes and decodes the handshake request and reply frames.
final class HandshakeCodec {
  private static final int UUID_BYTES = 16;

  private HandshakeCodec() {}

  /// The handshake sent by the dialing member.
  record HandshakeRequest(int version, PeerIdentity sender, Purpose purpose) {}

  /// The type of traffic that a connection carries.
  enum Purpose {
    MESSAGES,
    /// A single snapshot, sent by the dialing member.
    SNAPSHOT,
    /// A single snapshot, sent by the accepting member, which could not dial and requested this
    /// reverse connection instead.
    REVERSE_SNAPSHOT
  }

  static ByteBuf encodeRequest(PeerIdentity self, Purpose purpose, ByteBufAllocator allocator) {
    return frame(
        Handshake.newBuilder()
            .setProtocolVersion(HandshakeValidator.MAX_VERSION)
            .setClusterId(self.clusterId())
            .setMemberId(self.member().value())
            .setStoreUuid(toBytes(self.storeUuid()))
            .setBootEpoch(self.bootEpoch())
            .setBootId(self.boot().id())
            .setLineage(toLineage(self))
            .setPurpose(
                switch (purpose) {
                  case MESSAGES -> Handshake.Purpose.MESSAGES;
                  case SNAPSHOT -> Handshake.Purpose.SNAPSHOT;
                  case REVERSE_SNAPSHOT -> Handshake.Purpose.REVERSE_SNAPSHOT;
                })
            .build(),
        allocator);
  }

  /// Decodes a handshake request; empty if the frame is not a valid one.
  static Optional<HandshakeRequest> decodeRequest(byte[] frame) {
    try {
      Handshake proto = Handshake.parseFrom(frame);
      Optional<Purpose> purpose =
          switch (proto.getPurpose()) {
            case MESSAGES -> Optional.of(Purpose.MESSAGES);
            case SNAPSHOT -> Optional.of(Purpose.SNAPSHOT);
            case REVERSE_SNAPSHOT -> Optional.of(Purpose.REVERSE_SNAPSHOT);
            case UNRECOGNIZED -> Optional.empty();
          };
      return toIdentity(
              proto.getClusterId(),
              proto.getMemberId(),
              proto.getStoreUuid(),
              new Boot(proto.getBootEpoch(), proto.getBootId()),
              proto.getLineage())
          .flatMap(sender ->
              purpose.map(validPurpose ->
                  new HandshakeRequest(proto.getProtocolVersion(), sender, validPurpose)));
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }

  /// @param voters the cluster's voters, included only in the reply to a removed member
  /// @param isSenderUnknown whether the dialing member is outside this member's configuration
  static ByteBuf encodeReply(
      PeerIdentity self,
      HandshakeResult result,
      Set<MemberId> voters,
      boolean isSenderUnknown,
      ByteBufAllocator allocator) {
    return frame(
        HandshakeReply.newBuilder()
            .setProtocolVersion(HandshakeValidator.MAX_VERSION)
            .setClusterId(self.clusterId())
            .setMemberId(self.member().value())
            .setStoreUuid(toBytes(self.storeUuid()))
            .setBootEpoch(self.bootEpoch())
            .setBootId(self.boot().id())
            .setLineage(toLineage(self))
            .setResult(toProto(result))
            .setWantsIntroduction(result == HandshakeResult.ACCEPTED && isSenderUnknown)
            .addAllVoters(
                result == HandshakeResult.REMOVED
                    ? voters.stream().map(MemberId::value).sorted().toList()
                    : List.of())
            .build(),
        allocator);
  }

  /// Decodes a handshake reply; empty if the frame is not a valid one.
  static Optional<HandshakeReply> decodeReply(byte[] frame) {
    try {
      return Optional.of(HandshakeReply.parseFrom(frame));
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
  }

  /// The identity of the replying member, or empty if the reply has no valid one.
  static Optional<PeerIdentity> extractIdentity(HandshakeReply reply) {
    return toIdentity(
        reply.getClusterId(),
        reply.getMemberId(),
        reply.getStoreUuid(),
        new Boot(reply.getBootEpoch(), reply.getBootId()),
        reply.getLineage());
  }

  private static Optional<PeerIdentity> toIdentity(
      long clusterId, long member, ByteString storeUuid, Boot boot, Lineage lineage) {
    if (storeUuid.size() != UUID_BYTES
        || boot.epoch() <= 0
        || lineage.getAppliedTerm() < 0
        || lineage.getAppliedIndex() < 0) {
      return Optional.empty();
    }
    ByteBuffer uuid = storeUuid.asReadOnlyByteBuffer();
    return Optional.of(
        new PeerIdentity(
            clusterId,
            new MemberId(member),
            new UUID(uuid.getLong(), uuid.getLong()),
            boot,
            new Incarnation(lineage.getIncarnationOrigin(), lineage.getIncarnationId()),
            new TermHistory.Position(
                new EntryId(lineage.getAppliedTerm(), lineage.getAppliedIndex()),
                lineage.getTermChecksum())));
  }

  private static Lineage.Builder toLineage(PeerIdentity self) {
    return Lineage.newBuilder()
        .setIncarnationOrigin(self.incarnation().origin())
        .setIncarnationId(self.incarnation().id())
        .setAppliedTerm(self.applied().entry().term())
        .setAppliedIndex(self.applied().entry().index())
        .setTermChecksum(self.applied().checksum());
  }

  private static ByteString toBytes(UUID uuid) {
    return ByteString.copyFrom(
        ByteBuffer.allocate(UUID_BYTES)
            .putLong(uuid.getMostSignificantBits())
            .putLong(uuid.getLeastSignificantBits())
            .flip());
  }

  /// Returns a description of the error if this reply prevents sending to `peer`, otherwise empty.
  static Optional<String> validateReply(
      HandshakeReply reply, PeerIdentity self, TermHistory history, MemberId peer) {
    if (reply.getResult() == HandshakeReply.Result.WRONG_CLUSTER
        || reply.getClusterId() != self.clusterId()) {
      return Optional.of("the peer belongs to cluster " + Long.toHexString(reply.getClusterId()));
    }
    Optional<String> conflict = findDataConflict(reply, self, history);
    if (conflict.isPresent()) {
      return conflict;
    }
    if (reply.getResult() == HandshakeReply.Result.REMOVED) {
      return Optional.of("this member was removed from the cluster");
    }
    if (reply.getMemberId() != peer.value()) {
      return Optional.of("member " + Long.toHexString(reply.getMemberId()) + " responded instead");
    }
    Optional<ProtocolMismatch> mismatch = ProtocolMismatch.find(reply, self, peer);
    if (mismatch.isPresent()) {
      return mismatch.map(ProtocolMismatch::describe);
    }
    return reply.getResult() == HandshakeReply.Result.ACCEPTED
        ? Optional.empty()
        : Optional.of("the peer rejected this member: " + describe(reply.getResult()));
  }

  /// Returns why this member's data directory cannot be used with the replying peer, if that is so.
  /// It gives no advice, because one peer cannot tell which of the two is right.
  static Optional<String> findDataConflict(
      HandshakeReply reply, PeerIdentity self, TermHistory history) {
    Optional<PeerIdentity> peer =
        extractIdentity(reply).filter(it -> it.clusterId() == self.clusterId());
    if (peer.isEmpty()) {
      return Optional.empty();
    }
    Incarnation incarnation = peer.get().incarnation();
    if (!incarnation.matches(self.incarnation())) {
      return Optional.of(
          "different incarnation: the peer has %s and this member has %s, so they were formed, restored or forced separately"
                  .formatted(incarnation, self.incarnation())
              + (incarnation.mayBeRestoredAlongWith(self.incarnation())
                  ? "; restore all members from the same file, with the same tool, --to-revision, and --bump-revision"
                  : ""));
    }
    if (reply.getResult() == HandshakeReply.Result.FORKED_HISTORY
        || history.conflictsWith(peer.get().applied())) {
      return Optional.of(
          ("forked history: the peer has applied up to index %d and this member up to %d, but not the same entries,"
                  + " so a volume was rolled back or cloned, and each side can have acknowledged writes that the other lacks")
              .formatted(peer.get().applied().entry().index(), history.lastIndex()));
    }
    if (reply.getResult() == HandshakeReply.Result.STORE_REPLACED) {
      return Optional.of(
          "store replaced: the peer has recorded a different data directory for this member, so the directory was wiped or restored");
    }
    return reply.getResult() == HandshakeReply.Result.STALE_EPOCH
        ? Optional.of(
            "stale epoch: the peer has seen a start of this member that its data directory has no record of, so the volume was rolled back")
        : Optional.empty();
  }

  /// Formats a handshake result for log messages, for example `wrong cluster`.
  static String describe(Enum<?> result) {
    return result.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static HandshakeReply.Result toProto(HandshakeResult result) {
    return switch (result) {
      case UNSUPPORTED_VERSION -> HandshakeReply.Result.UNSUPPORTED_VERSION;
      case WRONG_CLUSTER -> HandshakeReply.Result.WRONG_CLUSTER;
      case REMOVED -> HandshakeReply.Result.REMOVED;
      case DIFFERENT_INCARNATION -> HandshakeReply.Result.DIFFERENT_INCARNATION;
      case FORKED_HISTORY -> HandshakeReply.Result.FORKED_HISTORY;
      case STORE_REPLACED -> HandshakeReply.Result.STORE_REPLACED;
      case STALE_EPOCH -> HandshakeReply.Result.STALE_EPOCH;
      case WRONG_CERTIFICATE -> HandshakeReply.Result.WRONG_CERTIFICATE;
      case ACCEPTED -> HandshakeReply.Result.ACCEPTED;
    };
  }

  private static ByteBuf frame(MessageLite message, ByteBufAllocator allocator) {
    byte[] bytes = message.toByteArray();
    return allocator
        .ioBuffer(FrameDecoder.LENGTH_BYTES + bytes.length)
        .writeInt(bytes.length)
        .writeBytes(bytes);
  }
}
