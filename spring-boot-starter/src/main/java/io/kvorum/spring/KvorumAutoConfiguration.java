package io.kvorum.spring;

import io.kvorum.client.CallListener;
import io.kvorum.client.ClientBuilder;
import io.kvorum.client.ClientException;
import io.kvorum.client.KvorumClient;
import java.util.Optional;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;

/// Creates a [KvorumClient] from the `kvorum.*` properties, unless the application defines its own.
/// The client connects in the background, so the application starts even if the cluster is down. It
/// reports to the application's [CallListener] bean, if there is one.
///
/// Depending on the properties, it also creates an embedded member and the [LeaderElection].
@AutoConfiguration
@EnableConfigurationProperties(KvorumProperties.class)
@Import({IntegrationConfiguration.class, MetricsConfiguration.class})
public final class KvorumAutoConfiguration {
  KvorumAutoConfiguration() {}

  /// Declared before the connection details, so that its condition sees only the application's.
  @Bean(initMethod = "start", destroyMethod = "close")
  @Lazy(false)
  @ConditionalOnMissingBean(KvorumConnectionDetails.class)
  @Conditional(OnLocalMemberCondition.class)
  InstanceMember kvorumLocalMember(KvorumProperties properties, ApplicationEventPublisher events) {
    return new InstanceMember(
        properties.localMember().orElseThrow(), properties.embedded(), events);
  }

  /// @param unusedMember makes Spring start the member before the client, and close it afterward
  @Bean
  @ConditionalOnMissingBean
  KvorumConnectionDetails kvorumConnectionDetails(
      KvorumProperties properties,
      ObjectProvider<SslBundles> sslBundles,
      Optional<InstanceMember> unusedMember) {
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
    if (properties.namespace() != null) {
      builder.namespace(properties.namespace());
    }
    return builder.build();
  }

  /// Stops the rollout of a wrong password, which would leave every instance ready and none able to
  /// lead. Other users are not checked, because they can be created only once the members run.
  @Bean
  @ConditionalOnProperty("kvorum.embedded.root-password")
  ApplicationRunner kvorumRootPasswordCheck(
      ObjectProvider<KvorumClient> client, KvorumProperties properties) {
    return arguments -> {
      if (properties.usesEmbeddedCluster()
          && properties.username() == null
          && properties.token() == null) {
        client.ifUnique(KvorumAutoConfiguration::checkRootPassword);
      }
    };
  }

  private static void checkRootPassword(KvorumClient client) {
    try {
      client.get("health");
    } catch (ClientException e) {
      // An outage must not keep the application from starting.
      if (e.reason() == ClientException.Reason.UNAUTHENTICATED) {
        throw new IllegalStateException("the cluster rejects kvorum.embedded.root-password", e);
      }
    }
  }

  @Bean
  @ConditionalOnProperty("kvorum.election")
  LeaderElection kvorumLeaderElection(
      KvorumClient client,
      KvorumProperties properties,
      ObjectProvider<LeaderElection.Observer> observers) {
    return new LeaderElection(client, properties, observers.stream().toList());
  }

  @Bean
  @ConditionalOnProperty("kvorum.election")
  SmartInitializingSingleton kvorumTransactionGuard(
      LeaderElection election, ApplicationContext beans) {
    return () -> election.guardTransactions(beans);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static LeaderOnlyPostProcessor kvorumLeaderOnlyPostProcessor(
      ConfigurableListableBeanFactory beans) {
    return new LeaderOnlyPostProcessor(beans);
  }
}
