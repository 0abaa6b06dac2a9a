package io.kvorum.client;

import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.core.RpcClient;
import io.kvorum.embedded.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;

/// Tests that a watch without events can resume after a compaction. Compacting requires a server of
/// its own.
class QuietWatchIT {
  @Test
  void kvorum_compactionAndReconnect_watchResumes() throws IOException {
    try (TestCluster kvorum = TestCluster.start()) {
      assertResumes(kvorum.endpoints().get(0));
    }
  }

  @Test
  void etcd_compactionAndReconnect_watchResumes() throws IOException {
    try (EtcdProcess etcd = EtcdProcess.start(0)) {
      assertResumes(etcd.endpoint());
    }
  }

  private static void assertResumes(URI server) throws IOException {
    RecordingListener<String> listener = new RecordingListener<>();
    try (Proxy proxy = new Proxy(server);
        KvorumClient client = KvorumClient.builder(proxy.endpoint()).timeout(TIMEOUT).build();
        RpcClient writer = RpcClient.builder(List.of(server)).callTimeout(TIMEOUT).build()) {
      client.watchPrefix("quiet", listener);
      Cache<String, String> progress =
          client.cachePrefix("quiet"); // shares the watch's notifications
      progress.awaitSynced(TIMEOUT);
      writer.kv().put("busy", "1").join();
      long revision = writer.kv().put("busy", "2").join().getHeader().getRevision();
      eventually().until(() -> progress.contents().revision() >= revision);

      writer.kv().compact(revision).join();
      proxy.dropConnections();
      writer.kv().put("quiet", "v").join();

      listener.awaitEvents("quiet=v");
      assertThat(listener.errors).isEmpty();
    }
  }

  /// Forwards TCP connections to a server.
  private static final class Proxy implements AutoCloseable {
    private final ServerSocket port = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    private final Queue<Socket> clients = new ConcurrentLinkedQueue<>();

    Proxy(URI server) throws IOException {
      new Thread(() -> accept(server)).start();
    }

    String endpoint() {
      return "127.0.0.1:" + port.getLocalPort();
    }

    private void accept(URI server) {
      try {
        while (true) {
          Socket client = port.accept();
          clients.add(client);
          Socket upstream = new Socket(server.getHost(), server.getPort());
          new Thread(() -> copy(client, upstream)).start();
          new Thread(() -> copy(upstream, client)).start();
        }
      } catch (IOException e) {
        // The proxy was closed.
      }
    }

    private static void copy(Socket from, Socket to) {
      try (from;
          to) {
        from.getInputStream().transferTo(to.getOutputStream());
      } catch (IOException e) {
        // The connection was dropped.
      }
    }

    void dropConnections() throws IOException {
      for (Socket client : List.copyOf(clients)) {
        client.close();
      }
    }

    @Override
    public void close() throws IOException {
      port.close();
      dropConnections();
    }
  }
}
