package io.kvorum.e2e.differential;

import static io.kvorum.common.PortReservations.loopbackPort;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.tls.CertificateVerifier;
import io.kvorum.client.core.tls.HostnameTrustManager;
import io.kvorum.client.core.tls.Pem;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Kvorum and etcd accept the same certificates of a [CertificateMatrix] (decision 14).
@Tag("full")
class CertificatesDifferentialIT {
  private static final String HOST = "127.0.0.1";
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final int MAX_ATTEMPTS = 10;

  @TempDir Path directory;
  private CertificateMatrix matrix;
  private Path roots;

  @BeforeEach
  void createCertificates() throws Exception {
    OptionalProgram.ETCD.require();
    matrix = new CertificateMatrix();
    roots = Files.writeString(directory.resolve("ca.crt"), matrix.rootsPem());
  }

  @Test
  void certificates_presentedByClientsAndPeers_areValidatedAsInEtcd() throws Exception {
    Map<String, Boolean> etcd = acceptedByServer(ServerKind.ETCD, Map.of());
    Map<String, Boolean> kvorum = acceptedByServer(ServerKind.KVORUM, etcd);

    assertThat(etcd).containsEntry("client, valid", true).containsEntry("peer, valid", true);
    assertThat(etcd).containsEntry("client, expired root that was renewed", true);
    assertThat(etcd).containsEntry("client, expired", false).containsEntry("peer, expired", false);
    assertThat(differences(kvorum, etcd)).isEmpty();
  }

  @Test
  void certificates_presentedByServers_areValidatedAsInEtcd() throws Exception {
    Map<String, Boolean> etcdctl = new TreeMap<>();
    Map<String, Boolean> kvorum = new TreeMap<>();
    List<X509Certificate> trusted = Pem.certificates(Files.readAllBytes(roots));
    SSLContext client = SSLContext.getInstance("TLS");
    client.init(
        null,
        new TrustManager[] {new HostnameTrustManager(new CertificateVerifier(() -> trusted))},
        null);

    for (Map.Entry<String, X509Bundle> entry : matrix.cases().entrySet()) {
      SSLContext server = sslContextWith(entry.getValue());
      etcdctl.put(entry.getKey(), etcdctlAccepts(server));
      kvorum.put(entry.getKey(), accepts(client, server));
    }

    assertThat(etcdctl).containsEntry("valid", true).containsEntry("expired", false);
    assertThat(differences(kvorum, etcdctl)).isEmpty();
  }

  private boolean etcdctlAccepts(SSLContext server) throws Exception {
    try (ServerSocket listener = listen(server)) {
      Process etcdctl =
          new ProcessBuilder(
                  OptionalProgram.ETCDCTL.require().toString(),
                  "--endpoints=https://" + HOST + ":" + listener.getLocalPort(),
                  "--cacert=" + roots,
                  "--dial-timeout=1m",
                  "--command-timeout=1m",
                  "get",
                  "k")
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      try {
        return completesHandshake(listener);
      } finally {
        etcdctl.destroyForcibly().waitFor();
      }
    }
  }

  private static boolean accepts(SSLContext client, SSLContext server) throws Exception {
    try (ServerSocket listener = listen(server);
        SSLSocket socket =
            (SSLSocket) client.getSocketFactory().createSocket(HOST, listener.getLocalPort())) {
      FutureTask<Boolean> accepted = new FutureTask<>(() -> completesHandshake(listener));
      Thread.ofPlatform().daemon().start(accepted);
      try {
        socket.startHandshake();
      } catch (IOException _) {
        // Reported by the server side.
      }
      return accepted.get();
    }
  }

  private static ServerSocket listen(SSLContext server) throws IOException {
    ServerSocket listener =
        server.getServerSocketFactory().createServerSocket(0, 0, InetAddress.ofLiteral(HOST));
    listener.setSoTimeout(TIMEOUT_MILLIS);
    return listener;
  }

  private static boolean completesHandshake(ServerSocket listener) throws IOException {
    try (SSLSocket socket = (SSLSocket) listener.accept()) {
      socket.setTcpNoDelay(true);
      try {
        socket.startHandshake();
        return true;
      } catch (IOException _) {
        return false;
      }
    }
  }

  private static List<String> differences(Map<String, Boolean> kvorum, Map<String, Boolean> etcd) {
    return etcd.entrySet().stream()
        .filter(verdict -> !verdict.getValue().equals(kvorum.get(verdict.getKey())))
        .map(verdict -> verdict.getKey() + (verdict.getValue() ? " (rejected)" : " (accepted)"))
        .toList();
  }

  /// Starts a server, and presents every certificate on its client port and on its peer port.
  ///
  /// @param expected certificates that should be accepted are retried, because Kvorum switches its
  ///   TLS engine for some key types only after a failed handshake
  private Map<String, Boolean> acceptedByServer(ServerKind kind, Map<String, Boolean> expected)
      throws Exception {
    Path home = Files.createDirectory(directory.resolve(kind.name()));
    X509Bundle own = Objects.requireNonNull(matrix.cases().get("valid"));
    Path certificate = Files.writeString(home.resolve("tls.crt"), own.getCertificatePEM());
    Path key = Files.writeString(home.resolve("tls.key"), own.getPrivateKeyPEM());
    int clientPort = loopbackPort();
    int peerPort = loopbackPort();
    String clientUrl = "https://" + HOST + ":" + clientPort;
    String peerUrl = "https://" + HOST + ":" + peerPort;
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--data-dir=" + home.resolve("data"),
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=default=" + peerUrl,
                "--listen-metrics-urls=http://" + HOST + ":" + loopbackPort()));
    for (String prefix : List.of("--", "--peer-")) {
      flags.add(prefix + "cert-file=" + certificate);
      flags.add(prefix + "key-file=" + key);
      flags.add(prefix + "trusted-ca-file=" + roots);
      flags.add(prefix + "client-cert-auth");
    }

    Map<String, Boolean> results = new TreeMap<>();
    try (ServerProcess server = ServerProcess.spawn(kind, home, Map.of(), clientPort, flags)) {
      server.awaitHealthy();
      for (Map.Entry<String, X509Bundle> entry : matrix.cases().entrySet()) {
        for (int port : List.of(clientPort, peerPort)) {
          String name = (port == clientPort ? "client, " : "peer, ") + entry.getKey();
          int attempts = expected.getOrDefault(name, false) ? MAX_ATTEMPTS : 1;
          results.put(name, isServed(entry.getValue(), port, attempts));
        }
      }
    }
    return results;
  }

  /// Returns whether a request with this certificate gets a response.
  private static boolean isServed(X509Bundle certificate, int port, int attempts) throws Exception {
    for (int attempt = 0; attempt < attempts; attempt++) {
      try (Socket socket =
          sslContextWith(certificate).getSocketFactory().createSocket(HOST, port)) {
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.setTcpNoDelay(true);
        socket
            .getOutputStream()
            .write("GET /version HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".getBytes(US_ASCII));
        if (socket.getInputStream().read() == 'H') {
          return true;
        }
      } catch (SocketTimeoutException e) {
        throw e;
      } catch (IOException _) {
        // The server rejected the certificate.
      }
    }
    return false;
  }

  /// Returns a context that presents this certificate regardless of the CAs the peer requests.
  private static SSLContext sslContextWith(X509Bundle certificate) throws Exception {
    KeyManager keys = new FixedKeyManager(certificate);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {keys}, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    return context;
  }

  private static final class FixedKeyManager extends X509ExtendedKeyManager {
    private static final String ALIAS = "own";

    private final X509Bundle certificate;

    FixedKeyManager(X509Bundle certificate) {
      this.certificate = certificate;
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
      return ALIAS;
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
      return new String[] {ALIAS};
    }

    @Override
    public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
      return ALIAS;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return certificate.getCertificatePath();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return certificate.getKeyPair().getPrivate();
    }
  }
}
