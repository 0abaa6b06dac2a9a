package io.kvorum.spring;

import io.kvorum.client.CallListener;
import io.kvorum.client.ClientBuilder;
import io.kvorum.client.KvorumClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;

/// Creates a [KvorumClient] from the `kvorum.*` properties, unless the application defines its own.
/// The client connects in the background, so the application starts even if the cluster is down. It
/// reports to the application's [CallListener] bean, if there is one.
@AutoConfiguration
@EnableConfigurationProperties(KvorumProperties.class)
public final class KvorumAutoConfiguration {
  KvorumAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  KvorumConnectionDetails kvorumConnectionDetails(
      KvorumProperties properties, ObjectProvider<SslBundles> sslBundles) {
    return new PropertiesConnectionDetails(properties, sslBundles);
  }

  @Bean
  @ConditionalOnMissingBean
  KvorumClient kvorumClient(
      KvorumConnectionDetails connection,
      KvorumProperties properties,
      ObjectProvider<CallListener> callListener) {
    ClientBuilder builder =
        connection
            .clientBuilder()
            .timeout(properties.timeout())
            .sessionTtl(properties.sessionTtl())
            .maxResponseBytes(Math.toIntExact(properties.maxResponseSize().toBytes()));
    callListener.ifAvailable(builder::callListener);
    return builder.build();
  }
}
