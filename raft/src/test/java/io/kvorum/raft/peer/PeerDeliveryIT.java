package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.THIRD;
import static io.kvorum.raft.peer.PeerFixture.THIRD_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.addressOf;
import static io.kvorum.raft.peer.PeerFixture.numberOf;
import static io.kvorum.raft.peer.PeerFixture.numberedMessage;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.common.PortReservations;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.peer.WireCodec.Decoded;
import io.kvorum.raft.proto.HandshakeReply;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerDeliveryIT {
  private final PeerFixture fixture = new PeerFixture();
  private final RecordingPeerListener linkEvents = new RecordingPeerListener();
  @TempDir Path directory;

  @AfterEach
  void closeFixture() throws Exception {
    fixture.close();
  }

  @Test
  void hundredThousandMessages_sent_arriveInOrder() throws Exception {
    PeerLimits largeLimits = withQueue(200_000, 64L << 20);
    PeerServer server = fixture.server(directory, 0, largeLimits);
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), largeLimits, linkEvents);
    linkEvents.await("connected 1 OUTGOING");

    for (long number = 1; number <= 100_000; number++) {
      links.send(numberedMessage(SECOND, number));
    }

    for (long number = 1; number <= 100_000; number++) {
      assertThat(numberOf(fixture.nextDelivered())).isEqualTo(number);
    }
    assertThat(linkEvents.droppedOutgoing.get()).isZero();
  }

  @Test
  void serverMessagesBetweenRaftMessages_sent_arriveInOrder() throws Exception {
    PeerLimits largeLimits = withQueue(20_000, 8L << 20);
    PeerServer server = fixture.server(directory, 0, largeLimits);
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), largeLimits, linkEvents);
    linkEvents.await("connected 1 OUTGOING");

    for (int number = 1; number <= 5_000; number++) {
      links.send(numberedMessage(SECOND, number));
      assertThat(links.send(FIRST, serverMessage("note " + number))).isTrue();
    }

    for (int number = 1; number <= 5_000; number++) {
      assertThat(numberOf(fixture.nextDelivered())).isEqualTo(number);
      assertThat(fixture.nextServerMessage()).isEqualTo("2 note " + number);
    }
    assertThat(fixture.arrivals)
        .containsExactlyElementsOf(
            Stream.generate(() -> List.of("message", "note"))
                .limit(5_000)
                .flatMap(List::stream)
                .toList());
  }

  @Test
  void serverMessage_toDisconnectedOrUnknownPeer_isNotQueued() throws Exception {
    PeerLinks links = fixture.links(SECOND_IDENTITY, unreachableAddress(), LIMITS, linkEvents);

    assertThat(links.send(FIRST, serverMessage("unheard"))).isFalse();
    assertThat(links.send(THIRD, serverMessage("unheard"))).isFalse();

    linkEvents.await("unreachable 1");
    assertThat(linkEvents.droppedOutgoing.get()).isEqualTo(2);
    assertThat(link(links).queuedMessages()).isZero();
  }

  @Test
  void serverMessage_wrongSenderOrRecipient_isDroppedAndCounted() throws Exception {
    PeerServer server = fixture.server(directory);
    RawPeer peer = fixture.raw(server).sendHandshake(SECOND_IDENTITY);
    peer.readReply();

    peer.writeFrame(
        WireCodec.encodeServerMessage(THIRD, FIRST, serverMessage("forged")).toByteArray());
    peer.writeFrame(
        WireCodec.encodeServerMessage(SECOND, THIRD, serverMessage("stray")).toByteArray());
    peer.writeFrame(
        WireCodec.encodeServerMessage(SECOND, FIRST, serverMessage("heard")).toByteArray());

    assertThat(fixture.nextServerMessage()).isEqualTo("2 heard");
    assertThat(fixture.serverEvents.count("dropped from 2")).isEqualTo(2);
  }

  @Test
  void largeMessages_sent_arriveIntact() throws Exception {
    PeerServer server = fixture.server(directory);
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), LIMITS, linkEvents);
    linkEvents.await("connected 1 OUTGOING");
    List<Envelope> sent = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      sent.add(large(i, 700_000 + i));
    }

    sent.forEach(links::send);

    for (Envelope expected : sent) {
      assertThat(fixture.nextDelivered()).isEqualTo(expected);
    }
  }

  @Test
  void messagesLargerThanFrame_sent_arriveIntactAndInOrder() throws Exception {
    PeerLimits largeLimits = withQueue(500, 64L << 20);
    PeerServer server = fixture.server(directory, 0, largeLimits);
    server.links().update(Map.of(SECOND, List.of()));
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), largeLimits, linkEvents);
    linkEvents.await("connected 1 OUTGOING");
    List<Envelope> sent =
        List.of(large(1, 5_000_000), numberedMessage(SECOND, 2), large(3, LIMITS.frameBytes()));

    sent.forEach(links::send);

    for (Envelope expected : sent) {
      assertThat(fixture.nextDelivered()).isEqualTo(expected);
    }
  }

  @Test
  void messageLargerThanQueue_sentToIdlePeer_isAccepted() throws Exception {
    PeerLimits smallLimits = withQueue(10, 1_000);
    PeerServer server = fixture.server(directory, 0, smallLimits);
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), smallLimits, linkEvents);
    linkEvents.await("connected 1 OUTGOING");

    assertThat(links.send(large(17, 3_000_000))).isTrue();

    assertThat(fixture.nextDelivered()).isEqualTo(large(17, 3_000_000));
  }

  @Test
  void oversizedMessage_sent_isDroppedAndConnectionStaysOpen() throws Exception {
    PeerServer server = fixture.server(directory);
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), LIMITS, linkEvents);
    linkEvents.await("connected 1 OUTGOING");

    links.send(large(1, LIMITS.messageBytes()));
    links.send(numberedMessage(SECOND, 17));

    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(17);
    assertThat(linkEvents.events).containsExactly("connected 1 OUTGOING", "unreachable 1");
  }

  @Test
  void serverRestarted_linkReconnects() throws Exception {
    PeerServer server = fixture.server(directory);
    InetSocketAddress address = addressOf(server);
    PeerLinks links = fixture.links(SECOND_IDENTITY, address, LIMITS, linkEvents);
    linkEvents.await("connected 1 OUTGOING");
    server.close();
    linkEvents.await("unreachable 1");
    for (int i = 0; i < 1000; i++) {
      links.send(numberedMessage(SECOND, 3));
    }
    linkEvents.await("failed to connect 1");
    linkEvents.await("failed to connect 1");

    fixture.server(directory, address.getPort(), LIMITS);
    linkEvents.await("connected 1 OUTGOING");
    links.send(numberedMessage(SECOND, 17));

    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(17);
    assertThat(linkEvents.count("unreachable 1")).isEqualTo(1);
    assertThat(linkEvents.droppedOutgoing.get()).isEqualTo(1000);
  }

  @Test
  void firstAddressUnreachable_connectsToSecond() throws Exception {
    PeerServer server = fixture.server(directory);
    PeerLinks links = fixture.links(SECOND_IDENTITY, unreachableAddress(), LIMITS, linkEvents);
    linkEvents.await("failed to connect 1");

    links.update(
        Map.of(
            FIRST,
            List.of(
                PeerAddress.plaintext(unreachableAddress()),
                PeerAddress.plaintext(
                    InetSocketAddress.createUnresolved(
                        "localhost", addressOf(server).getPort())))));

    linkEvents.await("connected 1 OUTGOING");
  }

  @Test
  void peerRemovedFromTheLinks_isDisconnectedAndSentNothing() throws Exception {
    PeerServer server = fixture.server(directory);
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), LIMITS, linkEvents);
    linkEvents.await("connected 1 OUTGOING");

    links.update(Map.of());
    links.send(numberedMessage(SECOND, 17));

    linkEvents.await("disconnected 1 OUTGOING");
    fixture.serverEvents.await("disconnected 2 INCOMING");
    assertThat(linkEvents.droppedOutgoing.get()).isEqualTo(1);
    assertThat(fixture.delivered).isEmpty();
  }

  @Test
  void addressChanged_connectionIsLost_connectsToNewAddress() throws Exception {
    PeerServer old = fixture.server(directory.resolve("old"));
    PeerServer moved = fixture.server(directory.resolve("moved"));
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(old), LIMITS, linkEvents);
    linkEvents.await("connected 1 OUTGOING");

    links.update(Map.of(FIRST, List.of(PeerAddress.plaintext(addressOf(moved)))));
    links.send(numberedMessage(SECOND, 3));
    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(3);
    assertThat(linkEvents.count("disconnected 1 OUTGOING")).isZero();
    old.close();
    linkEvents.await("disconnected 1 OUTGOING");
    linkEvents.await("connected 1 OUTGOING");
    links.send(numberedMessage(SECOND, 17));

    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(17);
  }

  @Test
  void peerDown_manySends_areNotQueued() throws Exception {
    PeerLinks links = fixture.links(SECOND_IDENTITY, unreachableAddress(), LIMITS, linkEvents);

    for (int i = 0; i < 10_000; i++) {
      links.send(large(i, 10_000));
    }

    assertThat(linkEvents.droppedOutgoing.get()).isEqualTo(10_000);
    assertThat(link(links).queuedMessages()).isZero();
    linkEvents.await("unreachable 1");
    assertThat(linkEvents.count("unreachable 1")).isEqualTo(1);
  }

  @Test
  void peerDoesNotRead_manySends_queueIsBoundedAndHeartbeatsComeFirst() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      PeerLinks links =
          fixture.links(
              SECOND_IDENTITY,
              new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort()),
              LIMITS,
              linkEvents);
      try (Socket silent = acceptManually(listener)) {
        linkEvents.await("connected 1 OUTGOING");

        int sends = 1000;
        for (int i = 0; i < sends; i++) {
          links.send(large(i, 50_000));
          assertThat(link(links).queuedBytes()).isLessThan(LIMITS.queueBytes() + 51_000);
          assertThat(link(links).queuedMessages()).isLessThanOrEqualTo(LIMITS.queueMessages());
        }
        linkEvents.await("unreachable 1");
        int waiting = queueSizeWhenSocketIsFull(link(links));
        links.send(PeerFixture.envelope(SECOND, new RaftMessage.Heartbeat(3, 17)));

        assertThat(waiting).isGreaterThan(50);
        int frames = (int) (sends - linkEvents.droppedOutgoing.get()) + 1;
        assertThat(frames).isLessThan(sends);
        assertThat(framesAfterHeartbeat(silent, frames)).isGreaterThanOrEqualTo(waiting);
      }
    }
  }

  @Test
  void peerReadsLargeMessageSlowly_heartbeatIsSentBetweenFragments() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      PeerLinks links =
          fixture.links(
              SECOND_IDENTITY,
              new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort()),
              PeerLimits.defaults(LIMITS.messageBytes()),
              linkEvents);
      try (Socket slow = acceptManually(listener)) {
        linkEvents.await("connected 1 OUTGOING");
        links.send(large(1, 16_000_000));
        queueSizeWhenSocketIsFull(link(links));

        links.send(PeerFixture.envelope(SECOND, new RaftMessage.Heartbeat(3, 17)));

        DataInputStream in = new DataInputStream(slow.getInputStream());
        long bytesBefore = 0;
        Decoded message = nextMessage(in);
        while (!(message instanceof Decoded.Messages)) {
          bytesBefore += message instanceof Decoded.Fragment(_, var content) ? content.size() : 0;
          message = nextMessage(in);
        }
        assertThat(bytesBefore).isBetween(1L, 15_999_999L);
      }
    }
  }

  private static Decoded nextMessage(DataInputStream in) throws IOException {
    byte[] frame = new byte[in.readInt()];
    in.readFully(frame);
    return WireCodec.decode(frame);
  }

  private static int queueSizeWhenSocketIsFull(PeerLink link) throws InterruptedException {
    int before = -1;
    int now = link.queuedMessages();
    while (now != before) {
      Thread.sleep(200); // the socket buffers keep filling for a while
      before = now;
      now = link.queuedMessages();
    }
    return now;
  }

  @Test
  void connectionDroppedRepeatedly_nothingArrivesTwice() throws Exception {
    PeerServer server = fixture.server(directory);
    PeerLinks links = fixture.links(SECOND_IDENTITY, addressOf(server), LIMITS, linkEvents);
    long number = 0;
    for (int round = 0; round < 30; round++) {
      linkEvents.await("connected 1 OUTGOING");
      for (int i = 0; i < 300; i++) {
        number++;
        links.send(numberedMessage(SECOND, number));
        if (i == 10 * round) {
          server.links().update(Map.of()); // closes connections from non-members
        }
      }
    }
    linkEvents.await("connected 1 OUTGOING");
    number++;
    links.send(numberedMessage(SECOND, number));

    List<Long> numbers = new ArrayList<>();
    while (numbers.isEmpty() || numbers.getLast() != number) {
      numbers.add(numberOf(fixture.nextDelivered()));
    }

    assertThat(numbers).doesNotHaveDuplicates().isSorted();
    assertThat(linkEvents.count("connected 1 OUTGOING")).isEqualTo(31);
  }

  @Test
  void secondConnectionFromPeer_replacesFirst() throws Exception {
    PeerServer server = fixture.server(directory);
    RawPeer first = fixture.raw(server).sendHandshake(SECOND_IDENTITY);
    assertThat(first.readReply().getResult()).isEqualTo(HandshakeReply.Result.ACCEPTED);

    RawPeer second = fixture.raw(server).sendHandshake(SECOND_IDENTITY);
    assertThat(second.readReply().getResult()).isEqualTo(HandshakeReply.Result.ACCEPTED);

    assertThat(first.readToEof()).isEmpty();
    second.writeFrame(WireCodec.encode(numberedMessage(SECOND, 17)).toByteArray());
    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(17);
    assertThat(fixture.serverEvents.events)
        .containsExactly("connected 2 INCOMING", "disconnected 2 INCOMING", "connected 2 INCOMING");
  }

  @Test
  void strayAndUnknownMessages_received_areDroppedAndCounted() throws Exception {
    PeerServer server = fixture.server(directory);
    RawPeer peer = fixture.raw(server).sendHandshake(SECOND_IDENTITY);
    peer.readReply();
    Envelope misaddressed = new Envelope(SECOND, THIRD, 7, new RaftMessage.ReadIndexRequest(3));

    peer.writeFrame(WireCodec.encode(misaddressed).toByteArray());
    peer.writeFrame(WireCodec.encode(numberedMessage(THIRD, 4)).toByteArray());
    peer.writeFrame(
        WireCodec.encode(numberedMessage(SECOND, 5)).toBuilder()
            .clearMessage()
            .build()
            .toByteArray());
    peer.writeFrame(WireCodec.encode(numberedMessage(SECOND, 17)).toByteArray());

    assertThat(numberOf(fixture.nextDelivered())).isEqualTo(17);
    assertThat(fixture.serverEvents.count("dropped from 2")).isEqualTo(3);
  }

  @Test
  void twoPeers_connected_bytesAreCountedOnBothSides() throws Exception {
    PeerServer server = fixture.server(directory);
    RecordingPeerListener thirdEvents = new RecordingPeerListener();
    PeerLinks second = fixture.links(SECOND_IDENTITY, addressOf(server), LIMITS, linkEvents);
    PeerLinks third = fixture.links(THIRD_IDENTITY, addressOf(server), LIMITS, thirdEvents);
    linkEvents.await("connected 1 OUTGOING");
    thirdEvents.await("connected 1 OUTGOING");

    second.send(numberedMessage(SECOND, 5));
    third.send(numberedMessage(THIRD, 6));

    assertThat(List.of(numberOf(fixture.nextDelivered()), numberOf(fixture.nextDelivered())))
        .containsExactlyInAnyOrder(5L, 6L);
    server.close();
    assertThat(linkEvents.sentBytes.get() + thirdEvents.sentBytes.get())
        .isEqualTo(fixture.serverEvents.receivedBytes.get())
        .isPositive();
  }

  private static PeerLink link(PeerLinks links) {
    return Objects.requireNonNull(links.link(FIRST));
  }

  /// Accepts a connection and its handshake, then reads nothing more.
  private static Socket acceptManually(ServerSocket listener) throws IOException {
    Socket socket = listener.accept();
    socket.setSoTimeout(15_000);
    DataInputStream in = new DataInputStream(socket.getInputStream());
    in.readFully(new byte[in.readInt()]);
    byte[] reply =
        HandshakeReply.newBuilder()
            .setProtocolVersion(HandshakeValidator.MAX_VERSION)
            .setClusterId(FIRST_IDENTITY.clusterId())
            .setMemberId(FIRST.value())
            .setStoreUuid(ByteString.copyFrom(new byte[16]))
            .setBootEpoch(1)
            .setResult(HandshakeReply.Result.ACCEPTED)
            .build()
            .toByteArray();
    socket.getOutputStream().write(new byte[] {0, 0, 0, (byte) reply.length});
    socket.getOutputStream().write(reply);
    return socket;
  }

  private static int framesAfterHeartbeat(Socket socket, int frames) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    int after = -1;
    for (int i = 0; i < frames; i++) {
      byte[] frame = new byte[in.readInt()];
      in.readFully(frame);
      if (after >= 0 || frame.length < 1000) {
        after++;
      }
    }
    return after;
  }

  private static Envelope large(long number, int bytes) {
    return PeerFixture.envelope(
        SECOND, new RaftMessage.ForwardedProposal(number, ByteString.copyFrom(new byte[bytes])));
  }

  private static ByteString serverMessage(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static InetSocketAddress unreachableAddress() throws IOException {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), PortReservations.loopbackPort());
  }

  private static PeerLimits withQueue(int messages, long bytes) {
    return new PeerLimits(
        LIMITS.frameBytes(),
        LIMITS.messageBytes(),
        messages,
        bytes,
        LIMITS.inFlightBytes(),
        LIMITS.pendingHandshakes(),
        LIMITS.handshakeTimeout(),
        LIMITS.initialBackoff(),
        LIMITS.maxBackoff(),
        LIMITS.tcpUserTimeout(),
        LIMITS.unansweredPings(),
        LIMITS.snapshotIdleTimeout(),
        LIMITS.snapshotConnections());
  }
}
