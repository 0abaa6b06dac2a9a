package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.THIRD;
import static io.kvorum.raft.peer.PeerFixture.THIRD_IDENTITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.snapshot.SnapshotConnectionHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests members with TLS addresses, using [FakePeerEncryption].
class EncryptedPeersIT {
  @TempDir private Path directory;
  private final Deque<TransportNode> opened = new ArrayDeque<>();
  private final AtomicInteger snapshots = new AtomicInteger();

  @AfterEach
  void close() {
    opened.forEach(TransportNode::close);
    FakePeerEncryption.CERTIFIED.clear();
  }

  private TransportNode start(PeerIdentity self, FakePeerEncryption encryption, Security... ports)
      throws IOException {
    TransportNode node = new TransportNode(self, LIMITS, encryption);
    opened.push(node);
    SnapshotConnectionHandler inbox = (_, _) -> snapshots.incrementAndGet();
    node.listen(Files.createTempDirectory(directory, "of-" + self.member()), inbox, ports);
    FakePeerEncryption.CERTIFIED.putIfAbsent(self.member(), node.addresses());
    return node;
  }

  private TransportNode start(PeerIdentity self, Security... ports) throws IOException {
    return start(self, new FakePeerEncryption(self.member()), ports);
  }

  @Test
  void encryptedAddresses_carryMessagesInBothDirections() throws Exception {
    TransportNode first = start(FIRST_IDENTITY, Security.ENCRYPTED);
    TransportNode second = start(SECOND_IDENTITY, Security.ENCRYPTED);

    first.follow(SECOND, second.addresses());
    second.follow(FIRST, first.addresses());

    first.events.await("round trip 2");
    second.events.await("round trip 1");
  }

  @Test
  void plainAndEncryptedAddress_theEncryptedOneIsUsed() throws Exception {
    FakePeerEncryption ofSecond = new FakePeerEncryption(SECOND);
    TransportNode first = start(FIRST_IDENTITY, Security.PLAIN);
    TransportNode second = start(SECOND_IDENTITY, ofSecond, Security.PLAIN, Security.ENCRYPTED);

    first.follow(SECOND, second.addresses());

    first.events.await("connected 2 OUTGOING");
    assertThat(ofSecond.accepted).hasValue(1);
  }

  @Test
  void encryptedAddressRefusesConnection_plainAddressIsUsed() throws Exception {
    TransportNode first = start(FIRST_IDENTITY, Security.PLAIN);
    TransportNode second = start(SECOND_IDENTITY, Security.PLAIN);

    first.follow(
        SECOND,
        List.of(second.addresses().getFirst(), TransportNode.deadAddress(Security.ENCRYPTED)));

    first.events.await("failed to connect 2");
    first.events.await("connected 2 OUTGOING");
  }

  @Test
  void certificateOfAnotherMember_isRejectedForMessagesAndSnapshots() throws Exception {
    TransportNode second = start(SECOND_IDENTITY, Security.ENCRYPTED);
    TransportNode third = start(THIRD_IDENTITY, Security.ENCRYPTED);
    TransportNode first = start(FIRST_IDENTITY, Security.ENCRYPTED);
    second.follow(FIRST, first.addresses());
    try (LogLines lines = LogLines.collect();
        TransportNode liar =
            new TransportNode(
                PeerFixture.identity(FIRST, 99), LIMITS, new FakePeerEncryption(THIRD))) {
      liar.follow(SECOND, second.addresses());

      liar.events.await("failed to connect 2");
      assertThatThrownBy(() -> liar.transport().snapshots().open(SECOND))
          .hasMessageContaining("the peer rejected this member: wrong certificate");
      assertThat(lines.containing("the peer rejected this member: wrong certificate")).hasSize(1);
    }
    assertThat(second.delivered).isEmpty();
    assertThat(snapshots).hasValue(0);

    // The impostor's higher boot epoch was not recorded.
    first.follow(SECOND, second.addresses());
    first.events.await("connected 2 OUTGOING");
    third.follow(SECOND, second.addresses());
    third.events.await("connected 2 OUTGOING");
  }
}
