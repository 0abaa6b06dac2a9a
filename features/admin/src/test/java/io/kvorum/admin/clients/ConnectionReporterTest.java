package io.kvorum.admin.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.admin.Connection;
import io.kvorum.proto.admin.MemberClients;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import io.kvorum.server.admission.MemoryLedger;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConnectionReporterTest {
  private static final int CONNECTIONS = 10_000;

  private final MemoryLedger budget = new MemoryLedger(1 << 20, 0, 2 * CONNECTIONS);
  private final ConnectionReporter reporter =
      new ConnectionReporter(budget::connections, Map::of, 1_000_000, Runnable::run);

  @BeforeEach
  void connect() {
    String longName = "n".repeat(1_000);
    for (int i = 1; i <= CONNECTIONS; i++) {
      ConnectionAccount connection = budget.open("10.0.0.1", () -> {});
      connection.authenticate(longName);
      connection.activity().recordUserAgent(longName);
      connection.activity().recordMessage(MessageKind.RESPONSE, i);
    }
  }

  @Test
  void manyConnections_reported_busiestAreListed() {
    MemberClients report = reporter.report(0, 3).join();

    assertThat(report.getConnectionCount()).isEqualTo(CONNECTIONS);
    assertThat(report.getConnectionsList())
        .extracting(Connection::getId)
        .containsExactly(1_010_000L, 1_009_999L, 1_009_998L);
  }

  @Test
  void manyConnections_reportedWithOffset_busiestAreSkipped() {
    MemberClients report = reporter.report(CONNECTIONS - 2, 3).join();

    assertThat(report.getConnectionCount()).isEqualTo(CONNECTIONS);
    assertThat(report.getConnectionsList())
        .extracting(Connection::getId)
        .containsExactly(1_000_002L, 1_000_001L);
  }

  @Test
  void longNames_reported_responseFitsInPeerMessage() {
    MemberClients report = reporter.report(0, 1_000).join();

    assertThat(report.getConnections(0).getPrincipal()).hasSize(128);
    assertThat(report.getSerializedSize())
        .isBetween(PeerRpc.MAX_RESPONSE_BYTES - 1_000, PeerRpc.MAX_RESPONSE_BYTES);
  }
}
