package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.RecordingListener.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;

@KvorumTest(rootPassword = "secret")
class WatchRejectionIT {
  @Test
  void anonymousClient_watchesCachesOrRegisters_tellsTheCaller(TestCluster kvorum) {
    RecordingListener<String> listener = new RecordingListener<>();
    try (KvorumClient client = KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT).build()) {
      Cache<String, String> cache = client.cacheKey("k");

      assertFails(Reason.UNAUTHENTICATED, Outcome.NOT_APPLIED, () -> cache.awaitSynced(TIMEOUT));
      assertFails(
          Reason.UNAUTHENTICATED, Outcome.NOT_APPLIED, () -> client.watchKey("k", listener));
      assertFails(
          Reason.UNAUTHENTICATED, Outcome.NOT_APPLIED, () -> client.register("k", "v", TIMEOUT));
      assertThat(listener.errors).isEmpty();
    }
  }
}
