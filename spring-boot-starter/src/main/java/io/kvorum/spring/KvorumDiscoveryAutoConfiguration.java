package io.kvorum.spring;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.KvorumClient;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.client.ConditionalOnDiscoveryEnabled;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.commons.util.InetUtils;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/// Registers this instance, and adds Spring Cloud's discovery clients, if
/// `kvorum.discovery.enabled` is set (decision 39). Spring Cloud selects its own beans by those
/// that exist, so this property has to be a condition.
@AutoConfiguration(
    after = KvorumAutoConfiguration.class,
    beforeName = {
      "org.springframework.cloud.client.CommonsClientAutoConfiguration",
      "org.springframework.cloud.client.ReactiveCommonsClientAutoConfiguration"
    })
@ConditionalOnClass(DiscoveryClient.class)
@ConditionalOnBooleanProperty("kvorum.discovery.enabled")
@ConditionalOnDiscoveryEnabled
public final class KvorumDiscoveryAutoConfiguration {
  KvorumDiscoveryAutoConfiguration() {}

  @Bean
  KvorumDiscoveryClient kvorumDiscoveryClient(
      KvorumClient client, ApplicationEventPublisher events) {
    KvorumDiscoveryClient discovery = new KvorumDiscoveryClient(client);
    discovery.follow(events);
    return discovery;
  }

  @Bean
  AutoRegistration kvorumAutoRegistration(
      KvorumClient client,
      KvorumProperties properties,
      Environment environment,
      ObjectProvider<InetUtils> addresses,
      ApplicationEventPublisher events) {
    Binder binder = Binder.get(environment);
    boolean registers =
        binder
            .bind("spring.cloud.service-registry.auto-registration.enabled", Boolean.class)
            .orElse(true);
    String service = environment.getProperty("spring.application.name", "");
    Assert.state(
        !registers || service.matches("[^/]+"),
        "kvorum.discovery.enabled requires a spring.application.name without a slash");
    return new AutoRegistration(
        client,
        properties,
        () -> registers ? describe(service, properties, binder, addresses) : Optional.empty(),
        () -> events.publishEvent(new InstanceRegisteredEvent<>(this, properties.discovery())));
  }

  /// Without a name, the ID is the address: replicas can share a host name, but not an address.
  private static Optional<AutoRegistration.Instance> describe(
      String service,
      KvorumProperties properties,
      Binder binder,
      ObjectProvider<InetUtils> addresses) {
    KvorumProperties.Discovery discovery = properties.discovery();
    int port =
        discovery.port() != null
            ? discovery.port()
            : binder.bind("local.server.port", Integer.class).orElse(0);
    if (port <= 0) {
      return Optional.empty();
    }
    String host = discovery.host() != null ? discovery.host() : defaultHost(binder, addresses);
    Map<String, String> metadata = new TreeMap<>(discovery.metadata());
    if (servesHttps(binder)) {
      metadata.putIfAbsent(ServiceEntry.SECURE, "true");
    }
    ServiceEntry entry =
        new ServiceEntry(host.matches("[^\\[].*:.*|:.*") ? "[" + host + "]" : host, port, metadata);
    String id = Objects.requireNonNullElse(properties.instanceName(), entry.address());
    return Optional.of(
        new AutoRegistration.Instance(ServiceEntry.PREFIX + service + "/" + id, entry));
  }

  private static String defaultHost(Binder binder, ObjectProvider<InetUtils> addresses) {
    InetAddress bound = binder.bind("server.address", InetAddress.class).orElse(null);
    return bound != null && !bound.isAnyLocalAddress()
        ? bound.getHostAddress()
        : requireNonNull(
                addresses.getObject().findFirstNonLoopbackAddress(), "set kvorum.discovery.host")
            .getHostAddress();
  }

  private static boolean servesHttps(Binder binder) {
    return binder.bind("server.ssl", Bindable.mapOf(String.class, Object.class)).isBound()
        && binder.bind("server.ssl.enabled", Boolean.class).orElse(true);
  }

  /// For `WebClient` and Spring Cloud Gateway.
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Flux.class)
  static final class Reactive {
    @Bean
    ReactiveDiscoveryClient kvorumReactiveDiscoveryClient(KvorumDiscoveryClient blocking) {
      return new ReactiveDiscoveryClient() {
        @Override
        public String description() {
          return blocking.description();
        }

        @Override
        public Flux<ServiceInstance> getInstances(String serviceId) {
          return offload(() -> blocking.getInstances(serviceId));
        }

        @Override
        public Flux<String> getServices() {
          return offload(blocking::getServices);
        }
      };
    }

    /// The first call waits for the cache to be loaded.
    private static <T> Flux<T> offload(Supplier<List<T>> call) {
      return Mono.fromSupplier(call)
          .subscribeOn(Schedulers.boundedElastic())
          .flatMapIterable(items -> items);
    }
  }
}
