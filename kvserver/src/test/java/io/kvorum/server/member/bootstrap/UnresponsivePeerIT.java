package io.kvorum.server.member.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.TlsFlags;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Tests startup with peers that accept connections but never respond, like a TCP proxy whose
/// backend is not up yet.
@Tag("full")
class UnresponsivePeerIT {
  @TempDir private Path directory;

  private static ServerSocket unresponsivePeer() throws IOException {
    return new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
  }

  @Test
  void firstPeerUnresponsive_fetchMembers_queriesNextPeerConcurrently() throws Exception {
    EmbeddedMember running = EmbeddedMember.in(directory, "running");
    TlsConfig tls = running.config(List.of(running)).tls().peers();
    try (KvorumServer _ = running.start(List.of(running));
        ExecutorService executor = Executors.newCachedThreadPool();
        ServerSocket first = unresponsivePeer();
        ServerSocket second = unresponsivePeer()) {
      io.kvorum.replica.proto.storage.Member peers =
          io.kvorum.replica.proto.storage.Member.newBuilder()
              .addPeerUrls("http://127.0.0.1:" + first.getLocalPort())
              .addPeerUrls("http://127.0.0.1:" + second.getLocalPort())
              .addPeerUrls(running.peerUrl())
              .build();

      Future<Optional<RemoteClusterClient.ClusterInfo>> known =
          executor.submit(() -> RemoteClusterClient.of(List.of(peers), tls).fetchClusterInfo());

      // The first request is still open when the second one arrives.
      try (Socket toFirst = first.accept();
          Socket _ = second.accept()) {
        assertThat(isOpen(toFirst)).isTrue();
        assertThat(known.get()).isPresent();
      }
    }
  }

  /// Otherwise concurrent requests would overwrite each other's certificate and key.
  @Test
  void peerAutoTls_membersAreFetched_certificateExistsBeforeTheFirstRequest() throws Exception {
    EmbeddedMember joiner = EmbeddedMember.in(directory, "joiner");
    TlsConfig tls =
        EmbeddedMember.resolve(
                joiner
                    .builder(List.of(joiner))
                    .set("listen-peer-urls", "https://127.0.0.1:" + joiner.peerPort())
                    .setAll(TlsFlags.selfSigned().forPeers()))
            .tls()
            .peers();
    try (ExecutorService executor = Executors.newCachedThreadPool();
        ServerSocket peer = unresponsivePeer()) {
      io.kvorum.replica.proto.storage.Member member =
          io.kvorum.replica.proto.storage.Member.newBuilder()
              .addPeerUrls("https://127.0.0.1:" + peer.getLocalPort())
              .build();

      var _ =
          executor.submit(() -> RemoteClusterClient.of(List.of(member), tls).fetchClusterInfo());

      try (Socket _ = peer.accept()) {
        assertThat(tls.serverCertificate().orElseThrow().certificate()).isNotEmptyFile();
      }
    }
  }

  @Test
  void tlsHandshakeTimesOut_fetchMembers_retries() throws Exception {
    EmbeddedMember joiner = EmbeddedMember.in(directory, "joiner");
    TlsConfig tls = joiner.config(List.of(joiner)).tls().peers();
    try (ExecutorService executor = Executors.newCachedThreadPool();
        ServerSocket peer = unresponsivePeer()) {
      peer.setSoTimeout(40_000);
      io.kvorum.replica.proto.storage.Member member =
          io.kvorum.replica.proto.storage.Member.newBuilder()
              .addPeerUrls("https://127.0.0.1:" + peer.getLocalPort())
              .build();

      Future<Optional<RemoteClusterClient.ClusterInfo>> known =
          executor.submit(() -> RemoteClusterClient.of(List.of(member), tls).fetchClusterInfo());

      try (Socket _ = peer.accept()) {
        // A member closes the connection after its own handshake timeout.
        assertThatThrownBy(() -> known.get(5, TimeUnit.SECONDS))
            .isInstanceOf(TimeoutException.class);
      }
      try (Socket _ = peer.accept();
          Socket _ = peer.accept()) {
        assertThat(known).isNotDone();
      } finally {
        var _ = known.cancel(true);
      }
    }
  }

  private static boolean isOpen(Socket socket) throws IOException {
    socket.setSoTimeout(1);
    try {
      var _ = socket.getInputStream().readAllBytes();
      return false;
    } catch (SocketTimeoutException _) {
      return true;
    }
  }

  @Test
  void unresponsiveTlsPeers_firstStart_logsReasonForWaiting() throws Exception {
    BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(event.getMessage() + " " + event.getKeyValuePairs());
          }
        };
    Logger logger =
        (Logger) LoggerFactory.getLogger("io.kvorum.server.member.bootstrap.StartupProgressLogger");
    logger.setLevel(Level.INFO);
    appender.start();
    logger.addAppender(appender);
    EmbeddedMember member = EmbeddedMember.in(directory, "first");
    List<ServerSocket> peers = new ArrayList<>();
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      // With this many peers, the wait is well above the threshold for logging.
      Map<String, List<URI>> cluster = new TreeMap<>();
      cluster.put("first", List.of(URI.create(member.peerUrl())));
      for (int i = 0; i < 8; i++) {
        peers.add(unresponsivePeer());
        cluster.put(
            "peer" + i, List.of(URI.create("https://127.0.0.1:" + peers.getLast().getLocalPort())));
      }

      Future<KvorumServer> start =
          executor.submit(() ->
              member
                  .builder(List.of(member))
                  .set("initial-cluster", EmbeddedMember.initialCluster(cluster))
                  .set("bootstrap-with-quorum", "true")
                  .start());

      try {
        awaitLine(lines, "https://127.0.0.1:" + peers.getFirst().getLocalPort());
        awaitLine(lines, "a leader");
      } finally {
        var _ = start.cancel(true);
      }
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
      for (ServerSocket peer : peers) {
        peer.close();
      }
    }
  }

  private static void awaitLine(BlockingQueue<String> lines, String text)
      throws InterruptedException {
    String line;
    do {
      line = lines.take();
    } while (!line.contains(text));
    assertThat(line).startsWith("startup is waiting");
  }
}
