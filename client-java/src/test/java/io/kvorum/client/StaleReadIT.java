package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

@KvorumTest(members = 3)
class StaleReadIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @Test
  void isolatedMember_allowStale_readsItsLocalState(TestCluster kvorum) {
    TestMember follower = kvorum.follower();
    try (KvorumClient client =
        KvorumClient.builder(List.of(follower.endpoint())).timeout(MINUTE).build()) {
      // A stall can cause an election, and with it an unknown outcome.
      List<String> keys =
          await()
              .atMost(MINUTE)
              .ignoreExceptionsInstanceOf(ClientException.class)
              .until(() -> ScanContractIT.fill(client, 200, "v"), written -> true);
      KeyValueReader<String, String> stale = client.withStaleReads();
      await().atMost(MINUTE).until(() -> stale.countPrefix("") == keys.size());

      follower.isolate();

      assertThat(stale.get("1000")).isPresent();
      assertThat(stale.scanPrefix("").stream().map(KeyValue::key)).containsExactlyElementsOf(keys);
    }
  }
}
