package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerAddress.Security;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerServerIT {
  private static final int PENDING_WRITES = 100;

  @Test
  void writesOfKnownPeersArePending_close_returnsAfterTheLastOne(@TempDir Path directory)
      throws IOException {
    KnownPeers knownPeers =
        KnownPeers.open(DirectoryFiles.openDirectory(directory), FIRST_IDENTITY.storeUuid());
    PeerAddress address =
        new PeerAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Security.PLAINTEXT);
    PeerServer.Context context =
        new PeerServer.Context(
            knownPeers, _ -> false, _ -> {}, (_, _) -> {}, _ -> Optional.empty());

    try (TransportNode node = new TransportNode(FIRST_IDENTITY, LIMITS, PeerTlsProvider.NONE)) {
      PeerServer server = node.transport().listen(List.of(address), context);
      for (int i = 0; i < PENDING_WRITES; i++) {
        server.saveRejection(PeerFixture.identity(new MemberId(10 + i), 1));
      }
    }

    assertThat(knownPeers.all()).hasSize(PENDING_WRITES);
  }
}
