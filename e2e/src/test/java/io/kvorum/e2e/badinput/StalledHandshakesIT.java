package io.kvorum.e2e.badinput;

import io.grpc.ChannelCredentials;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.StalledHandshakes;
import io.kvorum.e2e.TestCertificateAuthority;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Starts many TLS handshakes and never completes them, as in etcd advisory GHSA-6vch-q96h-7gc3.
@Tag("full")
class StalledHandshakesIT {
  private static final int HANDSHAKES = 1_000;
  private static final int NEW_CLIENTS = 5;

  @TempDir private Path directory;

  @Test
  void thousandStalledHandshakes_doNotDelayOtherClients() throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("authority");
    ChannelCredentials user = ca.issueTo(directory.resolve("user"), "user").credentials();
    try (ServerProcess server =
            ServerProcess.withTls(
                directory,
                ca.issueTo(directory.resolve("server"), "server", "127.0.0.1"),
                List.of());
        CanaryClient canary = CanaryClient.start(connect(server, user), "ordinary/", 200);
        StalledHandshakes _ = StalledHandshakes.open(server.clientPort(), HANDSHAKES)) {
      for (int i = 0; i < NEW_CLIENTS; i++) {
        try (TestClient client = TestClient.of(server, user)) {
          long _ = client.put("new/" + i, "served");
        }
      }

      canary.finish();
    }
  }

  private static TestClient connect(ServerProcess server, ChannelCredentials user) {
    TestClient client = TestClient.of(server, user);
    long _ = client.put("first", "call");
    return client;
  }
}
