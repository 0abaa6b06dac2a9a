package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.peer.PeerAddress.Traffic;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Member 1 sends to member 2 while the encryption has their connections replaced (decision 8).
@Timeout(120)
class GoodbyeTest {
  private static final String CONNECTED = "connected 2 OUTGOING";
  private static final int MESSAGES_UNDER_WAY = 200;

  @TempDir private Path directory;
  private final NamedEncryption ofSender = new NamedEncryption(FIRST);
  private final NamedEncryption ofReceiver = new NamedEncryption(SECOND);
  private final TransportNode sender = new TransportNode(FIRST_IDENTITY, LIMITS, ofSender);
  private final TransportNode receiver = new TransportNode(SECOND_IDENTITY, LIMITS, ofReceiver);

  @BeforeEach
  void listen() throws IOException {
    sender.listen(Files.createDirectory(directory.resolve("1")), (_, _) -> {}, Traffic.ENCRYPTED);
    receiver.listen(Files.createDirectory(directory.resolve("2")), (_, _) -> {}, Traffic.ENCRYPTED);
    NamedEncryption.CERTIFIED.put(FIRST, sender.addresses());
    NamedEncryption.CERTIFIED.put(SECOND, receiver.addresses());
  }

  @AfterEach
  void close() {
    sender.close();
    receiver.close();
    NamedEncryption.CERTIFIED.clear();
  }

  /// Waits for both directions. A connection that is still in its handshake would miss the notice,
  /// and the sender would fall back to it.
  private void connect(List<PeerAddress> ofSecond) throws InterruptedException {
    NamedEncryption.CERTIFIED.put(SECOND, ofSecond);
    sender.follow(SECOND, ofSecond);
    receiver.follow(FIRST, sender.addresses());
    sender.events.await(CONNECTED);
    receiver.events.await("connected 1 OUTGOING");
  }

  /// Tells these connections that they will be closed, but none that replaces one of them.
  private static void distrust(Collection<Channel> atSender, Collection<Channel> atReceiver) {
    for (Channel channel : Stream.concat(atSender.stream(), atReceiver.stream()).toList()) {
      channel.pipeline().fireUserEventTriggered(PeerEncryption.Notice.CLOSING);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "true, false, true",
    "false, true, true",
    "true, true, true",
    "true, false, false",
    "false, true, false"
  })
  void connections_replacedAgainAndAgain_everyMessageArrivesOnceAndInOrder(
      boolean bySender, boolean byReceiver, boolean canDial) throws Exception {
    connect(canDial ? receiver.addresses() : List.of(TransportNode.nowhere(Traffic.ENCRYPTED)));
    long sent = 0;
    long received = 0;

    for (int connections = 1; connections <= 10; connections++) {
      distrust(
          bySender ? ofSender.channels : List.of(), byReceiver ? ofReceiver.channels : List.of());
      while (sender.events.count(CONNECTED) <= connections) {
        while (sent - received < MESSAGES_UNDER_WAY) {
          assertThat(sender.send(SECOND, ++sent)).isTrue();
        }
        assertThat(receiver.nextDelivered()).isEqualTo(++received);
      }
    }

    while (received < sent) {
      assertThat(receiver.nextDelivered()).isEqualTo(++received);
    }
  }

  @Test
  void longMessage_isBeingSentInParts_arrivesWhole() throws Exception {
    connect(receiver.addresses());
    ByteString payload = ByteString.copyFrom(new byte[12 << 20]);
    Envelope proposal = new Envelope(FIRST, SECOND, 7, new ForwardedProposal(1, payload));

    assertThat(sender.transport().links().send(proposal)).isTrue();
    distrust(ofSender.channels, List.of());

    assertThat(proposal.equals(receiver.delivered.poll(60, TimeUnit.SECONDS))).isTrue();
  }

  @Test
  void peer_isNotAcceptedAgain_messagesAreDroppedAfterAWhile() throws Exception {
    connect(receiver.addresses());
    NamedEncryption.CERTIFIED.clear();

    distrust(List.of(), ofReceiver.channels);

    sender.events.await("unreachable 2");
    assertThat(sender.send(SECOND, 1)).isFalse();
  }
}
