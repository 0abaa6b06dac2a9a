package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.peer.PeerAddress.Security;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Member 1 gets a backup fingerprint while it is connected to member 2, which was restored.
class BackupFingerprintIT {
  private static final OptionalLong RESTORED = OptionalLong.of(17);

  private final TransportNode first =
      new TransportNode(FIRST_IDENTITY, LIMITS, PeerTlsProvider.NONE);
  private final TransportNode second =
      new TransportNode(
          SECOND_IDENTITY.withBackupFingerprint(RESTORED), LIMITS, PeerTlsProvider.NONE);

  @BeforeEach
  void connect(@TempDir Path firstFiles, @TempDir Path secondFiles) throws Exception {
    var _ = first.listen(firstFiles, (_, _) -> {}, Security.PLAINTEXT);
    var _ = second.listen(secondFiles, (_, _) -> {}, Security.PLAINTEXT);
    first.setPeer(SECOND, second.addresses());
    first.events.await("connected 2 OUTGOING");
    second.setPeer(FIRST, first.addresses());
    second.events.await("connected 1 OUTGOING");
  }

  @AfterEach
  void close() {
    first.close();
    second.close();
  }

  @Test
  void openConnections_differentBackupFingerprint_areClosedAndRejected() throws Exception {
    first.transport().links().updateBackupFingerprint(OptionalLong.of(18));

    first.events.await("refused: member 2: different backup");
    second.events.await("refused: member 1: different backup");
    SnapshotDialer snapshots = (SnapshotDialer) first.transport().snapshots();
    assertThatThrownBy(
            () -> snapshots.open(SECOND, HandshakeCodec.Purpose.SNAPSHOT).channel().close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("different backup");
  }

  @Test
  void openConnections_sameBackupFingerprint_areReopened() throws Exception {
    first.transport().links().updateBackupFingerprint(RESTORED);

    first.events.await("connected 2 OUTGOING");
    second.events.await("connected 1 OUTGOING");
    assertThat(first.send(SECOND, 3)).isTrue();
    assertThat(second.nextDelivered()).isEqualTo(3);
  }
}
