package io.kvorum.spring;

import io.kvorum.client.KvorumClient;
import java.util.Optional;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// Adapts the [HealthCheck] to Spring Boot 3.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(ConditionalOnEnabledHealthIndicator.class)
final class Boot3HealthConfiguration {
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
