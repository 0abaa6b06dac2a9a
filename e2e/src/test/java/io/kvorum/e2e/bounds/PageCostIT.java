package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reads pages of a large range. Each response also counts the keys that follow the page.
@Tag("full")
class PageCostIT {
  private static final int PAGE = 500;
  private static final SmallKeys MANY = new SmallKeys("many/", 300_000);

  @TempDir static Path directory;
  private static ServerProcess server;
  private static ManagedChannel channel;

  @BeforeAll
  static void load() throws Exception {
    server = ServerProcess.kvorum(directory);
    channel = server.newChannel();
    MANY.load(channel);
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  @Test
  void manyKeys_pageAtTheStart_countsTheRemainingKeys() {
    assertPage(0);
  }

  @Test
  void manyKeys_pageInTheMiddle_countsTheRemainingKeys() {
    assertPage(MANY.count() / 2 + 77);
  }

  @Test
  void manyKeys_pageAtTheEnd_countsTheRemainingKeys() {
    assertPage(MANY.count() - PAGE);
  }

  private static void assertPage(int first) {
    RangeResponse response = KVGrpc.newBlockingStub(channel).range(MANY.from(first, PAGE));

    assertThat(response.getKvsCount()).isEqualTo(PAGE);
    assertThat(response.getKvs(0).getKey()).isEqualTo(MANY.key(first));
    assertThat(response.getKvs(PAGE - 1).getKey()).isEqualTo(MANY.key(first + PAGE - 1));
    assertThat(response.getCount()).isEqualTo(MANY.count() - first);
    assertThat(response.getMore()).isEqualTo(first + PAGE < MANY.count());
  }
}
