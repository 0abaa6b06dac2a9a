package io.kvorum.raft.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec.Decoded;
import io.kvorum.raft.proto.AppendReply;
import io.kvorum.raft.proto.AppendRequest;
import io.kvorum.raft.proto.Configuration;
import io.kvorum.raft.proto.Entry;
import io.kvorum.raft.proto.EntryId;
import io.kvorum.raft.proto.EntryKind;
import io.kvorum.raft.proto.Envelope;
import io.kvorum.raft.proto.ForwardedProposal;
import io.kvorum.raft.proto.HeartbeatRequest;
import io.kvorum.raft.proto.ProposalForward;
import io.kvorum.raft.proto.ProposalForwardReply;
import io.kvorum.raft.proto.RejectedProposal;
import io.kvorum.raft.proto.SnapshotOffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WireCodecTest {
  @ParameterizedTest
  @ValueSource(longs = {3, 17, 20260711})
  void everyKind_roundTrips(long seed) {
    RandomMessages random = new RandomMessages(seed);
    Set<Class<?>> seen = new HashSet<>();

    for (int i = 0; i < 400 * RandomMessages.KINDS; i++) {
      var envelope = random.next(i % RandomMessages.KINDS);
      seen.add(envelope.message().getClass());

      Decoded decoded = WireCodec.decode(WireCodec.encode(envelope).toByteArray());

      assertThat(decoded)
          .as("seed %d, message %d", seed, i)
          .isEqualTo(new Decoded.Messages(List.of(envelope)));
    }
    assertThat(seen).containsExactlyInAnyOrderElementsOf(leafTypes(RaftMessage.class));
  }

  @ParameterizedTest
  @ValueSource(longs = {5, 29})
  void corruptedBytes_decoded_neverThrow(long seed) {
    RandomMessages messages = new RandomMessages(seed);
    Random random = new Random(seed);
    for (int i = 0; i < 500 * RandomMessages.KINDS; i++) {
      byte[] bytes = WireCodec.encode(messages.next(i % RandomMessages.KINDS)).toByteArray();
      byte[] cut = Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
      for (int flips = random.nextInt(4); flips > 0 && cut.length > 0; flips--) {
        cut[random.nextInt(cut.length)] ^= (byte) (1 << random.nextInt(8));
      }

      assertThatCode(() -> WireCodec.decode(cut))
          .as("seed %d, message %d: %s", seed, i, Arrays.toString(cut))
          .doesNotThrowAnyException();
    }
  }

  @Test
  void serverMessage_encodedAndDecoded_isUnchanged() {
    ByteString largest = ByteString.copyFrom(new byte[WireCodec.MAX_SERVER_MESSAGE_BYTES]);

    for (ByteString serverMessage :
        List.of(ByteString.EMPTY, ByteString.copyFromUtf8("abc"), largest)) {
      byte[] sent =
          WireCodec.encodeServerMessage(new MemberId(-5), new MemberId(2), serverMessage)
              .toByteArray();

      assertThat(WireCodec.decode(sent))
          .isEqualTo(new Decoded.ServerMessage(new MemberId(-5), new MemberId(2), serverMessage));
    }
  }

  @Test
  void pingAndPong_roundTrip() {
    MemberId from = new MemberId(-5);
    MemberId to = new MemberId(2);

    assertThat(WireCodec.decode(WireCodec.encodePing(from, to, 77).toByteArray()))
        .isEqualTo(new Decoded.PingMessage(from, to, 77));
    assertThat(WireCodec.decode(WireCodec.encodePong(from, to, 78).toByteArray()))
        .isEqualTo(new Decoded.PongMessage(from, to, 78));
  }

  @Test
  void oversizedServerMessage_isNotEncoded_andDecodesAsMalformed() {
    ByteString serverMessage =
        ByteString.copyFrom(new byte[WireCodec.MAX_SERVER_MESSAGE_BYTES + 1]);

    assertThatThrownBy(
            () -> WireCodec.encodeServerMessage(new MemberId(1), new MemberId(2), serverMessage))
        .isInstanceOf(InvariantViolationException.class);
    assertMalformed(Envelope.newBuilder().setFrom(1).setTo(2).setServerMessage(serverMessage));
  }

  @Test
  void truncatedMessage_decoded_isMalformed() {
    byte[] bytes =
        Envelope.newBuilder()
            .setProposalForward(
                ProposalForward.newBuilder()
                    .addProposals(
                        ForwardedProposal.newBuilder().setPayload(ByteString.copyFromUtf8("abc"))))
            .build()
            .toByteArray();

    assertThat(WireCodec.decode(Arrays.copyOf(bytes, bytes.length - 1)))
        .isInstanceOf(Decoded.Malformed.class);
  }

  @Test
  void numbersBeyondTheSignedRange_decoded_areMalformed() {
    assertMalformed(Envelope.newBuilder().setTerm(-1));
    assertMalformed(
        Envelope.newBuilder()
            .setHeartbeatRequest(HeartbeatRequest.newBuilder().setCommitIndex(-5)));
    assertMalformed(append(EntryId.newBuilder().setTerm(1).setIndex(-1).build()));
    assertMalformed(
        append(
            EntryId.newBuilder().setTerm(1).setIndex(Long.MAX_VALUE).build(),
            Entry.newBuilder().setTerm(1).build()));
  }

  @Test
  void entriesWithImpossibleTerms_decoded_areMalformed() {
    EntryId previous = EntryId.newBuilder().setTerm(3).setIndex(17).build();

    assertMalformed(append(previous, Entry.newBuilder().setTerm(2).build()));
    assertMalformed(append(previous, Entry.newBuilder().setTerm(8).build()));
  }

  @Test
  void invalidConfiguration_decoded_isMalformed() {
    assertMalformed(offer(Configuration.newBuilder()));
    assertMalformed(offer(Configuration.newBuilder().addVoters(2).addVoters(1)));
    assertMalformed(offer(Configuration.newBuilder().addVoters(2).addVoters(2)));
    assertMalformed(offer(Configuration.newBuilder().addVoters(2).addLearners(2)));
    assertMalformed(offer(Configuration.newBuilder().addVoters(2).addNextLearners(3)));
    assertMalformed(offer(Configuration.newBuilder().addVoters(2).setAutoLeave(true)));
  }

  @Test
  void kindsFromNewerVersions_decoded_areUnknown() {
    EntryId previous = EntryId.newBuilder().setTerm(3).setIndex(17).build();

    assertUnknown(Envelope.newBuilder().setTerm(7));
    assertUnknown(Envelope.newBuilder().setAppendReply(AppendReply.getDefaultInstance()));
    assertUnknown(append(previous, Entry.newBuilder().setTerm(3).setKindValue(9).build()));
    assertUnknown(
        Envelope.newBuilder()
            .setProposalForward(
                ProposalForward.newBuilder()
                    .addProposals(
                        ForwardedProposal.newBuilder().setKind(EntryKind.CONFIGURATION))));
  }

  @Test
  void multipleForwardedProposals_decoded_yieldOneMessageEach() {
    var wire =
        Envelope.newBuilder()
            .setFrom(1)
            .setTo(2)
            .setTerm(7)
            .setProposalForward(
                ProposalForward.newBuilder()
                    .addProposals(ForwardedProposal.newBuilder().setToken(5))
                    .addProposals(ForwardedProposal.newBuilder().setToken(4)));

    assertThat(WireCodec.decode(wire.build().toByteArray()))
        .isEqualTo(
            new Decoded.Messages(
                List.of(
                    envelope(new RaftMessage.ForwardedProposal(5, ByteString.EMPTY)),
                    envelope(new RaftMessage.ForwardedProposal(4, ByteString.EMPTY)))));
  }

  @Test
  void everyRejection_encodedAndDecoded_isStillARejection() {
    for (ProposalRejection rejection : ProposalRejection.values()) {
      var sent = envelope(new RaftMessage.ForwardedProposalRejected(5, rejection));

      assertThat(WireCodec.decode(WireCodec.encode(sent).toByteArray()))
          .isInstanceOfSatisfying(
              Decoded.Messages.class, messages -> assertThat(messages.envelopes()).hasSize(1));
    }
    var later = RejectedProposal.newBuilder().setToken(5).setReasonValue(77);
    assertThat(
            WireCodec.decode(
                Envelope.newBuilder()
                    .setFrom(1)
                    .setTo(2)
                    .setTerm(7)
                    .setProposalForwardReply(ProposalForwardReply.newBuilder().addRejected(later))
                    .build()
                    .toByteArray()))
        .isEqualTo(
            new Decoded.Messages(
                List.of(
                    envelope(
                        new RaftMessage.ForwardedProposalRejected(
                            5, ProposalRejection.NOT_LEADER)))));
  }

  private static io.kvorum.raft.Envelope envelope(RaftMessage message) {
    return new io.kvorum.raft.Envelope(new MemberId(1), new MemberId(2), 7, message);
  }

  private static Envelope.Builder append(EntryId previous, Entry... entries) {
    return Envelope.newBuilder()
        .setTerm(7)
        .setAppendRequest(
            AppendRequest.newBuilder().setPrevious(previous).addAllEntries(List.of(entries)));
  }

  private static Envelope.Builder offer(Configuration.Builder configuration) {
    return Envelope.newBuilder()
        .setSnapshotOffer(SnapshotOffer.newBuilder().setConfiguration(configuration));
  }

  private static void assertMalformed(Envelope.Builder wire) {
    assertThat(WireCodec.decode(wire.build().toByteArray())).isInstanceOf(Decoded.Malformed.class);
  }

  private static void assertUnknown(Envelope.Builder wire) {
    assertThat(WireCodec.decode(wire.build().toByteArray())).isEqualTo(new Decoded.Unknown());
  }

  private static Set<Class<?>> leafTypes(Class<?> type) {
    Set<Class<?>> leafTypes = new HashSet<>();
    for (Class<?> permitted : type.getPermittedSubclasses()) {
      if (permitted.isSealed()) {
        leafTypes.addAll(leafTypes(permitted));
      } else {
        leafTypes.add(permitted);
      }
    }
    return leafTypes;
  }
}
