package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.LIMITS;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.peer.PeerAddress.Security;
import io.kvorum.raft.recovery.Incarnation;
import io.kvorum.raft.recovery.TermHistory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Member 1 starts without data, and is connected to member 2, which has applied entry 3/17.
class LineageIT {
  private static final Incarnation INCARNATION = new Incarnation(5, 7);
  private static final TermHistory HISTORY = TermHistory.startingAt(new EntryId(3, 17));

  private final TransportNode first =
      new TransportNode(
          FIRST_IDENTITY.withIncarnation(Incarnation.NONE), LIMITS, PeerTlsProvider.NONE);
  private final TransportNode second =
      new TransportNode(SECOND_IDENTITY.withIncarnation(INCARNATION), LIMITS, PeerTlsProvider.NONE);

  @BeforeEach
  void connect(@TempDir Path firstFiles, @TempDir Path secondFiles) throws Exception {
    second.transport().links().setHistory(() -> HISTORY);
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
  void openConnections_differentIncarnation_areClosedAndRejected() throws Exception {
    first.transport().links().updateIncarnation(new Incarnation(5, 9));

    first.events.await("refused: member 2: different incarnation");
    second.events.await("refused: member 1: different incarnation");
    SnapshotDialer snapshots = (SnapshotDialer) first.transport().snapshots();
    assertThatThrownBy(
            () -> snapshots.open(SECOND, HandshakeCodec.Purpose.SNAPSHOT).channel().close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("different incarnation");
  }

  @Test
  void openConnections_sameIncarnation_stayOpen() throws Exception {
    first.transport().links().updateIncarnation(INCARNATION);

    first.events.await("a peer applied 3/17");
    assertThat(first.send(SECOND, 3)).isTrue();
    assertThat(second.nextDelivered()).isEqualTo(3);
  }

  /// raft-M18.
  @Test
  void openConnections_leaderHasOtherEntries_areClosedAndRejected() throws Exception {
    EntryId other = new EntryId(4, 17);
    first.transport().links().setHistory(() -> TermHistory.startingAt(other));

    assertThat(
            first
                .transport()
                .links()
                .send(new Envelope(FIRST, SECOND, 4, new AppendEntries(other, List.of(), 17))))
        .isTrue();

    first.events.await("refused: member 2: forked history");
    second.events.await("refused: member 1: forked history");
    assertThat(second.delivered).isEmpty();
  }
}
