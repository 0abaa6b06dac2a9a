package io.kvorum.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.ServerKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the simulated network with three etcd members: only the links that the test cuts are
/// affected.
@Tag("slow")
class ClusterIT {
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

  @TempDir private Path directory;
  private Cluster cluster;

  @BeforeEach
  void start() throws Exception {
    OptionalProgram.ETCD.require();
    cluster = Cluster.builder(directory).server(ServerKind.ETCD).proxied().start();
  }

  @AfterEach
  void stop() {
    if (cluster != null) { // null without etcd
      cluster.close();
    }
  }

  /// Writes a key through one member, retrying on failure because requests forwarded to a failed
  /// leader are lost.
  private long put(int member, String value) {
    long deadlineNanos = System.nanoTime() + LONG_TIMEOUT.toNanos();
    while (true) {
      try {
        return putOnce(member, value);
      } catch (CompletionException e) {
        if (System.nanoTime() > deadlineNanos) {
          throw e;
        }
      }
    }
  }

  private long putOnce(int member, String value) {
    String endpoint = cluster.endpoints().get(member);
    try (RpcClient client = RpcClient.builder(endpoint).callTimeout(SHORT_TIMEOUT).build()) {
      return client.kv().put("key", value).join().getHeader().getRevision();
    }
  }

  private void assertIsolated(int member) {
    assertThatThrownBy(() -> putOnce(member, "lost"))
        .isInstanceOf(CompletionException.class)
        .hasCauseInstanceOf(RpcException.class);
  }

  private void cutBothWays(Route route) {
    cluster.network().block(route);
    cluster.network().block(route.reverse());
  }

  @Test
  void isolatedMember_othersContinue_andItCatchesUpAfterHealing() {
    cutBothWays(new Route(0, 1));
    cutBothWays(new Route(0, 2));

    assertIsolated(0);
    long revision = put(1, "by the majority");
    assertThat(put(2, "again")).isGreaterThan(revision);

    cluster.network().heal();
    assertThat(put(0, "healed")).isGreaterThan(revision + 1);
  }

  @Test
  @Tag("full")
  void memberThatCannotSend_isAlsoIsolated() {
    cluster.network().block(new Route(0, 1));
    cluster.network().block(new Route(0, 2));

    assertIsolated(0);
    assertThat(put(1, "by the majority")).isPositive();

    cluster.network().heal();
    assertThat(put(0, "healed")).isPositive();
  }

  @Test
  @Tag("full")
  void killedAndPausedMember_othersContinue_andItRecovers() throws Exception {
    ClusterMember member = cluster.member(2);
    member.kill();
    assertThat(member.isRunning()).isFalse();
    assertThat(put(0, "of two")).isPositive();
    member.start();
    member.awaitHealthy();
    assertThat(put(2, "of three")).isPositive();

    member.pause();
    assertIsolated(2);
    assertThat(put(1, "of two again")).isPositive();
    member.resume();
    assertThat(put(2, "of three again")).isPositive();
  }
}
