package io.kvorum.spring;

import io.kvorum.client.KvorumClient;
import java.util.Optional;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// Adapts the [HealthCheck] to Spring Boot 4.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(ConditionalOnEnabledHealthIndicator.class)
final class Boot4HealthConfiguration {
  @Bean
  @ConditionalOnEnabledHealthIndicator("kvorum")
  @ConditionalOnMissingBean(name = "kvorumHealthIndicator")
  HealthIndicator kvorumHealthIndicator(
      KvorumClient client,
      KvorumProperties properties,
      Optional<InstanceMember> member,
      Optional<LeaderElection> election) {
    HealthCheck check = new HealthCheck(client, properties.healthTimeout(), member, election);
    return () -> check.failure().map(Health::down).orElseGet(Health::up).build();
  }
}
