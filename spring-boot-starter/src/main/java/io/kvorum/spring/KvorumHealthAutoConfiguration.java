package io.kvorum.spring;

import io.kvorum.client.KvorumClient;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Import;

/// Adds the health indicator `kvorum` if the application has Spring Boot's health support.
///
/// Spring Boot 4 moved the health types to other packages, so there is one configuration for each
/// major version, and the class path selects between them.
@AutoConfiguration(after = KvorumAutoConfiguration.class)
@ConditionalOnSingleCandidate(KvorumClient.class)
@EnableConfigurationProperties(KvorumProperties.class)
@Import({Boot3HealthConfiguration.class, Boot4HealthConfiguration.class})
public final class KvorumHealthAutoConfiguration {
  KvorumHealthAutoConfiguration() {}
}
