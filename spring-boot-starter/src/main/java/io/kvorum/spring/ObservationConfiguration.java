package io.kvorum.spring;

import io.kvorum.client.CallListener;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.micrometer.ObservationCallListener;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// Makes each call an observation if the application has a registry for them. Spring Boot's
/// handlers turn it into a timer and a span.
@Configuration(proxyBeanMethods = false)
@ConditionalOnBean(ObservationRegistry.class)
final class ObservationConfiguration {
  @Bean
  @ConditionalOnMissingBean(CallListener.class)
  ObservedCalls kvorumObservedCalls(ObjectProvider<ObservationRegistry> registry) {
    return new ObservedCalls(registry);
  }

  /// Looks the registry up only once all beans exist, because its handlers may need the client.
  static final class ObservedCalls implements CallListener, SmartInitializingSingleton {
    private final ObjectProvider<ObservationRegistry> registry;
    private volatile CallListener listener = new ObservationCallListener(ObservationRegistry.NOOP);

    ObservedCalls(ObjectProvider<ObservationRegistry> registry) {
      this.registry = registry;
    }

    @Override
    public void afterSingletonsInstantiated() {
      registry.ifUnique(unique -> listener = new ObservationCallListener(unique));
    }

    @Override
    public CallListener onStart(String method, BiConsumer<String, String> metadata) {
      return listener.onStart(method, metadata);
    }

    @Override
    public void onCall(String method, Duration latency, Optional<Reason> failure) {}
  }
}
