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

/// Tests members with TLS addresses, using [FakePeerTlsProvider].
class TlsPeersIT {
  @TempDir private Path directory;
  private final Deque<TransportNode> opened = new ArrayDeque<>();
  private final AtomicInteger snapshots = new AtomicInteger();

  @AfterEach
  void close() {
    opened.forEach(TransportNode::close);
    FakePeerTlsProvider.CERTIFICATE_ADDRESSES.clear();
  }

  private TransportNode start(PeerIdentity self, FakePeerTlsProvider tlsProvider, Security... ports)
      throws IOException {
    TransportNode node = new TransportNode(self, LIMITS, tlsProvider);
    opened.push(node);
    SnapshotConnectionHandler inbox = (_, _) -> snapshots.incrementAndGet();
    node.listen(Files.createTempDirectory(directory, "of-" + self.member()), inbox, ports);
    FakePeerTlsProvider.CERTIFICATE_ADDRESSES.putIfAbsent(self.member(), node.addresses());
    return node;
  }

  private TransportNode start(PeerIdentity self, Security... ports) throws IOException {
    return start(self, new FakePeerTlsProvider(self.member()), ports);
  }

  @Test
  void tlsAddresses_carryMessagesInBothDirections() throws Exception {
    TransportNode first = start(FIRST_IDENTITY, Security.TLS);
    TransportNode second = start(SECOND_IDENTITY, Security.TLS);

    first.setPeer(SECOND, second.addresses());
    second.setPeer(FIRST, first.addresses());

    first.events.await("round trip 2");
    second.events.await("round trip 1");
  }

  @Test
  void plaintextAndTlsAddress_tlsIsPreferred() throws Exception {
    FakePeerTlsProvider secondAddresses = new FakePeerTlsProvider(SECOND);
    TransportNode first = start(FIRST_IDENTITY, Security.PLAINTEXT);
    TransportNode second =
        start(SECOND_IDENTITY, secondAddresses, Security.PLAINTEXT, Security.TLS);

    first.setPeer(SECOND, second.addresses());

    first.events.await("connected 2 OUTGOING");
    assertThat(secondAddresses.accepted).hasValue(1);
  }

  @Test
  void tlsAddressRefusesConnection_plaintextAddressIsUsed() throws Exception {
    TransportNode first = start(FIRST_IDENTITY, Security.PLAINTEXT);
    TransportNode second = start(SECOND_IDENTITY, Security.PLAINTEXT);

    first.setPeer(
        SECOND,
        List.of(second.addresses().getFirst(), TransportNode.unreachableAddress(Security.TLS)));

    first.events.await("failed to connect 2");
    first.events.await("connected 2 OUTGOING");
  }

  @Test
  void otherMembersCertificate_isRejectedForMessagesAndSnapshots() throws Exception {
    TransportNode second = start(SECOND_IDENTITY, Security.TLS);
    TransportNode third = start(THIRD_IDENTITY, Security.TLS);
    TransportNode first = start(FIRST_IDENTITY, Security.TLS);
    second.setPeer(FIRST, first.addresses());
    try (TransportLogCapture lines = TransportLogCapture.attach();
        TransportNode liar =
            new TransportNode(
                PeerFixture.identity(FIRST, 99), LIMITS, new FakePeerTlsProvider(THIRD))) {
      liar.setPeer(SECOND, second.addresses());

      liar.events.await("failed to connect 2");
      assertThatThrownBy(() -> liar.transport().snapshots().open(SECOND))
          .hasMessageContaining("the peer rejected this member: wrong certificate");
      assertThat(lines.containing("the peer rejected this member: wrong certificate")).hasSize(1);
    }
    assertThat(second.delivered).isEmpty();
    assertThat(snapshots).hasValue(0);

    // The impostor's higher boot epoch was not recorded.
    first.setPeer(SECOND, second.addresses());
    first.events.await("connected 2 OUTGOING");
    third.setPeer(SECOND, second.addresses());
    third.events.await("connected 2 OUTGOING");
  }
}
