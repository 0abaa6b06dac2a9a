package io.kvorum.e2e.clients;

import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Generates clients in other languages from `proto/` and runs them against a plaintext server and
/// a mutual TLS server.
@Tag("full")
class GeneratedStubsIT {
  private static final TestCertificateAuthority CA = new TestCertificateAuthority("authority");

  @TempDir private static Path servers;
  private static ServerProcess plaintextServer;
  private static ServerProcess tlsServer;

  @TempDir private Path directory;

  @BeforeAll
  static void start() throws IOException {
    plaintextServer = ServerProcess.kvorum(Files.createDirectory(servers.resolve("plain")));
    tlsServer =
        ServerProcess.withTls(
            Files.createDirectory(servers.resolve("encrypted")),
            CA.issueTo(servers.resolve("certificates"), "server", "127.0.0.1"),
            List.of());
  }

  @AfterAll
  static void stop() {
    if (plaintextServer != null) {
      plaintextServer.close();
    }
    if (tlsServer != null) {
      tlsServer.close();
    }
  }

  @BeforeEach
  void issueCertificate() throws IOException {
    var _ = CA.issueTo(directory.resolve("user"), "user");
  }

  @Test
  void pythonStubs_generatedFromProtos_workAgainstBothServers() throws Exception {
    new GeneratedStubs(directory)
        .runPythonClient(plaintextServer.endpoint(), "https://" + tlsServer.endpoint());
  }

  @Test
  void goStubs_generatedFromProtos_workAgainstBothServers() throws Exception {
    new GeneratedStubs(directory)
        .runGoClient(plaintextServer.endpoint(), "https://" + tlsServer.endpoint());
  }
}
