package io.kvorum.embedding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.Member;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.config.ConfigException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Uses the public API from outside its package, as an application would.
class KvorumServerIT {
  @TempDir private Path directory;

  private KvorumServer.Builder builder(String name) {
    return KvorumServer.builder()
        .set("name", name)
        .dataDir(directory.resolve(name))
        .ephemeralPorts()
        .set("unsafe-no-fsync", "true");
  }

  private static RpcClient connect(KvorumServer server) {
    return RpcClient.builder(server.endpoint().toString())
        .callTimeout(Duration.ofMinutes(1))
        .build();
  }

  @Test
  void ephemeralPorts_started_advertisesTheBoundPorts() throws Exception {
    try (KvorumServer server = builder("a").start();
        RpcClient client = connect(server)) {
      Member self = client.members().list().join().getMembers(0);

      assertThat(server.endpoint().getPort()).isPositive();
      assertThat(self.getClientURLsList()).map(URI::create).isEqualTo(server.endpoints());
      assertThat(self.getPeerURLsList()).map(URI::create).isEqualTo(server.peerEndpoints());
    }
  }

  @Test
  void closedServer_builderStartedAgain_keepsItsData() throws Exception {
    KvorumServer.Builder builder = builder("a");
    try (KvorumServer server = builder.start();
        RpcClient client = connect(server)) {
      client.kv().put("greeting", "hello").join();
    }

    try (KvorumServer server = builder.start();
        RpcClient client = connect(server)) {
      assertThat(client.kv().get("greeting").join().getKvs(0).getValue().toStringUtf8())
          .isEqualTo("hello");
    }
  }

  @Test
  void joinedMember_removed_notifiesItsListener() throws Exception {
    CountDownLatch removed = new CountDownLatch(1);
    try (KvorumServer first = builder("first").set("strict-reconfig-check", "false").start();
        KvorumServer _ =
            builder("second")
                .set("join", first.endpoint().toString())
                .onRemoval(removed::countDown)
                .start();
        RpcClient client = connect(first)) {
      long second = awaitPromotion(client, "second");

      client.members().remove(second).join();

      removed.await();
    }
  }

  /// Returns the member's ID once it is a voter, so that no membership change is pending.
  private static long awaitPromotion(RpcClient client, String name) throws InterruptedException {
    while (true) {
      for (Member member : client.members().list().join().getMembersList()) {
        if (member.getName().equals(name) && !member.getIsLearner()) {
          return member.getID();
        }
      }
      Thread.sleep(20);
    }
  }

  @Test
  void invalidValue_set_isRejectedImmediately() {
    assertThatThrownBy(() -> builder("a").set("listen-client-urls", "ftp://127.0.0.1:1"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("URL scheme must be");
  }

  @Test
  void conflictingSettings_started_failsBeforeCreatingFiles() {
    KvorumServer.Builder builder = builder("a").set("heartbeat-interval", "1000");

    assertThatThrownBy(builder::start)
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("--heartbeat-interval");
    assertThat(directory).isEmptyDirectory();
  }
}
