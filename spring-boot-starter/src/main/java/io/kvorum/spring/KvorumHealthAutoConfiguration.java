package io.kvorum.spring;

import io.kvorum.client.KvorumClient;
import java.util.Optional;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/// Adds the health indicator `kvorum` if the application has Spring Boot's health support.
@AutoConfiguration(after = KvorumAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnEnabledHealthIndicator.class)
@ConditionalOnSingleCandidate(KvorumClient.class)
@EnableConfigurationProperties(KvorumProperties.class)
public final class KvorumHealthAutoConfiguration {
  KvorumHealthAutoConfiguration() {}

  /// A rejected change is only a detail: it affects all replicas at once, and they all still work.
  @Bean
  @ConditionalOnEnabledHealthIndicator("kvorum")
  @ConditionalOnMissingBean(name = "kvorumHealthIndicator")
  HealthIndicator kvorumHealthIndicator(
      KvorumClient client,
      KvorumProperties properties,
      Optional<InstanceMember> member,
      Optional<LeaderElection> election,
      Optional<AutoRegistration> registration,
      Optional<ConfigWatcher> config) {
    HealthCheck check = new HealthCheck(client, properties.healthTimeout(), member, election);
    return () -> {
      Health.Builder health =
          check
              .failure()
              .or(() -> registration.flatMap(AutoRegistration::denial))
              .map(Health::down)
              .orElseGet(Health::up);
      config
          .flatMap(ConfigWatcher::rejection)
          .ifPresent(why -> health.withDetail("rejectedChange", why));
      return health.build();
    };
  }
}
