package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.THIRD;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.quorum.VoteTally.Response;
import io.kvorum.raft.recovery.Incarnation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Member 2 was added while member 1 was down, so member 1 has no address for it (raft-T3). Member
/// 1 has no incarnation ID, and therefore ignores the introduction that would supply the address.
class UnknownPeerIT {
  private static final RaftMessage REPLY = new AppendReply.Matched(9);

  @TempDir private Path directory;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private TransportNode first;

  @BeforeEach
  void startFirst() throws IOException {
    first = start(FIRST_IDENTITY.withIncarnation(Incarnation.NONE));
    first.setPeer(THIRD, List.of());
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  static Stream<RaftMessage> replies() {
    return Stream.of(
        REPLY,
        new AppendReply.Conflict(9, new EntryId(2, 4)),
        new AppendReply.StaleTerm(),
        new HeartbeatReply(3, 0));
  }

  static Stream<RaftMessage> votesAndClientData() {
    return Stream.of(
        new PreVoteReply(Response.GRANTED, EntryId.NONE),
        new VoteReply(Response.GRANTED, EntryId.NONE),
        new ForwardedProposal(1, ByteString.copyFromUtf8("secret")));
  }

  @ParameterizedTest
  @MethodSource("replies")
  void unknownPeer_hasSentMessage_receivesReply(RaftMessage reply) throws Exception {
    TransportNode second = connectSecond();

    assertThat(send(SECOND, reply)).isTrue();

    assertThat(second.delivered.poll(15, SECONDS)).isEqualTo(new Envelope(FIRST, SECOND, 7, reply));
  }

  @ParameterizedTest
  @MethodSource("votesAndClientData")
  void unknownPeer_hasSentMessage_receivesNothingElse(RaftMessage message) throws Exception {
    TransportNode second = connectSecond();

    assertThat(send(SECOND, message)).isFalse();
    send(SECOND, REPLY);

    assertThat(second.delivered.poll(15, SECONDS)).isEqualTo(new Envelope(FIRST, SECOND, 7, REPLY));
  }

  /// Until its first message, the peer may not have persisted this member's identity.
  @Test
  void unknownPeer_hasSentNothing_receivesNothing() throws Exception {
    dialAsSecond();
    first.events.await("connected 2 INCOMING");

    send(SECOND, REPLY);

    assertThat(awaitDroppedCount()).isOne();
  }

  @Test
  void unknownPeer_connectsInPlaintextToTlsOnlyMember_receivesNothing() throws Exception {
    List<PeerAddress> tlsOnly = List.of(TransportNode.unreachableAddress(Security.TLS));
    first.transport().links().update(Map.of(FIRST, tlsOnly));
    dialAsSecond()
        .writeFrame(WireCodec.encode(PeerFixture.numberedMessage(SECOND, 3)).toByteArray());
    assertThat(first.nextDelivered()).isEqualTo(3);

    send(SECOND, REPLY);

    assertThat(awaitDroppedCount()).isOne();
  }

  @Test
  void unknownPeer_becomesMember_isDialed() throws Exception {
    TransportNode second = connectSecond();
    send(SECOND, REPLY);
    assertThat(second.delivered.poll(15, SECONDS)).isNotNull();

    first.setPeer(SECOND, second.addresses());
    first.events.await("round trip 2");

    assertThat(first.send(SECOND, 17)).isTrue();
    assertThat(second.nextDelivered()).isEqualTo(17);
  }

  private TransportNode start(PeerIdentity self) throws IOException {
    TransportNode node = new TransportNode(self, LIMITS, PeerTlsProvider.NONE);
    opened.push(node);
    return node.listen(
        Files.createDirectories(directory.resolve("of-" + self.member())),
        (_, _) -> {},
        Security.PLAINTEXT);
  }

  /// Starts member 2, and waits until member 1 has received a message from it.
  private TransportNode connectSecond() throws Exception {
    TransportNode second = start(SECOND_IDENTITY);
    second.setPeer(FIRST, first.addresses());
    second.events.await("connected 1 OUTGOING");
    assertThat(second.send(FIRST, 3)).isTrue();
    assertThat(first.nextDelivered()).isEqualTo(3);
    return second;
  }

  private RawPeer dialAsSecond() throws IOException {
    RawPeer raw = new RawPeer((InetSocketAddress) first.addresses().getFirst().socket());
    opened.push(raw);
    raw.sendHandshake(SECOND_IDENTITY).readReply();
    return raw;
  }

  private boolean send(MemberId to, RaftMessage message) {
    return first.transport().links().send(new Envelope(FIRST, to, 7, message));
  }

  /// Waits until member 1 has handled what was sent so far, and returns how much it has dropped.
  private long awaitDroppedCount() throws Exception {
    return first.transport().eventLoop().submit(() -> first.events.droppedOutgoing.get()).get();
  }
}
