package io.kvorum.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/// Runs on Spring Boot 3.5. The consumer project `spring-boot-4` covers the other version.
@KvorumTest
class KvorumHealthAutoConfigurationIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String BOOT_3 = "org.springframework.boot.actuate";
  private static final String BOOT_4 = "org.springframework.boot.health";

  private final ApplicationContextRunner runner;

  KvorumHealthAutoConfigurationIT(TestCluster kvorum) {
    runner =
        new ApplicationContextRunner()
            .withClassLoader(new FilteredClassLoader(BOOT_4))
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
      await().atMost(TIMEOUT).until(() -> indicator.health().getStatus().equals(Status.UP));

      try (Fault _ = kvorum.leader().blockClients()) {
        assertThat(indicator.health().getStatus()).isEqualTo(Status.DOWN);
      }

      await().atMost(TIMEOUT).until(() -> indicator.health().getStatus().equals(Status.UP));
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
        .withClassLoader(new FilteredClassLoader(BOOT_3, BOOT_4))
        .run(context -> assertThat(context).doesNotHaveBean("kvorumHealthIndicator"));
  }
}
