package io.kvorum.spring;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestUser;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@KvorumTest
class KvorumHealthAutoConfigurationIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final ApplicationContextRunner runner;

  KvorumHealthAutoConfigurationIT(TestCluster kvorum) {
    runner =
        new ApplicationContextRunner()
            .withConfiguration(
                AutoConfigurations.of(
                    KvorumAutoConfiguration.class, KvorumHealthAutoConfiguration.class))
            .withPropertyValues(
                "kvorum.endpoints=" + kvorum.endpoints().getFirst(), "kvorum.health-timeout=500ms");
  }

  @Test
  void healthyCluster_stopsResponding_isDownUntilItRecovers(TestCluster kvorum) {
    runner.run(context -> {
      HealthIndicator indicator = context.getBean(HealthIndicator.class);
      await()
          .atMost(TIMEOUT)
          .until(() -> requireNonNull(indicator.health()).getStatus().equals(Status.UP));

      try (Fault _ = kvorum.leader().blockClients()) {
        assertThat(requireNonNull(indicator.health()).getStatus()).isEqualTo(Status.DOWN);
      }

      await()
          .atMost(TIMEOUT)
          .until(() -> requireNonNull(indicator.health()).getStatus().equals(Status.UP));
    });
  }

  @Test
  void indicatorDisabled_contextStarted_hasNone() {
    runner
        .withPropertyValues("management.health.kvorum.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean("kvorumHealthIndicator"));
  }

  @Test
  void noHealthSupport_contextStarted_hasNoIndicator() {
    runner
        .withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
        .run(context -> assertThat(context).doesNotHaveBean("kvorumHealthIndicator"));
  }

  @Nested
  @KvorumTest(rootPassword = "secret")
  class Secured {
    @Test
    void permission_revokedAndGranted_isDownWithTheCauseUntilItRecovers(TestCluster kvorum) {
      TestUser user = kvorum.addUser("orders", "password");
      user.grant("orders/");
      runner
          .withPropertyValues(
              "kvorum.endpoints=" + kvorum.endpoints().getFirst(),
              "kvorum.username=orders",
              "kvorum.password=password",
              "kvorum.allow-plaintext-credentials=true")
          .run(context -> {
            HealthIndicator indicator = context.getBean(HealthIndicator.class);
            context.getBean(KvorumClient.class).cachePrefix("orders/").awaitSynced(TIMEOUT);

            user.revoke("orders/");
            await()
                .atMost(TIMEOUT)
                .until(() ->
                    String.valueOf(indicator.health())
                        .matches("DOWN.*orders/ is stale.*permission denied.*"));

            user.grant("orders/");
            await()
                .atMost(TIMEOUT)
                .until(() -> requireNonNull(indicator.health()).getStatus().equals(Status.UP));
          });
    }
  }
}
