package io.kvorum.client;

import static io.kvorum.client.ClientAssertions.assertFails;
import static io.kvorum.client.ClientException.Outcome.NOT_APPLIED;
import static io.kvorum.client.RecordingListener.awaitFailure;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Reason;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

@KvorumTest(rootPassword = "secret")
class StoreAuthIT {
  private static ClientBuilder builder(TestCluster kvorum) {
    return KvorumClient.builder(kvorum.endpoints())
        .timeout(Duration.ofMinutes(1))
        .allowPlaintextCredentials();
  }

  @Test
  void tokenInvalidatedDuringUpdate_commit_authenticatesAgainAndAppliesOnce(TestCluster kvorum) {
    try (KvorumClient client = builder(kvorum).credentials("root", "secret").build()) {
      client.update(
          "k",
          value -> {
            kvorum.invalidateTokens();
            return "v";
          });

      assertThat(client.get("k").orElseThrow().version()).isEqualTo(1);
    }
  }

  @Test
  void missingOrWrongCredentials_putOrLead_isUnauthenticated(TestCluster kvorum) {
    for (ClientBuilder builder :
        List.of(
            builder(kvorum),
            builder(kvorum).credentials("root", "wrong"),
            builder(kvorum).token("wrong"))) {
      try (KvorumClient client = builder.build()) {
        assertFails(Reason.UNAUTHENTICATED, NOT_APPLIED, () -> client.put("k", "v"));
        awaitFailure(client.campaign("e", ""), Reason.UNAUTHENTICATED);
      }
    }
  }
}
