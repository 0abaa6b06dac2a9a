package io.kvorum.e2e.badinput;

import static io.kvorum.common.PortReservations.loopbackPort;

import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends malformed input to every port of two members, one of which requires mutual TLS; see
/// [FuzzRun].
@Tag("full")
class PortFuzzIT {
  private static final int SECONDS = FuzzRun.seconds(10);

  @TempDir private Path directory;

  @Test
  void malformedInput_sentToAllPorts_doesNotAffectOtherClients() throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("authority");
    X509Bundle user = ca.issue("user", "127.0.0.1");
    int peerPort = loopbackPort();
    int tlsPeerPort = loopbackPort();
    try (FuzzedMember plain = startPlaintextMember(peerPort);
        FuzzedMember encrypted = startTlsMember(tlsPeerPort, ca, user)) {
      List<PortFuzzer> ports = new ArrayList<>();
      ports.addAll(ports(plain, peerPort));
      ports.addAll(tlsPorts(encrypted, tlsPeerPort, contextOf(user)));

      FuzzRun.run(SECONDS, List.of(plain, encrypted), ports);
    }
  }

  private FuzzedMember startPlaintextMember(int peerPort) throws IOException {
    ServerProcess server =
        ServerProcess.kvorum(
            Files.createDirectory(directory.resolve("plain")),
            FuzzedMember.SMALL_HEAP,
            "--listen-peer-urls=http://127.0.0.1:" + peerPort);
    return FuzzedMember.of(server, TestClient.of(server));
  }

  private FuzzedMember startTlsMember(int peerPort, TestCertificateAuthority ca, X509Bundle user)
      throws IOException {
    Path home = Files.createDirectory(directory.resolve("encrypted"));
    ServerProcess server =
        ServerProcess.withTls(
            home,
            FuzzedMember.SMALL_HEAP,
            ca.issueTo(home.resolve("own"), "server", "127.0.0.1"),
            List.of(),
            "--listen-peer-urls=https://127.0.0.1:" + peerPort);
    CertificateFiles files =
        new CertificateFiles(
            home.resolve("user"), CertificateFiles.RotationMode.PER_FILE, user, ca);
    return FuzzedMember.of(server, TestClient.of(server, files.credentials()));
  }

  /// Returns a client context that presents this certificate and trusts its CA.
  private static SSLContext contextOf(X509Bundle certificate) throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        certificate.toKeyManagerFactory().getKeyManagers(),
        certificate.toTrustManagerFactory().getTrustManagers(),
        null);
    return context;
  }

  private static List<Recording> peerRecordings(FuzzedMember receiver) {
    return Recording.ofPeers(receiver.self().getClusterId(), receiver.self().getMemberId());
  }

  private static List<PortFuzzer> ports(FuzzedMember member, int peerPort) {
    return List.of(
        new PortFuzzer(
            "clients", member.server().clientPort(), Optional.empty(), Recording.ofClients()),
        new PortFuzzer("members", peerPort, Optional.empty(), peerRecordings(member)));
  }

  private static List<PortFuzzer> tlsPorts(FuzzedMember member, int members, SSLContext user)
      throws IOException {
    int clients = member.server().clientPort();
    List<Recording> clientRecordings = Recording.ofClients();
    List<Recording> peerRecordings = peerRecordings(member);
    return List.of(
        new PortFuzzer(
            "clients with TLS",
            clients,
            Optional.empty(),
            withTls(clients, user, clientRecordings)),
        new PortFuzzer(
            "members with TLS", members, Optional.empty(), withTls(members, user, peerRecordings)),
        new PortFuzzer("clients inside TLS", clients, Optional.of(user), clientRecordings),
        new PortFuzzer("members inside TLS", members, Optional.of(user), peerRecordings));
  }

  /// Returns these recordings plus an equal number of TLS handshakes.
  private static List<Recording> withTls(int port, SSLContext user, List<Recording> plainText)
      throws IOException {
    Recording tls12 = Recording.ofTls(port, user, "TLSv1.2");
    Recording tls13 = Recording.ofTls(port, user, "TLSv1.3");
    List<Recording> all = new ArrayList<>(plainText);
    for (int i = 0; i < plainText.size(); i++) {
      all.add(i % 2 == 0 ? tls12 : tls13);
    }
    return all;
  }
}
