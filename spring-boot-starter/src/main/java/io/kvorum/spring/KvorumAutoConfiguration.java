package io.kvorum.spring;

import io.kvorum.client.CallListener;
import io.kvorum.client.ClientBuilder;
import io.kvorum.client.KvorumClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/// Creates a [KvorumClient] from the `kvorum.*` properties, unless the application defines its own.
/// The client connects in the background, so the application starts even if the cluster is down. It
/// reports to the application's [CallListener] bean, if there is one.
///
/// Depending on the properties, it also creates an embedded member, the [LeaderElection], and the
/// [ConfigWatcher].
///
/// No bean has a condition on a property. Spring's ahead-of-time (AOT) processing evaluates
/// conditions during the build, when properties such as the instance's name are not known yet. A
/// bean that the properties do not call for is therefore always defined, and its method returns
/// null, which Spring injects as an absent bean.
@AutoConfiguration(
    afterName =
        "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration")
@EnableConfigurationProperties(KvorumProperties.class)
@Import({
  IntegrationConfiguration.class,
  ObservationConfiguration.class,
  MetricsConfiguration.class
})
public final class KvorumAutoConfiguration {
  KvorumAutoConfiguration() {}

  /// Declared before the connection details, so that its condition sees only the application's.
  @Bean(initMethod = "start", destroyMethod = "close")
  @Lazy(false)
  @ConditionalOnMissingBean(KvorumConnectionDetails.class)
  @ConditionalOnClass(name = "io.kvorum.embedded.DurableMember")
  @Nullable InstanceMember kvorumLocalMember(
      KvorumProperties properties, ApplicationEventPublisher events) {
    Optional<MemberAddress> address = properties.localMember();
    return address.isEmpty()
        ? null
        : new InstanceMember(address.get(), properties.embedded(), events);
  }

  /// @param member makes Spring start the member before the client, and close it afterward
  @Bean
  @Lazy(false)
  @ConditionalOnMissingBean(KvorumConnectionDetails.class)
  PropertiesConnectionDetails kvorumConnectionDetails(
      KvorumProperties properties,
      ObjectProvider<SslBundles> sslBundles,
      Environment environment,
      Optional<InstanceMember> member) {
    if (properties.usesEmbeddedCluster() && member.isEmpty()) {
      checkIsOnlyAClient(properties);
    }
    return new PropertiesConnectionDetails(properties, sslBundles::getObject, environment);
  }

  /// An instance without a member becomes ready, so the cluster must not be counting on its vote.
  private static void checkIsOnlyAClient(KvorumProperties properties) {
    Assert.state(
        properties.localMember().isEmpty(),
        "an instance in kvorum.embedded.members requires the dependency io.kvorum:kvorum-embedded");
    String name = properties.effectiveInstanceName();
    for (MemberAddress member : properties.embedded().addresses()) {
      Assert.state(
          !member.name().equalsIgnoreCase(name),
          "the instance name %s differs only in case from the member %s; set kvorum.instance-name=%2$s to run it"
              .formatted(name, member.name()));
    }
    String directory = properties.embedded().dataDirectory();
    Assert.state(
        directory == null || !Files.exists(Path.of(directory, "member")),
        name
            + " is not in kvorum.embedded.members, but has a member's data; list it, or remove"
            + " the member from the cluster and then delete "
            + directory);
  }

  @Bean
  @ConditionalOnMissingBean
  KvorumClient kvorumClient(
      KvorumConnectionDetails connection,
      KvorumProperties properties,
      ObjectProvider<CallListener> callListener) {
    ClientBuilder builder =
        PropertiesConnectionDetails.tune(connection.clientBuilder(), properties);
    callListener.ifAvailable(builder::callListener);
    return builder.build();
  }

  @Bean
  StartupCheck kvorumStartupCheck(
      KvorumProperties properties,
      Optional<InstanceMember> member,
      ObjectProvider<KvorumClient> client) {
    Assert.state(
        !properties.discovery().enabled()
            || ClassUtils.isPresent(
                "org.springframework.cloud.client.discovery.DiscoveryClient", null),
        "kvorum.discovery.enabled requires Spring Cloud; add spring-cloud-starter-loadbalancer");
    return new StartupCheck(properties, member, client);
  }

  @Bean
  @Nullable ConfigWatcher kvorumConfigWatcher(
      ConfigurableApplicationContext context, ObjectProvider<KvorumClient> client) {
    List<ConfigImport> imports = ConfigImport.findAll(context.getEnvironment());
    return imports.isEmpty() ? null : new ConfigWatcher(client.getObject(), imports, context);
  }

  /// @param client looked up only for an election, because an application without one may have
  ///   several clients
  @Bean
  @Nullable LeaderElection kvorumLeaderElection(
      ObjectProvider<KvorumClient> client,
      KvorumProperties properties,
      ObjectProvider<LeaderElection.Observer> observers) {
    return properties.election() == null
        ? null
        : new LeaderElection(client.getObject(), properties, observers.stream().toList());
  }

  @Bean
  SmartInitializingSingleton kvorumTransactionGuard(
      Optional<LeaderElection> election, ApplicationContext beans) {
    return () -> election.ifPresent(present -> present.guardTransactions(beans));
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static PropertyValueCheck kvorumPropertyValueCheck(
      Environment environment, ConfigurableListableBeanFactory beans) {
    return new PropertyValueCheck(environment, beans);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static LeaderOnlyPostProcessor kvorumLeaderOnlyPostProcessor(
      ConfigurableListableBeanFactory beans) {
    return new LeaderOnlyPostProcessor(beans);
  }
}
